/** Identifies the base backups that a cluster's archive depends on. */
import { archiveSettings } from "../../../api/kinds/archiveSettings";
import type { MySQLBackup } from "../../../api/kinds/mysqlbackup";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { clusterKeyOf } from "../../records/openRecords";
import type { ArchiveBook } from "./book";

/**
 * Looks up a watched cluster by "namespace/name". Returns null if it does not exist and undefined if that is
 * unknown.
 */
type Clusters = (key: string) => Pick<MySQLCluster, "spec"> | null | undefined;

/**
 * Returns a check for whether the archive needs a backup. While that is unknown every backup is kept, because
 * deletion is irreversible.
 */
export const neededBy =
  (book: ArchiveBook, clusterOf: Clusters) =>
  (backup: MySQLBackup): boolean => {
    if (backup.status?.phase !== "Succeeded") return false;
    const key = clusterKeyOf(backup);
    const cluster = clusterOf(key);
    if (cluster === null || (cluster && archiveSettings(cluster.spec) === undefined)) return false;
    return book.needs(key, backup.status?.path ?? "") ?? true;
  };
