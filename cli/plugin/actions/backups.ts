import {
  describeBackupSize,
  MYSQLBACKUP_KIND,
  type MySQLBackup,
  type MySQLBackupSpec,
} from "../../../api/kinds/mysqlbackup";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { API_VERSION } from "../../../api/kinds/names";
import { formatNameTimestamp } from "./names";
import {
  buildFailedProgress,
  buildRunningProgress,
  buildSucceededProgress,
  getConditionMessage,
  type ActionProgress,
} from "./progress";

export function buildBackupResource(
  { metadata: { name, namespace } }: Pick<MySQLCluster, "metadata">,
  details: Omit<MySQLBackupSpec, "cluster">,
  nowMs: number,
): MySQLBackup {
  return {
    apiVersion: API_VERSION,
    kind: MYSQLBACKUP_KIND,
    metadata: { name: `${name}-${formatNameTimestamp(nowMs)}`, namespace },
    spec: { cluster: name, ...details },
  };
}

/** The controller would wait for a missing store indefinitely. Returns the problem, if there is one. */
export function checkBackupStoreExists(
  { metadata, spec }: MySQLCluster,
  store: string | undefined,
): string | undefined {
  const stores = (spec.backup?.stores ?? []).map(({ name }) => name);
  if (stores.length === 0)
    return `${metadata.name} has no backup store. Add one to spec.backup.stores (docs/backup.md).`;
  if (store !== undefined && !stores.includes(store))
    return `${metadata.name} has no backup store named ${store}. Its stores are: ${stores.join(", ")}.`;
  return undefined;
}

export function getBackupProgress({ metadata: { name }, status = {} }: MySQLBackup): ActionProgress {
  const { phase = "Pending", noDifferential, location = "the backup store", progress = {} } = status;
  const size = describeBackupSize(status) ?? "size unknown";
  const fallback = noDifferential === undefined ? "" : `. It is a full backup. ${noDifferential}`;
  if (phase === "Succeeded")
    return buildSucceededProgress(`Backup ${name} completed: ${size}, stored in ${location}${fallback}`);
  if (phase === "Failed")
    return buildFailedProgress(getConditionMessage(status, "Failed") ?? "the backup failed");
  const { step, percent, rate, left } = progress;
  const detail = [percent, rate, left && `${left} left`].filter(Boolean).join(", ");
  return {
    ...buildRunningProgress(phase, step ?? getConditionMessage(status, "Complete")),
    ...(detail !== "" && { detail }),
  };
}
