/** Identifies the base backups that a cluster's archive depends on. */
import { resolveArchiveSettings } from "../../../api/kinds/archiveSettings";
import type { MySQLBackup } from "../../../api/kinds/mysqlbackup";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { getRecordClusterKey } from "../../core/records/openRecords";
import type { ArchiveProgressCache } from "./progressCache";

/**
 * Looks up a watched cluster by "namespace/name". Returns null if it does not exist and undefined if that is
 * unknown.
 */
type ClusterSpecLookup = (key: string) => Pick<MySQLCluster, "spec"> | null | undefined;

/**
 * Returns a check for whether the archive needs a backup. While that is unknown every backup is kept, because
 * deletion is irreversible.
 */
export const createRequiredBackupCheck =
  (book: ArchiveProgressCache, clusterOf: ClusterSpecLookup) =>
  (backup: MySQLBackup): boolean => {
    if (backup.status?.phase !== "Succeeded") return false;
    const key = getRecordClusterKey(backup);
    const cluster = clusterOf(key);
    if (cluster === null || (cluster && resolveArchiveSettings(cluster.spec) === undefined)) return false;
    return book.needsBackup(key, backup.status?.path ?? "") ?? true;
  };
