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
  known: BackupReconcilerDependencies,
): Promise<Partial<ObservedClusterState>> {
  const { kube, log, now, namespace, name, cluster, clusterId } = context;
  const key = `${namespace}/${name}`;
  const final = await reconcileFinalBackup({ kube, log, now }, cluster);
  const store = getRecordStoreFromContext(context, known.open);
  const active = store && (await processQueue({ context, store, known }));
  known.book.setHistory(key, getCurrentHistory(cluster, clusterId));
  known.book.setVersion(key, cluster.status?.version);
  const summary = known.book.summariseCluster(cluster);
  const noSnapshots = known.book.getSnapshotLimitation(key) ?? cluster.status?.backup?.noSnapshots;
  const facts = { ...(final && { final }), ...(noSnapshots && { noSnapshots }) };
  return { backups: { ...(summary && { summary }), ...(active !== undefined && { active }), ...facts } };
}

interface QueueContext {
  readonly context: ReconcileContext;
  readonly store: BackupRecordStore;
  readonly known: BackupReconcilerDependencies;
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
  for (const backup of first && progress?.is === "unbegun" ? [first, ...rest] : rest) {
    if (isBackupAwaitingRetry(backup, context.now)) continue;
    // A backup that cannot start does not block the others.
    const outcome: Outcome = ahead ? { waitsFor: ahead.end } : await tryToStart(work, backup);
    if (outcome === "begun") ahead = describeActiveBackup(backup);
    else if (outcome !== "refused")
      await recordBackupWait(monitorContext, outcome.backup ?? backup, outcome.waitsFor);
  }
  return ahead?.name;
}

function buildMonitorContext({ context, store, known }: QueueContext): BackupMonitorContext {
  const { cluster, settings, observed, clusterId } = context;
  const { instances, exchange } = observed;
  return {
    store,
    cluster,
    settings,
    book: known.book,
    present: { clusterId, folder: getBackupFolder(cluster, clusterId), ...(exchange && { exchange }) },
    ...(instances && { instances }),
  };
}

/**
 * Returns the running backup's name and the `waitsFor` phrase for queued backups, which includes its own
 * blocker.
 */
function describeActiveBackup(
  { metadata: { name } }: MySQLBackup,
  progress: BackupProgress = { is: "under way" },
) {
  if (progress.is !== "under way") return undefined;
  const itself = progress.waitsFor === undefined ? "" : `. That backup is waiting for ${progress.waitsFor}`;
  return { name, end: `MySQLBackup ${name} to finish${itself}` };
}

type Outcome = Exclude<BackupStartResult, { readonly refusal: string }> | "refused";

async function tryToStart({ context, store, known }: QueueContext, backup: MySQLBackup): Promise<Outcome> {
  const { cluster } = context;
  const refusal = formatAdmissionDenial(known.rules(backup, cluster));
  if (refusal !== undefined) {
    await rejectBackup({ store, book: known.book }, backup, "Refused", refusal);
    return "refused";
  }
  if (isStopRequested(cluster)) return { waitsFor: `cluster ${cluster.metadata.name} to be started` };
  const key = `${context.namespace}/${context.name}`;
  const begun = await startBackup(context, store, backup, (found) =>
    known.book.recordSnapshotLimitation(key, found),
  );
  if (begun === "begun" || !("refusal" in begun)) return begun;
  await rejectBackup({ store, book: known.book }, backup, "Refused", begun.refusal);
  return "refused";
}

/**
 * Records why a backup is waiting, with one event. A backup that has not started by its deadline fails
 * instead of running late.
 */
export async function recordBackupWait(
  monitorContext: Pick<BackupMonitorContext, "store" | "book"> &
    Partial<Pick<BackupMonitorContext, "cluster">>,
  backup: MySQLBackup,
  waitsFor: string,
): Promise<void> {
  const { store, cluster } = monitorContext;
  const madeMs = Date.parse(backup.metadata.creationTimestamp ?? "") || store.now.getTime();
  const isLate = store.now.getTime() - madeMs >= getBackupDeadlineMs(backup, cluster);
  if (isLate)
    return rejectBackup(
      monitorContext,
      backup,
      "TimedOut",
      `The backup timed out before starting, while waiting for ${waitsFor}.`,
    );
  const isNew = backup.status?.phase === undefined;
  await writeRecordStatus(store, backup, buildWaitingBackupStatus(backup, waitsFor, store.now));
  if (isNew) await emitRecordEvent(store, backup, "Queued", `Waiting for ${waitsFor}.`);
}
