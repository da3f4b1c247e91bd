/**
 * Names the cluster that a backup came from. Backups of different clusters can have similar names, so a typo
 * can select the wrong cluster's data.
 */
import { getBackupFolder, getFolderClusterId, getPathFolder } from "../../../api/kinds/backupFolder";
import { MYSQLBACKUP_KIND, type MySQLBackup } from "../../../api/kinds/mysqlbackup";
import type { MySQLRestore } from "../../../api/kinds/mysqlrestore";
import { API_VERSION } from "../../../api/kinds/names";
import type { KubeObject } from "../../../lib/kube/objects";
import type { ReconcileContext } from "../../core/reconciler/context";

const CLUSTER_ID_PATTERN = /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/;

/**
 * Returns a suffix such as " from cluster shop", or an empty string if the origin is this cluster or unknown.
 */
export async function describeRestoreOrigin(
  {
    kube,
    name,
    cluster: own,
    clusterId,
    formerClusterIds,
  }: Pick<ReconcileContext, "kube" | "name" | "cluster" | "clusterId" | "formerClusterIds">,
  { metadata: { namespace }, spec: { backup, path = "", followed } }: MySQLRestore,
): Promise<string> {
  if (followed === true) return " from the source cluster";
  if (backup === undefined) {
    const folder = getPathFolder(path);
    const id = getFolderClusterId(folder);
    const isOwn = [clusterId, ...formerClusterIds].some((one) => getBackupFolder(own, one) === folder);
    if (isOwn || !CLUSTER_ID_PATTERN.test(id)) return "";
    return id === folder ? ` from cluster ${id}` : ` from a copy of cluster ${id}`;
  }
  const ref = { apiVersion: API_VERSION, kind: MYSQLBACKUP_KIND, namespace, name: backup };
  const { cluster = name } = (await kube.get<MySQLBackup & KubeObject>(ref))?.spec ?? {};
  return cluster === name ? "" : ` from cluster ${cluster}`;
}
