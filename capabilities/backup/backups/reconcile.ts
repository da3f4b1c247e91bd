/**
 * Runs a cluster's MySQLBackups one at a time, as part of the cluster's reconcile, which knows the state of
 * the members. A restarted controller finds its Jobs by name.
 */
import { getBackupFolder } from "../../../api/kinds/backupFolder";
import { formatAdmissionDenial } from "../../../api/kinds/problem";
import type { MySQLBackup } from "../../../api/kinds/mysqlbackup";
import { getCurrentHistory } from "../../../api/plan/recoverableBackups";
import { isStopRequested } from "../../core/cluster/cluster";
import {
  getRecordStoreFromContext,
  readOpenRecords,
  emitRecordEvent,
  writeRecordStatus,
} from "../../core/records/store";
import type { ReconcileContext } from "../../core/reconciler/context";
import type { ObservedClusterState } from "../../core/reconciler/observed";
import { startBackup, getBackupDeadlineMs, type BackupStartResult } from "./start";
import { reconcileFinalBackup } from "./finalBackup";
import { monitorBackup, rejectBackup, type BackupMonitorContext, type BackupProgress } from "./monitor";
import type { BackupReconcilerDependencies, BackupRecordStore } from "./kind";
import { isBackupInProgress, isBackupAwaitingRetry, buildWaitingBackupStatus } from "./status";

export async function reconcileBackups(
  context: ReconcileContext,
  dependencies: BackupReconcilerDependencies,
): Promise<Partial<ObservedClusterState>> {
  const { kube, log, now, namespace, name, cluster, clusterId } = context;
  const key = `${namespace}/${name}`;
  const finalBackupWait = await reconcileFinalBackup({ kube, log, now }, cluster);
  const store = getRecordStoreFromContext(context, dependencies.openRecords);
  const runningBackup = store && (await processQueue({ context, store, dependencies }));
  dependencies.historyCache.setHistory(key, getCurrentHistory(cluster, clusterId));
  dependencies.historyCache.setVersion(key, cluster.status?.version);
  const summary = dependencies.historyCache.summariseCluster(cluster);
  const noSnapshots =
    dependencies.historyCache.getSnapshotLimitation(key) ?? cluster.status?.backup?.noSnapshots;
  const facts = { ...(finalBackupWait && { finalBackupWait }), ...(noSnapshots && { noSnapshots }) };
  return {
    backups: { ...(summary && { summary }), ...(runningBackup !== undefined && { runningBackup }), ...facts },
  };
}

interface QueueContext {
  readonly context: ReconcileContext;
  readonly store: BackupRecordStore;
  readonly dependencies: BackupReconcilerDependencies;
}

/** Returns the name of the running backup, if any. */
async function processQueue(work: QueueContext): Promise<string | undefined> {
  const { context, store } = work;
  const monitorContext = buildMonitorContext(work);
  const open = await readOpenRecords(store);
  const first = open.find(isBackupInProgress);
  const progress = first && (await monitorBackup(monitorContext, first));
  let ahead = first && progress && describeActiveBackup(first, progress);
  const rest = open.filter((one) => one !== first);
  for (const backup of first && progress?.kind === "notStarted" ? [first, ...rest] : rest) {
    if (isBackupAwaitingRetry(backup, context.now)) continue;
    // A backup that cannot start does not block the others.
    const outcome: Outcome = ahead ? { waitsFor: ahead.waitsFor } : await tryToStart(work, backup);
    if (outcome === "started") ahead = describeActiveBackup(backup);
    else if (outcome !== "refused")
      await recordBackupWait(monitorContext, outcome.backup ?? backup, outcome.waitsFor);
  }
  return ahead?.name;
}

function buildMonitorContext({ context, store, dependencies }: QueueContext): BackupMonitorContext {
  const { cluster, settings, observed, clusterId } = context;
  const { instances, inPlaceRestore } = observed;
  const { historyCache } = dependencies;
  const folder = getBackupFolder(cluster, clusterId);
  const currentIdentity = { clusterId, folder, ...(inPlaceRestore && { inPlaceRestore }) };
  return { store, cluster, settings, historyCache, currentIdentity, ...(instances && { instances }) };
}

/**
 * Returns the running backup's name and the `waitsFor` phrase for queued backups, which includes its own
 * blocker.
 */
function describeActiveBackup(
  { metadata: { name } }: MySQLBackup,
  progress: BackupProgress = { kind: "inProgress" },
) {
  if (progress.kind !== "inProgress") return undefined;
  const waitNote = progress.waitsFor === undefined ? "" : `. That backup is waiting for ${progress.waitsFor}`;
  return { name, waitsFor: `MySQLBackup ${name} to finish${waitNote}` };
}

type Outcome = Exclude<BackupStartResult, { readonly refusal: string }> | "refused";

async function tryToStart(
  { context, store, dependencies }: QueueContext,
  backup: MySQLBackup,
): Promise<Outcome> {
  const { cluster } = context;
  const { historyCache } = dependencies;
  const refusal = formatAdmissionDenial(dependencies.validate(backup, cluster));
  if (refusal !== undefined) {
    await rejectBackup({ store, historyCache }, backup, "Refused", refusal);
    return "refused";
  }
  if (isStopRequested(cluster)) return { waitsFor: `cluster ${cluster.metadata.name} to be started` };
  const key = `${context.namespace}/${context.name}`;
  const startResult = await startBackup(context, store, backup, (found) =>
    historyCache.recordSnapshotLimitation(key, found),
  );
  if (startResult === "started" || !("refusal" in startResult)) return startResult;
  await rejectBackup({ store, historyCache }, backup, "Refused", startResult.refusal);
  return "refused";
}

/**
 * Records why a backup is waiting, with one event. A backup that has not started by its deadline fails
 * instead of running late.
 */
export async function recordBackupWait(
  monitorContext: Pick<BackupMonitorContext, "store" | "historyCache"> &
    Partial<Pick<BackupMonitorContext, "cluster">>,
  backup: MySQLBackup,
  waitsFor: string,
): Promise<void> {
  const { store, cluster } = monitorContext;
  const createdMs = Date.parse(backup.metadata.creationTimestamp ?? "") || store.now.getTime();
  const isLate = store.now.getTime() - createdMs >= getBackupDeadlineMs(backup, cluster);
  if (isLate) {
    const message = `The backup timed out before starting, while waiting for ${waitsFor}.`;
    return rejectBackup(monitorContext, backup, "TimedOut", message);
  }
  const isNew = backup.status?.phase === undefined;
  await writeRecordStatus(store, backup, buildWaitingBackupStatus(backup, waitsFor, store.now));
  if (isNew) await emitRecordEvent(store, backup, "Queued", `Waiting for ${waitsFor}.`);
}
