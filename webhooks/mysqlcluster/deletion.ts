/** Rules and plan for deleting a cluster. */
import { deletedVolumesOf } from "../../api/kinds/members";
import { withDefaults, type MySQLCluster } from "../../api/kinds/mysqlcluster";
import { isInPods } from "../../api/kinds/podData";
import { plan, refuse, type Problem } from "../../api/kinds/problem";
import { formatCount } from "../../lib/formatCount";
import type { Change } from "./rule";

/**
 * Rejects deleting a protected cluster, and otherwise describes what is deleted and what is kept. `backups`
 * is the number of the cluster's MySQLBackups, which are never deleted with it.
 */
export function validateDeletion(cluster: MySQLCluster, backups = 0): Problem[] {
  const { metadata, spec } = cluster;
  const { deletion, instances } = withDefaults(spec);
  if (deletion.protect) {
    const what = `${metadata.name} has deletion protection enabled`;
    return [refuse([], what, { remedy: "Set spec.deletion.protect: false first." })];
  }
  const count = formatCount(instances, "instance");
  const verb = deletion.finalBackup ? "delete, after a final backup" : "delete";
  const kept = backups === 0 ? "" : formatCount(backups, "backup");
  const lost = deletedVolumesOf(cluster).map((volume) =>
    plan([], `irreversible: ${volume} is lost with its pod, because the PVC was deleted while in use`),
  );
  const stays = kept && `; ${kept} ${backups === 1 ? "is kept" : "are kept"}`;
  if (isInPods(spec)) return [plan([], `${verb}: ${count} with all data${stays}`)];
  if (deletion.volumes === "retain")
    return [plan([], `${verb}: ${count}; volumes${kept && ` and ${kept}`} are kept`), ...lost];
  const gone = instances === 1 ? "its volume" : "their volumes";
  return [plan([], `${verb}: ${count} and ${gone}${stays}`)];
}

/** Without a store for the final backup, the cluster could never be deleted. */
export function validateFinalBackup({ next }: Change): Problem[] {
  const { deletion, backup } = next.spec;
  if (deletion?.finalBackup !== true || (backup?.stores ?? []).length > 0) return [];
  const remedy = "Add a store to spec.backup.stores.";
  return [refuse(["spec", "deletion", "finalBackup"], "requires a backup store", { got: true, remedy })];
}
