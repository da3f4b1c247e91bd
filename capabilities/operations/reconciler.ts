/**
 * Reconciles MySQLOperations, which are one-off actions that run as part of their cluster's reconciliation.
 */
import { formatValidationProblem, type ValidationProblem } from "../../api/kinds/problem";
import { toObjectRef } from "../../lib/kube/objects";
import { OpenRecordIndex } from "../core/records/openRecords";
import { getRecordStore, emitRecordEvent } from "../core/records/store";
import { type RecordSweepDependencies, resyncRecords } from "../core/records/resync";
import type {
  Reconciler,
  SuspendedCluster,
  SuspendedClusterDependencies,
} from "../core/reconciler/reconciler";
import { REQUEUE_BUSY_MS, REQUEUE_BLOCKED_MS } from "../core/reconciler/requeueDelays";
import { buildRefusedOutcome } from "./decision";
import {
  failUnfinishedOperations,
  suspendOperations,
  suspendOrphanedOperations,
} from "./suspendedOperations";
import { reconcileOperations } from "./reconcile";
import { normaliseOperation, type DefaultedOperation } from "./status";
import {
  finishOperation,
  OPERATION_RECORD_KIND,
  OPERATION_PERMISSIONS,
  type OperationDependencies,
  type OperationStore,
} from "./store";
import type { MySQLOperation } from "../../api/kinds/mysqloperation";

export const createUnfinishedOperationIndex = (
  allowsNamespace?: (cluster: string, namespace: string) => boolean,
): OpenRecordIndex<MySQLOperation> => new OpenRecordIndex(OPERATION_RECORD_KIND, allowsNamespace);

/** Runs after the members reconciler and before the reconcilers that disrupt pods. */
export const createOperationReconciler = (dependencies: OperationDependencies): Reconciler => ({
  name: "operations",
  permissions: OPERATION_PERMISSIONS,
  reconcile: (context) => reconcileOperations(context, dependencies),
  requeueAfterMs: (_, observed) => (observed.operation ? REQUEUE_BUSY_MS : undefined),
  onSuspended: (suspended, controller) => handleSuspendedCluster(dependencies, suspended, controller),
});

async function handleSuspendedCluster(
  { openRecords, procedures }: OperationDependencies,
  suspended: SuspendedCluster,
  controller: SuspendedClusterDependencies,
): Promise<number | undefined> {
  const store = getRecordStore(controller, openRecords, suspended);
  if (!store) return undefined;
  const { cluster, waitsFor } = suspended;
  if (waitsFor === undefined) {
    await failUnfinishedOperations(store, `Cluster ${cluster?.metadata.name ?? ""} is being deleted.`);
    return undefined;
  }
  const suspend = cluster ? suspendOperations : suspendOrphanedOperations;
  const waiting = await suspend({ ...store, procedures }, waitsFor);
  return waiting > 0 ? REQUEUE_BLOCKED_MS : undefined;
}

/** Scans all operations, deletes expired ones, and returns the keys of the clusters that have work to do. */
export function sweepOperations(
  { kube, log, openRecords }: RecordSweepDependencies<MySQLOperation>,
  now: Date,
): Promise<readonly string[]> {
  const sweep = {
    kube,
    openRecords,
    log,
    async expire(store: Pick<OperationStore, "kube" | "log" | "now">, operation: DefaultedOperation) {
      await store.kube.delete(toObjectRef(operation), operation.metadata.uid);
      const { ttl } = normaliseOperation(operation).spec;
      const result = operation.status?.result ?? "";
      await emitRecordEvent(
        store,
        operation,
        "Expired",
        `Deleted the operation because its ttl of ${ttl} expired. Result: ${result}`,
      );
    },
    onNamespaceDenied: (store: OperationStore, operation: DefaultedOperation, problem: ValidationProblem) =>
      finishOperation(
        store,
        normaliseOperation(operation),
        buildRefusedOutcome(formatValidationProblem(problem)),
      ),
  };
  return resyncRecords(sweep, now);
}
