/** Admission rules for MySQLBackup. */
import { admits } from "../../api/kinds/allowedNamespaces";
import { isOfAll, type MySQLBackup } from "../../api/kinds/mysqlbackup";
import { advise, plan, refuse, type Problem } from "../../api/kinds/problem";
import { admissionOf, type Change, type Rule } from "../common/admission";
import { adviseScratch, readBackupFacts, type BackupFacts } from "../common/backupFields";
import {
  admittedOnly,
  adviseCluster,
  adviseStore,
  clusterName,
  readCluster,
  readSiblings,
  validateAdmitted,
  type ClusterFacts,
  type Siblings,
} from "../common/cluster";

/** Messages are shown in this order. */
export const RULES: readonly Rule<MySQLBackup, BackupFacts>[] = [
  validateAdmitted,
  adviseCluster,
  adviseBackupStore,
  adviseScratch,
  refusePath,
];

/** An unimplemented field is rejected instead of being ignored. */
function refusePath({ next }: Change<MySQLBackup, BackupFacts>): Problem[] {
  const { path } = next.spec;
  if (path === undefined) return [];
  return [refuse(["spec", "path"], "not supported yet", { got: path, remedy: "Remove it." })];
}

/** The controller calls this to validate the backup again before it starts. */
export function validateBackup(next: MySQLBackup, cluster: ClusterFacts["cluster"]): Problem[] {
  return RULES.flatMap((rule) => rule({ next, facts: { cluster } }));
}

function adviseBackupStore({ next, facts }: Change<MySQLBackup, ClusterFacts>): Problem[] {
  return adviseStore(next, { path: ["spec", "store"], name: next.spec.store }, facts.cluster);
}

/**
 * Describes the effect of a deletion on the store. `siblings` are the cluster's other backups. Retained data
 * can still be restored by store and path, so the last-backup warning applies only if the data is deleted.
 */
export function planDeletion(backup: MySQLBackup, siblings: Siblings<MySQLBackup>): Problem[] {
  const { metadata, spec, status } = backup;
  const place = status?.location === undefined ? "" : ` at ${status.location}`;
  if (spec.deletionPolicy !== "delete")
    return [plan([], `delete: ${metadata.name}; its data is kept${place}`)];
  const isLast = isGood(backup) && siblings.isComplete && !siblings.found.some(isGood);
  const last = `${metadata.name} is the last backup of ${clusterName(backup)}. After this deletion, the cluster cannot be restored.`;
  return [...(isLast ? [advise([], last)] : []), plan([], `delete: ${metadata.name} and its data${place}`)];
}

/** Returns true for a successful full backup that is not being deleted. */
const isGood = (backup: MySQLBackup): boolean =>
  backup.status?.phase === "Succeeded" && backup.metadata.deletionTimestamp === undefined && isOfAll(backup);

export const admission = admissionOf(
  admittedOnly<MySQLBackup, BackupFacts>({
    hasFinalizer: true,
    isAct: true,
    rules: RULES,
    readFacts: readBackupFacts,
    deletion: async (backup, reader) => {
      const cluster = await readCluster(backup, reader);
      const isStranger = cluster ? !admits(cluster, backup.metadata.namespace) : false;
      const siblings = isStranger
        ? { found: [], isComplete: false }
        : await readSiblings(backup, cluster, reader);
      return planDeletion(backup, siblings);
    },
  }),
);
