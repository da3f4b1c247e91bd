/** Identifies the base backups that a cluster's archive depends on. */
import { resolveArchiveSettings } from "../../../api/kinds/archiveSettings";
import { getPathFolder } from "../../../api/kinds/backupFolder";
import type { MySQLBackup } from "../../../api/kinds/mysqlbackup";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { getCurrentHistory } from "../../../api/plan/recoverableBackups";
import { hasEverHadPrimary } from "../../core/cluster/cluster";
import { getRecordClusterKey } from "../../core/records/openRecords";
import type { ArchiveProgressCache } from "./progressCache";

/**
 * Looks up a watched cluster by "namespace/name". Returns null if it does not exist and undefined if that is
 * unknown.
 */
type ClusterLookup = (key: string) => MySQLCluster | null | undefined;

/**
 * A cluster that was deleted or restored by mistake needs its recovery window most, even if a successor has
 * taken its name. This is the window's default length.
 */
const FORMER_FOLDER_GRACE_MS = 7 * 86_400_000;

/** A successor with the same name may be restoring one of the backups. */
const isRestoring = (cluster: MySQLCluster | null): boolean =>
  cluster?.spec.bootstrap?.restore !== undefined && !hasEverHadPrimary(cluster);

/**
 * Returns a check for whether the archive needs a backup. While that is unknown every backup is kept, because
 * deletion is irreversible. `now` only measures the grace period, so it should be a monotonic clock.
 */
export function createRequiredBackupCheck(
  progressCache: ArchiveProgressCache,
  clusterOf: ClusterLookup,
  now: () => Date,
) {
  const unusedSinceMs = new Map<string, number>();
  const isInGracePeriod = (folderKey: string): boolean => {
    const sinceMs = unusedSinceMs.get(folderKey) ?? now().getTime();
    unusedSinceMs.set(folderKey, sinceMs);
    return now().getTime() - sinceMs < FORMER_FOLDER_GRACE_MS;
  };
  return (backup: MySQLBackup): boolean => {
    if (backup.status?.phase !== "Succeeded") return false;
    const { path = "", endTime = "" } = backup.status;
    const key = getRecordClusterKey(backup);
    const cluster = clusterOf(key);
    if (cluster === undefined || isRestoring(cluster)) return true;
    const current = cluster && getCurrentHistory(cluster);
    if (current === undefined) return true;
    const folder = getPathFolder(path);
    const folderKey = `${key}/${folder}`;
    if (cluster === null || current?.folder !== folder) return isInGracePeriod(folderKey);
    unusedSinceMs.delete(folderKey);
    if (resolveArchiveSettings(cluster.spec) === undefined) return false;
    return progressCache.needsBackup(key, path, Date.parse(endTime)) ?? true;
  };
}
