/**
 * Caches each cluster's finished backups and what its schedules expect, so that an idle cluster is evaluated
 * without API requests. The watch and every sweep update the cache.
 *
 * A cluster gets a new ID when it is recreated under the same name or its data is swapped. Backups with an
 * earlier ID do not contain its current data.
 */
import { isOfAll, type MySQLBackup } from "../../../api/kinds/mysqlbackup";
import { clusterKeyOf, type Admits } from "../../records/openRecords";
import { storeIn } from "../jobs/source";
import type { EndedBackup, NoSnapshots, Summary } from "../../run/observedBackups";

/** A schedule expects its cluster to have a successful backup that is newer than `sinceMs`. */
export interface Expectation {
  /** "namespace/name" */
  readonly cluster: string;
  /** The schedule's namespace. */
  readonly namespace: string;
  readonly sinceMs: number;
}

export class BackupBook {
  /** Keyed by cluster, then by the MySQLBackup's "namespace/name". */
  private readonly ended = new Map<string, Map<string, EndedBackup>>();
  /** Keyed by cluster. */
  private expectations: ReadonlyMap<string, readonly Expectation[]> = new Map();
  /** Each cluster's ID as of its latest reconcile. */
  private readonly clusterIds = new Map<string, string>();
  /**
   * Snapshot limitations that this controller has discovered, by cluster. The cluster's status persists them.
   */
  private readonly withoutSnapshots = new Map<string, NoSnapshots>();
  /** True once a sweep has loaded every backup. */
  isWhole = false;

  noteNoSnapshots(cluster: string, found: NoSnapshots): void {
    this.withoutSnapshots.set(cluster, found);
  }

  noSnapshots(cluster: string): NoSnapshots | undefined {
    return this.withoutSnapshots.get(cluster);
  }

  note(backup: MySQLBackup): void {
    const { metadata, status } = backup;
    const key = `${metadata.namespace}/${metadata.name}`;
    const cluster = clusterKeyOf(backup);
    const all = this.ended.get(cluster) ?? new Map<string, EndedBackup>();
    const endedMs = Date.parse(status?.endTime ?? "");
    const isOver = status?.phase === "Succeeded" || status?.phase === "Failed";
    const counts = metadata.deletionTimestamp === undefined && isOver && isOfAll(backup);
    const store = storeNameOf(backup);
    if (!counts || Number.isNaN(endedMs)) all.delete(key);
    else
      all.set(key, { key, name: metadata.name, endedMs, store, ...idIn(status?.path), ...failureOf(backup) });
    if (all.size === 0) this.ended.delete(cluster);
    else this.ended.set(cluster, all);
  }

  replace(backups: readonly MySQLBackup[]): void {
    this.ended.clear();
    backups.forEach((backup) => this.note(backup));
    this.isWhole = true;
  }

  /** Replaces the expectations of all schedules. */
  expect(all: readonly Expectation[]): void {
    const byCluster = new Map<string, Expectation[]>();
    for (const one of all) {
      const own = byCluster.get(one.cluster);
      if (own) own.push(one);
      else byCluster.set(one.cluster, [one]);
    }
    this.expectations = byCluster;
  }

  /** Records the cluster's current ID. From then on, only backups with that ID count. */
  know(cluster: string, clusterId: string): void {
    this.clusterIds.set(cluster, clusterId);
  }

  /**
   * Counts only backups from namespaces that the cluster allows, because a MySQLBackup can name any cluster.
   * `stores` are the names of the cluster's stores, the default first.
   */
  of(cluster: string, isAdmitted: Admits, stores: readonly string[] = []): Summary {
    const present = this.clusterIds.get(cluster);
    const all = [...(this.ended.get(cluster)?.values() ?? [])].filter(({ key }) =>
      isAdmitted(key.split("/")[0] ?? ""),
    );
    const isOwn = ({ clusterId }: EndedBackup): boolean =>
      present === undefined || clusterId === undefined || clusterId === present;
    const own = all.filter(isOwn);
    const newest = (found: readonly EndedBackup[]): EndedBackup | undefined =>
      found.reduce<EndedBackup | undefined>((a, b) => (a && a.endedMs >= b.endedMs ? a : b), undefined);
    const good = newest(own.filter(({ failure }) => failure === undefined));
    const failed = newest(unresolvedFailures(own, stores));
    const former = good ? undefined : newest(all.filter((one) => one.failure === undefined && !isOwn(one)));
    const expected = (this.expectations.get(cluster) ?? [])
      .filter(({ namespace }) => isAdmitted(namespace))
      .map(({ sinceMs }) => sinceMs);
    return {
      ...(good && { good }),
      ...(failed && { failed }),
      ...(former && { former }),
      ...(expected.length > 0 && { expectedSinceMs: Math.max(...expected) }),
    };
  }

  /**
   * Returns when each cluster's last successful backup finished, in Unix seconds, or 0 if one is expected but
   * none exists.
   */
  ages(): readonly { readonly cluster: string; readonly endedSeconds: number }[] {
    return [...new Set([...this.ended.keys(), ...this.expectations.keys()])].map((cluster) => {
      const { good } = this.of(cluster, (namespace) => namespace === cluster.split("/")[0]);
      return { cluster, endedSeconds: Math.floor((good?.endedMs ?? 0) / 1_000) };
    });
  }
}

const storeNameOf = (backup: MySQLBackup): string | undefined =>
  backup.status?.store ? storeIn(backup).name : backup.spec.store;

/** No backup can succeed in a store that the cluster does not have, so any later success resolves its failure. */
function unresolvedFailures(
  ended: readonly EndedBackup[],
  stores: readonly string[],
): readonly EndedBackup[] {
  const all = ended.map((backup) => ({ ...backup, store: backup.store ?? stores[0] }));
  const good = all.filter(({ failure }) => failure === undefined);
  return all.filter(
    ({ failure, store, endedMs }) =>
      failure !== undefined &&
      !good.some(
        (later) => later.endedMs >= endedMs && (later.store === store || !stores.includes(store ?? "")),
      ),
  );
}

/** A backup's path starts with the cluster ID (see api/wire/backups.ts). */
function idIn(path: string | undefined): Pick<EndedBackup, "clusterId"> {
  const [clusterId] = path?.split("/") ?? [];
  return clusterId === undefined ? {} : { clusterId };
}

function failureOf({ status }: MySQLBackup): { readonly failure?: string } {
  if (status?.phase !== "Failed") return {};
  const failed = status.conditions?.find(({ type }) => type === "Failed");
  return { failure: failed?.message ?? "No error was recorded." };
}
