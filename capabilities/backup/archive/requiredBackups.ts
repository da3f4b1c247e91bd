/** Identifies the base backups that a cluster's archive depends on. */
import { resolveArchiveSettings } from "../../../api/kinds/archiveSettings";
import type { MySQLBackup } from "../../../api/kinds/mysqlbackup";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { hasEverHadPrimary } from "../../core/cluster/cluster";
import { getRecordClusterKey } from "../../core/records/openRecords";
import type { ArchiveProgressCache } from "./progressCache";

/**
 * Looks up a watched cluster by "namespace/name". Returns null if it does not exist and undefined if that is
 * unknown.
 */
type ClusterLookup = (key: string) => MySQLCluster | null | undefined;

/** A cluster that was deleted by mistake needs its recovery window most. This is the window's default length. */
const DELETED_CLUSTER_GRACE_MS = 7 * 86_400_000;

/**
 * Returns a check for whether the archive needs a backup. While that is unknown every backup is kept, because
 * deletion is irreversible.
 */
export function createRequiredBackupCheck(
  book: ArchiveProgressCache,
  clusterOf: ClusterLookup,
  now: () => Date,
) {
  const missingSinceMs = new Map<string, number>();
  return (backup: MySQLBackup): boolean => {
    if (backup.status?.phase !== "Succeeded") return false;
    const key = getRecordClusterKey(backup);
    const cluster = clusterOf(key);
    if (cluster === null) {
      const sinceMs = missingSinceMs.get(key) ?? now().getTime();
      missingSinceMs.set(key, sinceMs);
      return now().getTime() - sinceMs < DELETED_CLUSTER_GRACE_MS;
    }
    if (cluster) {
      missingSinceMs.delete(key);
      // A successor with the same name may be restoring this backup.
      if (cluster.spec.bootstrap?.restore && !hasEverHadPrimary(cluster)) return true;
      if (resolveArchiveSettings(cluster.spec) === undefined) return false;
    }
    const { path = "", endTime = "" } = backup.status;
    return book.needsBackup(key, path, Date.parse(endTime)) ?? true;
  };
}
