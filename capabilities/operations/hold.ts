/**
 * Handles the operations of a cluster that is not being reconciled because it is paused, invalid, being
 * deleted or missing.
 */
import { formatCount } from "../../lib/formatCount";
import { writeRecord } from "../records/store";
import { buildTimeoutOutcome, CANCELLED_BEFORE_START, cancelled, failed, type Procedures } from "./decision";
import { close, keepQueued, openOperations, type OperationStore } from "./store";
import { isTimedOut, withSteps, type Operation, type RecordStatus } from "./record";

/** A cluster's unfinished operations, with the procedures that decide whether each may end immediately. */
export interface HeldOperations extends OperationStore {
  readonly procedures: Procedures;
}

/** `blocker` follows "Waiting for", as in "cluster shop to be unpaused". Returns the number of operations found. */
export async function holdOperations(store: HeldOperations, why: string): Promise<number> {
  const open = await openOperations(store);
  for (const operation of open) await holdOne(store, operation, why);
  return open.length;
}

async function holdOne(store: HeldOperations, operation: Operation, why: string): Promise<void> {
  const { status, spec } = operation;
  if (status?.phase === "Running") {
    await holdRunning(store, { ...operation, status }, why);
  } else if (spec.cancel === true) {
    await close(store, operation, CANCELLED_BEFORE_START);
  } else if (isTimedOut(operation, store.now)) {
    await close(store, operation, buildTimeoutOutcome(operation, why));
  } else {
    await keepQueued(store, operation, why);
  }
}

/**
 * Cancellation and timeouts also apply while a cluster is paused, so that an operation does not resume
 * unexpectedly hours later. A partly completed step has to be finished first, which requires reconciling the
 * cluster.
 */
async function holdRunning(
  store: HeldOperations,
  operation: Operation & { readonly status: RecordStatus },
  why: string,
): Promise<void> {
  const { status, spec } = operation;
  const { steps = [] } = status;
  const isToEnd = spec.cancel === true || isTimedOut(operation, store.now);
  const isWhole = store.procedures[spec.type]?.isWhole(status) === true;
  if (!isToEnd || !isWhole) {
    const waitsFor = isToEnd ? `${why}, so that a partly completed step can finish` : why;
    await writeRecord(store, operation, withSteps(status, steps, { now: store.now, waitsFor }));
  } else if (spec.cancel === true) {
    const done = steps.filter(({ phase }) => phase === "Succeeded").length;
    const result = `Cancelled after completing ${done} of ${formatCount(steps.length, "step")}.`;
    await close(store, operation, cancelled(result));
  } else {
    await close(store, operation, buildTimeoutOutcome(operation, why));
  }
}

/** Called when the cluster is being deleted. */
export async function failOperations(store: OperationStore, result: string): Promise<number> {
  for (const operation of await openOperations(store))
    await close(store, operation, failed(result, "ClusterMissing"));
  return 0;
}

/** The cluster does not exist. Running operations fail, and the others wait for it to be created. */
export async function holdOrphans(store: HeldOperations, waitsFor: string): Promise<number> {
  const name = store.cluster.split("/")[1] ?? "";
  const open = await openOperations(store);
  for (const operation of open) {
    if (operation.status?.phase === "Running")
      await close(store, operation, failed(`Cluster ${name} no longer exists.`, "ClusterMissing"));
    else await holdOne(store, operation, waitsFor);
  }
  return open.length;
}
