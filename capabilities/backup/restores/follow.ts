/** Writes the status and events of an in-place restore. */
import type { MySQLRestore } from "../../../api/kinds/mysqlrestore";
import { POD_PATHS } from "../../../api/wire/paths";
import { asideName, restoreId } from "../../../api/wire/setAside";
import { isNews } from "../jobs/hindrance";
import { recordEvent, releaseRecord, writeRecord } from "../../records/store";
import type { RestoreStore } from "./kind";
import type { Preparation } from "./prepare";
import { ended, told, waiting, type End } from "./record";

/** Records why the restore is waiting, and emits an event the first time. */
export async function keepWaiting(
  store: RestoreStore,
  restore: MySQLRestore,
  waitsFor: string,
): Promise<void> {
  const isNew = restore.status?.phase === undefined;
  await writeRecord(store, restore, waiting(restore, waitsFor, store.now));
  if (isNew) await recordEvent(store, restore, "Queued", `Waiting for ${waitsFor}.`);
}

/** Records the Job's progress, and emits an event when its blocker has changed. */
export async function noteWay(
  store: RestoreStore,
  restore: MySQLRestore,
  { message, replays, isHindered }: Extract<Preparation, { is: "running" }>,
): Promise<void> {
  const status = told(restore, { reason: "Running", message, isHeldUp: isHindered === true }, store.now);
  await writeRecord(store, restore, { ...status, phase: replays ? "Replaying" : "Preparing" });
  const before = restore.status?.conditions?.find(({ type }) => type === "Complete")?.message;
  if (isHindered && isNews(message, before)) await recordEvent(store, restore, "Refused", message);
}

/** Records the final status, emits an event and stops tracking the restore. */
export async function close(store: RestoreStore, restore: MySQLRestore, end: End): Promise<void> {
  await writeRecord(store, restore, ended(restore, end, store.now));
  await recordEvent(store, restore, end.phase, end.message);
  const { namespace, name } = restore.metadata;
  store.open.forget(store.cluster, { namespace, name });
}

/**
 * Removes a deleted restore's finalizer. If it was not concluded, the pre-restore data is kept and an event
 * says where.
 */
export async function release(store: RestoreStore, restore: MySQLRestore): Promise<void> {
  const { phase } = restore.status ?? {};
  if (phase === "AwaitingConclusion" || phase === "Swapping") {
    const message = `The MySQLRestore was deleted before spec.conclude was set. ${keptBy(restore)}`;
    await recordEvent(store, restore, "Accepted", message);
  }
  await releaseRecord(store.kube, restore);
  const { namespace, name } = restore.metadata;
  store.open.forget(store.cluster, { namespace, name });
}

function keptBy(restore: MySQLRestore): string {
  const { instance = "" } = restore.status ?? {};
  const former = formerOf(restore);
  if (former.length > 0)
    return `The pre-restore data remains in ${former.join(", ")}. When you no longer need it, remove it with DROP DATABASE.`;
  const remove = `kubectl exec ${instance}-0 -c mysql -- rm -r ${POD_PATHS.former}`;
  return `The pre-restore data remains on ${instance} in ${POD_PATHS.former}. When you no longer need it, run: ${remove}`;
}

/** Returns the databases that hold the pre-restore data after a restore of individual databases. */
export const formerOf = ({ metadata, spec }: MySQLRestore): readonly string[] =>
  (spec.databases ?? []).map((name) => asideName(restoreId(metadata.uid ?? ""), "former", name));
