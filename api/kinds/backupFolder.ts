/** Names the folder of a store in which a cluster keeps its backups and its binary log archive. */
import type { MySQLCluster } from "./mysqlcluster";

/** Returns the folder that the cluster writes to while it has this ID. It is the first part of a backup's path. */
export function getBackupFolder(_cluster: Pick<MySQLCluster, "metadata">, clusterId: string): string {
  return clusterId;
}
