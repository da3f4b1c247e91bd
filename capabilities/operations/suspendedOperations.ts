/**
 * Handles the operations of a cluster that is not being reconciled because it is paused, invalid, being
 * deleted or missing.
 */
import { formatCount } from "../../utils/formatCount";
import { writeRecordStatus } from "../core/records/store";
import {
  buildTimeoutOutcome,
  CANCELLED_BEFORE_START,
  buildCancelledOutcome,
  buildFailedOutcome,
  type ProceduresByOperationType,
} from "./decision";
import { finishOperation, markOperationQueued, listUnfinishedOperations, type OperationStore } from "./store";
import {
  hasOperationTimedOut,
  updateOperationSteps,
  type DefaultedOperation,
  type OperationStatus,
} from "./status";

/** A cluster's unfinished operations, with the procedures that decide whether each may end immediately. */
export interface SuspendedOperationStore extends OperationStore {
  readonly procedures: ProceduresByOperationType;
}

/** `blocker` follows "Waiting for", as in "cluster shop to be unpaused". Returns the number of operations found. */
export async function suspendOperations(store: SuspendedOperationStore, blocker: string): Promise<number> {
  const unfinished = await listUnfinishedOperations(store);
  for (const operation of unfinished) await suspendOperation(store, operation, blocker);
  return unfinished.length;
}

async function suspendOperation(
  store: SuspendedOperationStore,
  operation: DefaultedOperation,
  blocker: string,
): Promise<void> {
  const { status, spec } = operation;
  if (status?.phase === "Running") {
    await suspendRunningOperation(store, { ...operation, status }, blocker);
  } else if (spec.cancel === true) {
    await finishOperation(store, operation, CANCELLED_BEFORE_START);
  } else if (hasOperationTimedOut(operation, store.now)) {
    await finishOperation(store, operation, buildTimeoutOutcome(operation, blocker));
  } else {
    await markOperationQueued(store, operation, blocker);
  }
}

/**
 * Cancellation and timeouts also apply while a cluster is paused, so that an operation does not resume
 * unexpectedly hours later. A partly completed step has to be finished first, which requires reconciling the
 * cluster.
 */
async function suspendRunningOperation(
  store: SuspendedOperationStore,
  operation: DefaultedOperation & { readonly status: OperationStatus },
  blocker: string,
): Promise<void> {
  const { status, spec } = operation;
  const { steps = [] } = status;
  const shouldEnd = spec.cancel === true || hasOperationTimedOut(operation, store.now);
  const canEnd = store.procedures[spec.type]?.canEndImmediately(status) === true;
  if (!shouldEnd || !canEnd) {
    const waitsFor = shouldEnd ? `${blocker}, so that a partly completed step can finish` : blocker;
    const updated = updateOperationSteps(status, steps, { now: store.now, waitsFor });
    await writeRecordStatus(store, operation, updated);
  } else if (spec.cancel === true) {
    const done = steps.filter(({ phase }) => phase === "Succeeded").length;
    const result = `Cancelled after completing ${done} of ${formatCount(steps.length, "step")}.`;
    await finishOperation(store, operation, buildCancelledOutcome(result));
  } else {
    await finishOperation(store, operation, buildTimeoutOutcome(operation, blocker));
  }
}

/** Called when the cluster is being deleted. */
export async function failUnfinishedOperations(store: OperationStore, result: string): Promise<void> {
  for (const operation of await listUnfinishedOperations(store))
    await finishOperation(store, operation, buildFailedOutcome(result, "ClusterMissing"));
}

/** The cluster does not exist. Running operations fail, and the others wait for it to be created. */
export async function suspendOrphanedOperations(
  store: SuspendedOperationStore,
  waitsFor: string,
): Promise<number> {
  const name = store.cluster.split("/")[1] ?? "";
  const unfinished = await listUnfinishedOperations(store);
  for (const operation of unfinished) {
    if (operation.status?.phase === "Running")
      await finishOperation(
        store,
        operation,
        buildFailedOutcome(`Cluster ${name} no longer exists.`, "ClusterMissing"),
      );
    else await suspendOperation(store, operation, waitsFor);
  }
  return unfinished.length;
}
