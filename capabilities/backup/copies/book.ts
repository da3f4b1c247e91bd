/**
 * What the controller remembers of the backups of each cluster: the last good one, the last that failed, and
 * since when its schedules expect one. So an idle cluster is judged without a call. Fed by the watch and by
 * every sweep.
 *
 * A cluster that was made again under its name, or whose data were exchanged, has another id: backups from
 * before have none of its present data.
 */
import { isOfAll, type MySQLBackup } from "../../../api/kinds/mysqlbackup";
import { clusterKeyOf, type Admits } from "../../records/openRecords";
import { storeIn } from "../jobs/source";
import type { EndedBackup, NoSnapshots, Summary } from "../../run/observedBackups";

/** A schedule expects a good backup of its cluster since then. */
export interface Expectation {
  /** "namespace/name" */
  readonly cluster: string;
  /** The schedule's own. */
  readonly namespace: string;
  readonly sinceMs: number;
}

export class BackupBook {
  /** By cluster, then by "namespace/name" of the MySQLBackup. */
  private readonly ended = new Map<string, Map<string, EndedBackup>>();
  /** By cluster. */
  private expectations: ReadonlyMap<string, readonly Expectation[]> = new Map();
  /** By cluster, as its last run had it. */
  private readonly clusterIds = new Map<string, string>();
  /** By cluster: what was found out since this controller started; its status keeps it. */
  private readonly withoutSnapshots = new Map<string, NoSnapshots>();
  /** A sweep has brought all there are. */
  isWhole = false;

  noteNoSnapshots(cluster: string, found: NoSnapshots): void {
    this.withoutSnapshots.set(cluster, found);
  }

  noSnapshots(cluster: string): NoSnapshots | undefined {
    return this.withoutSnapshots.get(cluster);
  }

  /** As a watch has it. */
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

  /** All there are. */
  replace(backups: readonly MySQLBackup[]): void {
    this.ended.clear();
    backups.forEach((backup) => this.note(backup));
    this.isWhole = true;
  }

  /** What all schedules expect. */
  expect(all: readonly Expectation[]): void {
    const byCluster = new Map<string, Expectation[]>();
    for (const one of all) {
      const own = byCluster.get(one.cluster);
      if (own) own.push(one);
      else byCluster.set(one.cluster, [one]);
    }
    this.expectations = byCluster;
  }

  /** Its present id: from now on only backups of that count. */
  know(cluster: string, clusterId: string): void {
    this.clusterIds.set(cluster, clusterId);
  }

  /**
   * Only backups of namespaces that the cluster admits count: anybody may name any cluster. `stores` are the
   * names of the cluster's stores, the default first.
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
   * When each cluster's last good backup ended, in seconds since 1970; 0 = one is expected, and there is
   * none.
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

/** Paths begin with it (api/wire/backups.ts, backupPath). */
function idIn(path: string | undefined): Pick<EndedBackup, "clusterId"> {
  const [clusterId] = path?.split("/") ?? [];
  return clusterId === undefined ? {} : { clusterId };
}

function failureOf({ status }: MySQLBackup): { readonly failure?: string } {
  if (status?.phase !== "Failed") return {};
  const failed = status.conditions?.find(({ type }) => type === "Failed");
  return { failure: failed?.message ?? "It says no reason." };
}
