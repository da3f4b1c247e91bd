/** Builds MySQLBackup resources and reports their progress. */
import { MYSQLBACKUP_KIND, type MySQLBackup, type MySQLBackupSpec } from "../../../api/kinds/mysqlbackup";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { API_VERSION } from "../../../api/kinds/names";
import { stamp } from "./names";
import { bad, goesOn, good, said, type Progress } from "./progress";

export function backupOf(
  { metadata: { name, namespace } }: Pick<MySQLCluster, "metadata">,
  details: Omit<MySQLBackupSpec, "cluster">,
  nowMs: number,
): MySQLBackup {
  return {
    apiVersion: API_VERSION,
    kind: MYSQLBACKUP_KIND,
    metadata: { name: `${name}-${stamp(nowMs)}`, namespace },
    spec: { cluster: name, ...details },
  };
}

/** The controller would wait for a missing store indefinitely. Returns the problem, if there is one. */
export function checkStore({ metadata, spec }: MySQLCluster, store: string | undefined): string | undefined {
  const stores = (spec.backup?.stores ?? []).map(({ name }) => name);
  if (stores.length === 0)
    return `${metadata.name} has no backup store. Add one to spec.backup.stores (docs/backup.md).`;
  if (store !== undefined && !stores.includes(store))
    return `${metadata.name} has no backup store named ${store}. Its stores are: ${stores.join(", ")}.`;
  return undefined;
}

export function backupProgress({ metadata: { name }, status = {} }: MySQLBackup): Progress {
  const { phase = "Pending", size = "size unknown", location = "the backup store", progress = {} } = status;
  if (phase === "Succeeded") return good(`Backup ${name} completed: ${size}, stored in ${location}`);
  if (phase === "Failed") return bad(said(status, "Failed") ?? "the backup failed");
  const { step, percent, rate, left } = progress;
  const detail = [percent, rate, left && `${left} left`].filter(Boolean).join(", ");
  return { ...goesOn(phase, step ?? said(status, "Complete")), ...(detail !== "" && { detail }) };
}
