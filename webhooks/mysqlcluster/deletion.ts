import { resolveArchiveSettings } from "../../api/kinds/archiveSettings";
import { listDeletedVoterVolumes } from "../../api/kinds/members";
import { applyClusterDefaults, type MySQLCluster } from "../../api/kinds/mysqlcluster";
import { usesEphemeralStorage } from "../../api/kinds/ephemeralStorage";
import { createPlanEntry, rejectField, type ValidationProblem } from "../../api/kinds/problem";
import { formatCount } from "../../utils/formatCount";
import type { ClusterAdmissionChange } from "./rule";

/**
 * Rejects deleting a protected cluster, and otherwise describes what is deleted and what is kept. `backups`
 * is the number of the cluster's MySQLBackups, which are never deleted with it.
 */
export function reviewClusterDeletion(cluster: MySQLCluster, backups = 0): ValidationProblem[] {
  const { metadata, spec } = cluster;
  const { deletion, instances } = applyClusterDefaults(spec);
  if (deletion.protect) {
    const problem = `${metadata.name} has deletion protection enabled`;
    return [rejectField([], problem, { remedy: "Set spec.deletion.protect: false first." })];
  }
  const count = formatCount(instances, "instance");
  const verb = deletion.finalBackup ? "delete, after a final backup" : "delete";
  const kept = backups === 0 ? "" : formatCount(backups, "backup");
  const lost = listDeletedVoterVolumes(cluster).map((volume) =>
    createPlanEntry(
      [],
      `irreversible: ${volume} is lost with its pod, because the PVC was deleted while in use`,
    ),
  );
  const retentionNote = kept && `; ${kept} ${backups === 1 ? "is kept" : "are kept"}`;
  if (usesEphemeralStorage(spec))
    return [
      createPlanEntry([], `${verb}: ${count} with all data${retentionNote}`),
      ...planLostCommits(cluster, backups),
    ];
  if (deletion.volumes === "retain")
    return [createPlanEntry([], `${verb}: ${count}; volumes${kept && ` and ${kept}`} are kept`), ...lost];
  const deletedVolumes = instances === 1 ? "its volume" : "their volumes";
  return [
    createPlanEntry([], `${verb}: ${count} and ${deletedVolumes}${retentionNote}`),
    ...planLostCommits(cluster, backups),
  ];
}

/**
 * Says which commits go with the data, where backups could suggest that none do. With an archive, the
 * controller archives the last commits first.
 */
function planLostCommits({ spec, status }: MySQLCluster, backups: number): ValidationProblem[] {
  const { finalBackup } = applyClusterDefaults(spec).deletion;
  const last = status?.backup?.last;
  if (resolveArchiveSettings(spec) || (!finalBackup && last === undefined && backups === 0)) return [];
  const since = finalBackup
    ? "the final backup has copied the data"
    : `the last backup${last === undefined ? "" : ` (completed at ${last})`} copied the data`;
  const message = `irreversible: commits made after ${since} are lost, because binary logs are not archived`;
  return [createPlanEntry([], message)];
}

/** Without a store for the final backup, the cluster could never be deleted. */
export function validateFinalBackup({ next }: ClusterAdmissionChange): ValidationProblem[] {
  const { deletion, backup } = next.spec;
  if (deletion?.finalBackup !== true || (backup?.stores ?? []).length > 0) return [];
  const remedy = "Add a store to spec.backup.stores.";
  return [rejectField(["spec", "deletion", "finalBackup"], "requires a backup store", { got: true, remedy })];
}
