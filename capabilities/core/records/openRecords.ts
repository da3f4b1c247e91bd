/**
 * Indexes the open (unfinished) records of one kind by cluster, so that a cluster without any costs no API
 * request. The watch and each resync update it. Callers reread an object before they act on it.
 *
 * Anyone can create a record that names any cluster. Records are therefore grouped by namespace, and only
 * those from allowed namespaces trigger a reconcile or are read.
 */
import { getClusterNamespace } from "../../../api/kinds/object";
import { getClusterKeyForObject } from "../../../lib/kube/watchEvents";
import type { RecordKindDefinition, ClusterRecordResource } from "./kind";

export interface NamespacedRecordName {
  readonly namespace: string;
  readonly name: string;
}

/** Checks whether a cluster accepts records from this namespace. */
export type NamespacePredicate = (namespace: string) => boolean;

interface IndexEntry extends NamespacedRecordName {
  readonly running: boolean;
  /** Unix ms. */
  readonly createdMs: number;
}

/** One record is executed at a time. The others are read only to report that they are waiting. */
const MAX_RECORDS_PER_RECONCILE = 50;

export class OpenRecordIndex<R extends ClusterRecordResource> {
  /** Keyed by the cluster's "namespace/name", then by the record's namespace and name. */
  private readonly byCluster = new Map<string, Map<string, Map<string, IndexEntry>>>();

  /** `allowsNamespace` checks whether a cluster is known to allow another namespace. */
  constructor(
    readonly kind: RecordKindDefinition<R>,
    private readonly allowsNamespace: (cluster: string, namespace: string) => boolean = () => false,
  ) {}

  /** Returns the key of the cluster to reconcile, if any. */
  update(record: R): string | undefined {
    const { namespace, name, creationTimestamp } = record.metadata;
    const cluster = getRecordClusterKey(record);
    if (!isRecordOpen(this.kind, record)) {
      this.forget(cluster, { namespace, name });
      return undefined;
    }
    const running = record.status?.phase === "Running";
    const entry = { namespace, name, running, createdMs: Date.parse(creationTimestamp ?? "") || 0 };
    const all = this.byCluster.get(cluster) ?? new Map<string, Map<string, IndexEntry>>();
    const own = all.get(namespace) ?? new Map<string, IndexEntry>();
    this.byCluster.set(cluster, all.set(namespace, own.set(name, entry)));
    return this.isKnownToBeAllowed(record) ? cluster : undefined;
  }

  /** Uses cached knowledge of the cluster. */
  isKnownToBeAllowed(record: R): boolean {
    const { namespace } = record.metadata;
    return (
      getClusterNamespace(record) === namespace ||
      this.allowsNamespace(getRecordClusterKey(record), namespace)
    );
  }

  /** Removes a finished or deleted record. */
  forget(cluster: string, { namespace, name }: NamespacedRecordName): void {
    const all = this.byCluster.get(cluster);
    const own = all?.get(namespace);
    own?.delete(name);
    if (own?.size === 0) all?.delete(namespace);
    if (all?.size === 0) this.byCluster.delete(cluster);
  }

  /** Rebuilds the index from a complete list. Returns the keys of the clusters to reconcile. */
  replace(records: readonly R[]): readonly string[] {
    this.byCluster.clear();
    return [...new Set(records.flatMap((record) => this.update(record) ?? []))];
  }

  /** Returns a limited number of records from allowed namespaces: running ones first, and then the oldest. */
  listForCluster(cluster: string, isNamespaceAllowed: NamespacePredicate): readonly NamespacedRecordName[] {
    const all = [...(this.byCluster.get(cluster) ?? [])].filter(([namespace]) =>
      isNamespaceAllowed(namespace),
    );
    return all
      .flatMap(([, own]) => [...own.values()])
      .sort((a, b) => Number(b.running) - Number(a.running) || a.createdMs - b.createdMs)
      .slice(0, MAX_RECORDS_PER_RECONCILE)
      .map(({ namespace, name }) => ({ namespace, name }));
  }
}

/** A record is open while it has work or cleanup remaining. */
export function isRecordOpen<R extends ClusterRecordResource>(
  kind: RecordKindDefinition<R>,
  record: R,
): boolean {
  if (record.metadata.deletionTimestamp !== undefined) return kind.needsCleanup?.(record) === true;
  return !kind.isFinished(record);
}

/** Returns the cluster's "namespace/name", which is its key in the work queue. */
export const getRecordClusterKey = (record: ClusterRecordResource): string =>
  getClusterKeyForObject(record) ?? "";
