/**
 * A MySQLRestore replaces a cluster's data with a backup, reversibly. It takes two reconcilers: the first
 * decides whether the cluster may have a primary, before the members receive their intents, and the second
 * runs the restore.
 */
import type { MySQLRestore } from "../../../api/kinds/mysqlrestore";
import { type ValidationProblem, formatValidationProblem } from "../../../api/kinds/problem";
import { OpenRecordIndex } from "../../core/records/openRecords";
import { getRecordStore, getRecordStoreFromContext, readOpenRecords } from "../../core/records/store";
import { type RecordSweepDependencies, resyncRecords } from "../../core/records/resync";
import type {
  Reconciler,
  SuspendedCluster,
  SuspendedClusterDependencies,
} from "../../core/reconciler/reconciler";
import { REQUEUE_BUSY_MS, REQUEUE_BLOCKED_MS } from "../../core/reconciler/requeueDelays";
import { ANNOTATION } from "../../../api/kinds/labels";
import { stopDatabaseSwapJobs } from "./databaseSwapJob";
import { describeRemainingData, inferLiveData, type LiveData } from "./outcome";
import { isDatabaseRestore, needsCleanupJob, postponeCleanupJob } from "./databases";
import { finishRestore, recordRestoreWait, releaseDeletedRestore } from "./report";
import {
  getConclusion,
  isRestoreInProgress,
  isRestoreAwaitingCleanup,
  RESTORE_RECORD_KIND,
  RESTORE_PERMISSIONS,
  type RestoreReconcilerDependencies,
  type RestoreRecordStore,
} from "./kind";
import { buildHeldEventsConditions, buildHeldEventsStatus } from "./heldEvents";
import { deleteRestoreUser } from "./login";
import { BACKUP_JOB_PERMISSIONS } from "../jobs/permissions";
import { removeRestoreJob } from "./prepare";
import { reconcileRestores } from "./reconcile";
import { getPendingClusterId } from "./swap";

export const createOpenRestoreIndex = (
  allowsNamespace?: (cluster: string, namespace: string) => boolean,
): OpenRecordIndex<MySQLRestore> => new OpenRecordIndex(RESTORE_RECORD_KIND, allowsNamespace);

/** Runs before the members reconciler, which passes the result to the agents. */
export const createDataSwapReconciler = (dependencies: RestoreReconcilerDependencies): Reconciler => ({
  name: "exchange",
  async reconcile(context) {
    const store = getRecordStoreFromContext(context, dependencies.openRecords);
    if (store === undefined) return {};
    const restore = (await readOpenRecords(store)).find(isRestoreInProgress);
    if (!restore) return {};
    const { instance, swap } = restore.status ?? {};
    const isSwapping = restore.status?.phase === "Swapping";
    const follows = restore.spec.followed === true && { isFromSource: true as const };
    const kept = instance !== undefined && { preRestoreDataOn: instance };
    return {
      inPlaceRestore: {
        name: restore.metadata.name,
        isSwapping,
        pendingClusterId: getPendingClusterId(restore, context.clusterId),
        clusterId: swap?.clusterId,
        conclusion: getConclusion(restore),
        ...kept,
        ...follows,
      },
    };
  },
});

/**
 * Runs after the members and operations reconcilers, because it needs the members' statuses and yields to
 * operations.
 */
export const createRestoreReconciler = (dependencies: RestoreReconcilerDependencies): Reconciler => ({
  name: "restores",
  permissions: [...RESTORE_PERMISSIONS, ...BACKUP_JOB_PERMISSIONS],
  reconcile: (context) => reconcileRestores(context, dependencies),
  conditions: buildHeldEventsConditions,
  status: (facts) => ({ heldEvents: buildHeldEventsStatus(facts) }),
  requeueAfterMs: (_, { inPlaceRestore, restoreAwaitsVolumeDeletion }) =>
    inPlaceRestore?.isSwapping || restoreAwaitsVolumeDeletion ? REQUEUE_BUSY_MS : undefined,
  onSuspended: (suspended, controller) => handleSuspendedCluster(dependencies, suspended, controller),
});

/** While the cluster is not being reconciled, started restores pause. Deleted ones are released unless they need a Job. */
async function handleSuspendedCluster(
  { openRecords }: RestoreReconcilerDependencies,
  suspended: SuspendedCluster,
  controller: SuspendedClusterDependencies,
): Promise<number | undefined> {
  const store = getRecordStore(controller, openRecords, suspended);
  if (!store) return undefined;
  for (const restore of await readOpenRecords(store)) await handleSuspendedRestore(store, suspended, restore);
  return suspended.waitsFor === undefined ? undefined : REQUEUE_BLOCKED_MS;
}

async function handleSuspendedRestore(
  store: RestoreRecordStore,
  { key, cluster, waitsFor }: SuspendedCluster,
  restore: MySQLRestore,
): Promise<void> {
  const [namespace = "", name = ""] = key.split("/");
  const context = { kube: store.kube, name, namespace };
  const isDeleted = isRestoreAwaitingCleanup(restore);
  const isGone = waitsFor === undefined || (!cluster && isRestoreInProgress(restore));
  if (!isGone) {
    if (!isDeleted) return recordRestoreWait(store, restore, `${waitsFor}${describeWriteOutage(restore)}`);
    if (needsCleanupJob(restore)) return postponeCleanupJob({ context, store }, restore, waitsFor);
  }
  // Its pod would keep writing to a retained volume, and would block that volume's deletion.
  if (isRestoreInProgress(restore)) await removeRestoreJob(context, restore);
  if (isDatabaseRestore(restore)) {
    await stopDatabaseSwapJobs(context, restore);
    await deleteRestoreUser(context, restore);
  }
  const live = inferLiveData(restore, cluster?.metadata.annotations?.[ANNOTATION.clusterId]);
  if (isDeleted) return releaseDeletedRestore(store, restore, live);
  const message = `Cluster ${name} was deleted.${describeRetainedVolumes(restore, live)}`;
  return finishRestore(store, restore, { phase: "Failed", reason: "ClusterMissing", message });
}

const describeRetainedVolumes = (restore: MySQLRestore, live: LiveData): string =>
  isRestoreInProgress(restore)
    ? ` The following applies if its volumes are retained. ${describeRemainingData(restore, live)}`
    : "";

const describeWriteOutage = ({ status }: MySQLRestore): string =>
  status?.phase === "Swapping"
    ? ". The cluster accepts no writes until then, because a data swap is in progress"
    : "";

/** Sweeps all restores and returns the keys of the clusters that need a reconcile. */
export function sweepRestores(
  { kube, log, openRecords }: RecordSweepDependencies<MySQLRestore>,
  now: Date,
): Promise<readonly string[]> {
  const sweep = {
    kube,
    openRecords,
    log,
    expire: () => Promise.resolve(),
    onNamespaceDenied: (store: RestoreRecordStore, restore: MySQLRestore, problem: ValidationProblem) =>
      finishRestore(store, restore, {
        phase: "Failed",
        reason: "Refused",
        message: formatValidationProblem(problem),
      }),
  };
  return resyncRecords(sweep, now);
}
