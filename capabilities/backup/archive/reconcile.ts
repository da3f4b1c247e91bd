/**
 * Runs one pod (backup.js archive) that archives the primary's binary logs. In steady state this makes no
 * requests, because everything is read through watches.
 */
import { resolveArchiveSettings } from "../../../api/kinds/archiveSettings";
import { isStopRequested } from "../../core/cluster/cluster";
import type { ReconcileContext } from "../../core/reconciler/context";
import { appendNameConflicts, type ObservedClusterState } from "../../core/reconciler/observed";
import { deleteOwnedObject } from "../../core/reconciler/ownedObject";
import type { ObservedArchiver } from "../../core/reconciler/observedBackups";
import { selectMembersRetainingBinlogs } from "./memberRetention";
import { ensureArchiver, getArchiverDeploymentRef } from "./pod";
import { mayOwnObject } from "../../core/reconciler/cacheHints";

/**
 * Runs after the members reconciler, because the members' free space decides which of them retain binary
 * logs.
 */
export async function reconcileArchive(context: ReconcileContext): Promise<Partial<ObservedClusterState>> {
  const { cluster, initialised, now, observed } = context;
  const archiveConfig = resolveArchiveSettings(cluster.spec);
  // The archiver outlives the last instance pod, so that the final commits are archived.
  const isStopped = isStopRequested(cluster) && (observed.instances ?? []).every(({ pod }) => !pod);
  const deployment = getArchiverDeploymentRef(context);
  const isUnwanted = archiveConfig ? isStopped : mayOwnObject(context, deployment);
  if (isUnwanted) await deleteOwnedObject(context, deployment);
  if (!archiveConfig || !initialised) return {};
  const {
    createdAt,
    foreignObjects = [],
    ...running
  } = isStopped ? {} : await ensureArchiver(context, archiveConfig);
  const found: ObservedArchiver = {
    intervalMs: archiveConfig.intervalMs,
    sinceMs: Date.parse(createdAt ?? cluster.metadata.creationTimestamp ?? "") || now.getTime(),
    ...running,
    ...(isStopped && { isStopped }),
  };
  return {
    archive: { ...found, logRetention: selectMembersRetainingBinlogs(context, found) },
    ...appendNameConflicts(context, foreignObjects),
  };
}
