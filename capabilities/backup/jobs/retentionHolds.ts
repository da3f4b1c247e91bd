/**
 * Decides which restores delay the expiry of backups and the pruning of the archive
 * (backup.md, Restores that hold back retention).
 */
import { findAccessDenial, formatQualifiedName, type AccessTarget } from "../../../api/kinds/access";
import { buildClusterLabels } from "../../../api/kinds/labels";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import type { MySQLRestore, MySQLRestoreSpec } from "../../../api/kinds/mysqlrestore";
import { getClusterNamespace } from "../../../api/kinds/object";
import { formatStoreUrl, type ClusterStoreEntry } from "../../../api/kinds/storeLocation";
import { unlessForbidden } from "../../../lib/kube/errors";
import type { Pod } from "../../../lib/kube/objects";
import type { KubeClient } from "../../../lib/kube/port";
import { hasEverHadPrimary } from "../../core/cluster/cluster";
import { POD_TYPE } from "../../core/cluster/objects";
import { resolveStoreReference } from "./stores";

/** The same as the deadline of a Job that cannot start. */
const PENDING_HOLD_MS = 24 * 3_600_000;

/** Once a restore has prepared its data, it no longer reads the store. */
const PHASES_THAT_READ_STORE = ["Pending", "Preparing", "Replaying"];

/** A MySQLRestore or a new cluster that reads a store, or is waiting to. */
export interface StoreReader {
  readonly namespace: string;
  readonly source: Pick<MySQLRestoreSpec, "backup" | "store" | "path" | "to" | "skipGtids">;
  /** The cluster that receives the data. Absent if it does not exist or does not trust `namespace`. */
  readonly cluster: MySQLCluster | undefined;
  /** When the restore started, or else when it was requested. */
  readonly since: string | undefined;
  readonly isQueued?: boolean;
}

const isTrusted = (namespace: string, cluster: AccessTarget): boolean =>
  findAccessDenial({ metadata: { namespace } }, "restore", cluster) === undefined;

export function listStoreReaders(
  restores: readonly MySQLRestore[],
  clusters: readonly MySQLCluster[],
): readonly StoreReader[] {
  const clustersByKey = new Map(clusters.map((cluster) => [formatQualifiedName(cluster), cluster]));
  const inPlace = restores.flatMap((restore): StoreReader[] => {
    const { namespace, creationTimestamp } = restore.metadata;
    const { phase = "Pending", startTime: since = creationTimestamp } = restore.status ?? {};
    if (!PHASES_THAT_READ_STORE.includes(phase)) return [];
    const named = clustersByKey.get(`${getClusterNamespace(restore)}/${restore.spec.cluster}`);
    const cluster = named && isTrusted(namespace, named) ? named : undefined;
    return [{ namespace, source: restore.spec, cluster, since, isQueued: phase === "Pending" }];
  });
  const bootstraps = clusters.flatMap((cluster): StoreReader[] => {
    const { namespace, creationTimestamp: since } = cluster.metadata;
    const source = cluster.spec.bootstrap?.restore;
    return source && !hasEverHadPrimary(cluster) ? [{ namespace, source, cluster, since }] : [];
  });
  return [...inPlace, ...bootstraps];
}

/** The store that retention is about to delete from, and the cluster that wrote the data. */
export interface RetainedStore {
  readonly owner: AccessTarget;
  readonly store: ClusterStoreEntry | undefined;
}

type Kube = Pick<KubeClient, "get" | "list">;

/**
 * Anyone can name a bucket, so a restore that was granted no access holds nothing until its Job is running.
 * @throws if a request fails, so that nothing is deleted
 */
export async function holdsBackRetention(
  { kube, now }: { readonly kube: Kube; readonly now: Date },
  reader: StoreReader,
  { owner, store }: RetainedStore,
): Promise<boolean> {
  const { namespace, cluster } = reader;
  const hasExpired = hasPendingHoldExpired(reader, now);
  const { namespace: ownerNamespace = "" } = owner.metadata;
  const jobNamespace = cluster?.metadata.namespace ?? namespace;
  if ([namespace, jobNamespace].some((one) => isTrusted(one, owner)))
    return !hasExpired || isJobRunning(kube, reader);
  const read = findSourceStore(reader);
  if (!read || !store) return false;
  const isShared = read.ref && formatStoreRef(read, jobNamespace) === formatStoreRef(store, ownerNamespace);
  if ((!isShared || hasExpired) && !(await unlessForbidden(isJobRunning(kube, reader)))) return false;
  const location = await unlessForbidden(locateStore(kube, read, jobNamespace));
  if (location === undefined) return false;
  return isShared === true || location === (await locateStore(kube, store, ownerNamespace));
}

const hasPendingHoldExpired = ({ since = "" }: StoreReader, now: Date): boolean =>
  now.getTime() - Date.parse(since) >= PENDING_HOLD_MS;

const findSourceStore = ({ cluster, source }: StoreReader): ClusterStoreEntry | undefined =>
  cluster?.spec.backup?.stores?.find(({ name }) => name === (source.store ?? name));

const formatStoreRef = ({ ref }: ClusterStoreEntry, namespace: string): string | undefined =>
  ref && `${ref.namespace ?? namespace}/${ref.name}`;

/** Returns undefined if the namespace may not use the store. */
async function locateStore(
  kube: Kube,
  store: ClusterStoreEntry,
  namespace: string,
): Promise<string | undefined> {
  const found = await resolveStoreReference(kube, store, namespace);
  if ("waitsFor" in found) return undefined;
  const { pvc, s3, azure } = found.location;
  return `${pvc ? namespace : identifyServer((s3 ?? azure)?.endpoint, namespace)} ${formatStoreUrl(found.location)}`;
}

/** Gives the same result for all DNS names of a Service, and for all endpoints of Amazon S3, which is the default. */
function identifyServer(endpoint: string | undefined, namespace: string): string {
  if (endpoint === undefined || !URL.canParse(endpoint)) return endpoint ?? "";
  const { hostname } = new URL(endpoint);
  if (/(^|\.)s3[.-]/.test(hostname) && hostname.endsWith(".amazonaws.com")) return "";
  return /[.:]/.test(hostname)
    ? hostname.replace(/^([^.]+\.[^.]+)\.svc(\..*)?$/, "$1")
    : `${hostname}.${namespace}`;
}

/** A pod that has succeeded counts until the controller has recorded its result and deleted it. */
async function isJobRunning(kube: Kube, { cluster, isQueued }: StoreReader): Promise<boolean> {
  if (!cluster || isQueued) return false;
  const { name, namespace } = cluster.metadata;
  const pods = await kube.list<Pod>({ ...POD_TYPE, namespace, labels: buildClusterLabels(name, "restore") });
  return pods.some(({ status }) => status?.phase === "Running" || status?.phase === "Succeeded");
}
