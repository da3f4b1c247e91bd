/** Binary log archiving (spec.backup.archive), which enables point-in-time recovery. */
import { MANAGED_RESOURCE_VERBS } from "../../../api/kinds/permissions";
import type { Reconciler } from "../../core/reconciler/reconciler";
import { REQUEUE_BLOCKED_MS } from "../../core/reconciler/requeueDelays";
import type { ArchiveProgressCache } from "./progressCache";
import { buildArchiveEvents } from "./events";
import { reconcileArchive } from "./reconcile";
import { archiveLastCommits } from "./finalArchive";
import { BACKUP_POD_PERMISSIONS } from "../jobs/permissions";
import { buildArchiveConditions } from "./recoverable";
import { buildArchiveStatus } from "./status";

/** Runs after the members and backups reconcilers. The cache feeds the archive metrics. */
export const createArchiveReconciler = (cache?: ArchiveProgressCache): Reconciler => ({
  name: "archive",
  permissions: [
    {
      apiVersion: "apps/v1",
      kinds: ["Deployment"],
      verbs: MANAGED_RESOURCE_VERBS,
      reason:
        "runs each cluster's binary log archiver, and deletes it when archiving is disabled or the cluster is stopped",
    },
    {
      apiVersion: "v1",
      kinds: ["Pod"],
      verbs: ["patch"],
      reason: "tells the archiver which binary logs running restores need",
    },
    ...BACKUP_POD_PERMISSIONS,
  ],
  reconcile: async (context) => {
    const found = await reconcileArchive(context);
    const { namespace, name, cluster, now } = context;
    cache?.update(`${namespace}/${name}`, found.archive, cluster.status?.backup, now);
    return found;
  },
  beforeTeardown: archiveLastCommits,
  conditions: buildArchiveConditions,
  status: buildArchiveStatus,
  events: buildArchiveEvents,
  // The watch ignores the archiver's reports (watchEvents.ts), so the reconciler polls for the first one.
  requeueAfterMs: (_, { archive: found }) =>
    found && !found.isStopped && !found.state && found.problem === undefined ? REQUEUE_BLOCKED_MS : undefined,
  onSuspended: async ({ key, cluster, waitsFor }) => {
    if (!cluster || waitsFor === undefined) cache?.update(key, undefined, undefined);
    return undefined;
  },
});
