/** Writes the status and events of an in-place restore. */
import type { MySQLRestore } from "../../../api/kinds/mysqlrestore";
import { describeRestoredCopies } from "../../../api/plan/restoreScope";
import { POD_PATHS } from "../../../api/wire/paths";
import { buildStagingDatabaseName, deriveRestoreId } from "../../../api/wire/stagingDatabases";
import { hasBlockerMessageChanged } from "../jobs/podBlockers";
import { emitRecordEvent, removeRecordFinalizer, writeRecordStatus } from "../../core/records/store";
import { getConclusion, type RestoreRecordStore } from "./kind";
import type { RestorePreparationState } from "./prepare";
import {
  buildFinishedRestoreStatus,
  buildInProgressRestoreStatus,
  buildWaitingRestoreStatus,
  type RestoreOutcome,
} from "./status";

/** Records why the restore is waiting, and emits an event the first time. */
export async function recordRestoreWait(
  store: RestoreRecordStore,
  restore: MySQLRestore,
  waitsFor: string,
): Promise<void> {
  // Such a restore waits only for the user, and its message says how to conclude it.
  if (getConclusion(restore) === "awaited") return;
  const isNew = restore.status?.phase === undefined;
  await writeRecordStatus(store, restore, buildWaitingRestoreStatus(restore, waitsFor, store.now));
  if (isNew) await emitRecordEvent(store, restore, "Queued", `Waiting for ${waitsFor}.`);
}

/** Records the Job's progress, and emits an event when its blocker has changed. */
export async function recordRestoreProgress(
  store: RestoreRecordStore,
  restore: MySQLRestore,
  { message, isReplaying, isBlocked }: Extract<RestorePreparationState, { kind: "running" }>,
): Promise<void> {
  const status = buildInProgressRestoreStatus(
    restore,
    { reason: "Running", message, isBlocked: isBlocked === true },
    store.now,
  );
  await writeRecordStatus(store, restore, { ...status, phase: isReplaying ? "Replaying" : "Preparing" });
  const before = restore.status?.conditions?.find(({ type }) => type === "Complete")?.message;
  if (isBlocked && hasBlockerMessageChanged(message, before))
    await emitRecordEvent(store, restore, "Refused", message);
}

export async function emitRestoreWarnings(
  store: RestoreRecordStore,
  restore: MySQLRestore,
  warnings: readonly string[] = [],
): Promise<void> {
  for (const warning of warnings) await emitRecordEvent(store, restore, "RestoreWarning", warning);
}

/** Records the final status, emits an event and stops tracking the restore. */
export async function finishRestore(
  store: RestoreRecordStore,
  restore: MySQLRestore,
  outcome: RestoreOutcome,
): Promise<void> {
  await writeRecordStatus(store, restore, buildFinishedRestoreStatus(restore, outcome, store.now));
  await emitRecordEvent(store, restore, outcome.phase, outcome.message);
  const { namespace, name } = restore.metadata;
  store.openRecords.forget(store.cluster, { namespace, name });
}

/**
 * Removes a deleted restore's finalizer. If it was not concluded, the pre-restore data is kept and an event
 * says where.
 */
export async function releaseDeletedRestore(store: RestoreRecordStore, restore: MySQLRestore): Promise<void> {
  const { phase } = restore.status ?? {};
  if (phase === "AwaitingConclusion" || phase === "Swapping") {
    const message = `The MySQLRestore was deleted before spec.conclude was set. ${describeRetainedData(restore)}`;
    await emitRecordEvent(store, restore, "Accepted", message);
  }
  await removeRecordFinalizer(store.kube, restore);
  const { namespace, name } = restore.metadata;
  store.openRecords.forget(store.cluster, { namespace, name });
}

function describeRetainedData(restore: MySQLRestore): string {
  const { instance = "" } = restore.status ?? {};
  const former = listPreRestoreDatabases(restore);
  if (restore.spec.into !== undefined)
    return `Porpoise has kept ${describeRestoredCopies(restore.spec)}. You can drop the empty databases whose names contain ${deriveRestoreId(restore.metadata.uid ?? "")}.`;
  if (former.length > 0)
    return `The pre-restore data remains in ${former.join(", ")}. When you no longer need it, remove it with DROP DATABASE.`;
  const remove = `kubectl exec ${instance}-0 -c mysql -- rm -r ${POD_PATHS.former}`;
  return `The pre-restore data remains on ${instance} in ${POD_PATHS.former}. When you no longer need it, run: ${remove}`;
}

/** Returns the databases that hold the pre-restore data after a restore of individual databases or tables. */
export const listPreRestoreDatabases = ({ metadata, spec }: MySQLRestore): readonly string[] =>
  [...new Set(spec.databases ?? spec.tables?.map(({ database }) => database))].map((name) =>
    buildStagingDatabaseName(deriveRestoreId(metadata.uid ?? ""), "former", name),
  );
