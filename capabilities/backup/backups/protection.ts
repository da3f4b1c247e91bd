/** Decides which MySQLBackups neither `keep` nor `expires` may delete (ADR 0076). Pure. */
import type { MySQLBackup } from "../../../api/kinds/mysqlbackup";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { joinStorePath } from "../../../api/kinds/storeLocation";
import {
  findTimelineStart,
  isDurable,
  isInCurrentHistory,
  selectLastBackups,
} from "../../../api/plan/recoverable";
import {
  describeBackupResource,
  getCurrentHistory,
  isBackupAvailable,
} from "../../../api/plan/recoverableBackups";
import { formatQualifiedName } from "../../../api/kinds/access";
import { getRecordClusterKey } from "../../core/records/openRecords";
import type { StoreReader } from "../jobs/retentionHolds";

/** Looks up a cluster by "namespace/name". Returns null if it does not exist and undefined if that is unknown. */
export type CachedClusterLookup = (key: string) => MySQLCluster | null | undefined;

/** The keys are the clusters' "namespace/name". */
export function groupBackupsByCluster(
  backups: readonly MySQLBackup[],
): ReadonlyMap<string, readonly MySQLBackup[]> {
  const groups = new Map<string, MySQLBackup[]>();
  for (const backup of backups) {
    const key = getRecordClusterKey(backup);
    const group = groups.get(key) ?? [];
    group.push(backup);
    groups.set(key, group);
  }
  return groups;
}

interface ProtectionInput {
  /** Every MySQLBackup, from all schedules and namespaces. */
  readonly backups: readonly MySQLBackup[];
  readonly getCluster: CachedClusterLookup;
  readonly now: Date;
}

/** Returns the last backups of every history by "namespace/name", each with a message for its status. */
export function findProtectedBackups({
  backups,
  getCluster,
  now,
}: ProtectionInput): ReadonlyMap<string, string> {
  const reasons = new Map<string, string>();
  for (const [key, clusterBackups] of groupBackupsByCluster(backups.filter(isBackupAvailable))) {
    const cluster = getCluster(key);
    const current = cluster ? getCurrentHistory(cluster) : undefined;
    const described = clusterBackups.map((backup) => describeBackupResource(backup, cluster));
    for (const last of selectLastBackups(described, now, current)) {
      const kind = isDurable(last) ? "complete backup in a store" : "backup";
      const isFormer = cluster === null || (current !== undefined && !isInCurrentHistory(last, current));
      reasons.set(
        formatQualifiedName(last.resource),
        isFormer
          ? `This is the last ${kind} of a former history of cluster ${key}. It is kept until you delete it.`
          : `This is the last ${kind} of cluster ${key}. It is kept until a newer one replaces it.`,
      );
    }
  }
  return reasons;
}

/**
 * Returns the start of the backup's timeline, for its status. The cluster's status lists only the timelines of
 * the folder in use, and the backup may outlive both.
 */
export function findBackupTimelineStart(
  backup: MySQLBackup,
  cluster: MySQLCluster | null | undefined,
): string | undefined {
  return findTimelineStart(describeBackupResource(backup), cluster ? getCurrentHistory(cluster) : undefined);
}

/** A restore from a folder can choose any backup in it. */
export const mayReadBackup = (
  { namespace, source: { backup, path } }: StoreReader,
  { metadata, status }: MySQLBackup,
): boolean =>
  backup === undefined
    ? path !== undefined && `${status?.path}/`.startsWith(`${joinStorePath(path).replace(/\/base$/, "")}/`)
    : backup === metadata.name && namespace === metadata.namespace;
