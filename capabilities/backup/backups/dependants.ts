/** Finds the differential backups and the restores that need a backup's data (ADR 0069). */
import { ANNOTATION, LABEL, MANAGER_NAME } from "../../../api/kinds/labels";
import {
  dependsOnBackup,
  describeDifferentials,
  MYSQLBACKUP_KIND,
  type MySQLBackup,
} from "../../../api/kinds/mysqlbackup";
import { API_VERSION } from "../../../api/kinds/names";
import { getClusterNamespace } from "../../../api/kinds/object";
import { joinStorePath } from "../../../api/kinds/storeLocation";
import { maybe, objectSchema, parseWireMessageJson, stringSchema } from "../../../api/wire/schema";
import type { KubeObject, Pod } from "../../../lib/kube/objects";
import type { KubeClient } from "../../../lib/kube/port";
import { getRecordClusterKey } from "../../core/records/openRecords";
import { BACKUP_RECORD_KIND } from "./kind";
import { POD_TYPE } from "../../core/cluster/objects";

type Lister = Pick<KubeClient, "list">;

/**
 * Lists the trimmed backups of the same cluster in the backup's namespace, including itself. It does not select by
 * label, because users can remove labels.
 */
export async function listSiblingBackups(kube: Lister, backup: MySQLBackup): Promise<readonly MySQLBackup[]> {
  const all = await kube.list<MySQLBackup & KubeObject>({
    apiVersion: API_VERSION,
    kind: MYSQLBACKUP_KIND,
    namespace: backup.metadata.namespace,
    trim: (object) => BACKUP_RECORD_KIND.trim(object) as KubeObject,
  });
  return all.filter((one) => getRecordClusterKey(one) === getRecordClusterKey(backup));
}

/** Returns what the deletion of the backup's data must wait for, as a `waitsFor` phrase. */
export async function findDeletionWait(kube: Lister, backup: MySQLBackup): Promise<string | undefined> {
  const { path, base } = backup.status ?? {};
  if (path === undefined) return undefined;
  const siblings = base ? [] : await listSiblingBackups(kube, backup);
  const dependants = siblings.filter((one) => dependsOnBackup(one, backup));
  if (dependants.length > 0) return `${describeDifferentials(dependants)} to be deleted`;
  const pods = await kube.list<Pod>({
    ...POD_TYPE,
    namespace: getClusterNamespace(backup),
    labels: { [LABEL.managedBy]: MANAGER_NAME },
    requiredLabels: ["batch.kubernetes.io/job-name"],
  });
  const reader = pods.find((pod) => isRestoring(pod, path));
  return reader && `the restore in pod ${reader.metadata.name} to finish`;
}

/** The fields that every kind of restore has in its RestoreJobConfig. No backup or deletion has `data`. */
const RESTORE_CONFIG_SCHEMA = objectSchema({
  store: objectSchema({ kind: stringSchema }),
  data: stringSchema,
  path: maybe(stringSchema),
  clusterId: maybe(stringSchema),
});

/**
 * A restore from a cluster's folder can choose any backup in it. A pod that has succeeded still counts, because the
 * controller needs the MySQLBackup until it has recorded the result and deleted the Job.
 */
function isRestoring({ metadata, status }: Pod, path: string): boolean {
  const config = parseWireMessageJson(RESTORE_CONFIG_SCHEMA, metadata.annotations?.[ANNOTATION.job]);
  if (typeof config === "string" || status?.phase === "Failed") return false;
  return `${path}/`.startsWith(`${joinStorePath(config.path ?? config.clusterId)}/`);
}
