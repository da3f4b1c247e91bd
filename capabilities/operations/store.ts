/** Reads unfinished operations, and stores their queued or final status and their changes to a spec. */
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import { MYSQLOPERATION_KIND, type MySQLOperation } from "../../api/kinds/mysqloperation";
import { API_VERSION } from "../../api/kinds/names";
import type { ValidationProblem } from "../../api/kinds/problem";
import type { RbacPermission } from "../../api/kinds/permissions";
import type { OpenRecordIndex } from "../core/records/openRecords";
import { REQUEST_HISTORY_PERMISSION } from "../core/records/requestHistory";
import { toObjectRef, type KubeObject } from "../../lib/kube/objects";
import { trimToOperationSummary } from "../../lib/kube/trim";
import type { RecordKindDefinition } from "../core/records/kind";
import {
  readOpenRecords,
  emitRecordEvent,
  writeRecordStatus,
  type ClusterRecordStore,
} from "../core/records/store";
import type { ProceduresByOperationType } from "./decision";
import {
  normaliseOperation,
  buildFinishedOperationStatus,
  isOperationFinished,
  isOperationExpired,
  buildQueuedOperationStatus,
  type OperationOutcome,
  type DefaultedOperation,
} from "./status";
import type { ReconcileContext } from "../core/reconciler/context";

/** Validates an operation against its cluster with the same rules as the admission webhook. */
export type OperationValidator = (
  operation: MySQLOperation,
  cluster: MySQLCluster,
) => readonly ValidationProblem[];

export interface OperationDependencies {
  readonly openRecords: OpenRecordIndex<MySQLOperation>;
  readonly validate: OperationValidator;
  /** An operation type without a procedure is rejected as unsupported. */
  readonly procedures: ProceduresByOperationType;
}

export type OperationStore = ClusterRecordStore<DefaultedOperation>;

export const OPERATION_RECORD_KIND: RecordKindDefinition<MySQLOperation> = {
  kind: MYSQLOPERATION_KIND,
  isFinished: isOperationFinished,
  isDisruptive: true,
  isExpired: (operation, now) => isOperationExpired(normaliseOperation(operation), now),
  getOutcomeDetails: ({ status }) => ({ endTime: status?.completionTime }),
  buildRecreatedStatus: ({ metadata }, { phase, message }, now) =>
    buildFinishedOperationStatus(
      { observedGeneration: metadata.generation },
      {
        phase: phase === "Succeeded" || phase === "Cancelled" ? phase : "Failed",
        reason: "Refused",
        result: message,
      },
      now,
    ),
  trim: (object) => trimToOperationSummary(object as KubeObject),
};

export const OPERATION_PERMISSIONS: readonly RbacPermission[] = [
  REQUEST_HISTORY_PERMISSION,
  {
    apiVersion: API_VERSION,
    kinds: [MYSQLOPERATION_KIND],
    verbs: ["get", "list", "watch", "patch", "delete"],
    reason: "runs operations and deletes them when their `ttl` expires",
  },
  {
    apiVersion: API_VERSION,
    kinds: [MYSQLOPERATION_KIND],
    subresource: "status",
    verbs: ["patch"],
    reason: "reports the progress and result of operations",
  },
];

/** The returned operations have the schema's defaults applied. */
export async function listUnfinishedOperations(
  store: OperationStore,
): Promise<readonly DefaultedOperation[]> {
  return (await readOpenRecords(store)).map(normaliseOperation);
}

/** Records what the operation is waiting for. The Queued event is emitted only once. */
export async function markOperationQueued(
  store: OperationStore,
  operation: DefaultedOperation,
  waitsFor: string,
): Promise<void> {
  const isNew = operation.status?.phase === undefined;
  await writeRecordStatus(store, operation, buildQueuedOperationStatus(operation, waitsFor, store.now));
  if (isNew) await emitRecordEvent(store, operation, "Queued", `Waiting for ${waitsFor}.`);
}

export async function finishOperation(
  store: OperationStore,
  operation: DefaultedOperation,
  outcome: OperationOutcome,
): Promise<void> {
  const status = buildFinishedOperationStatus(operation.status ?? {}, outcome, store.now);
  await writeRecordStatus(store, operation, { ...status, observedGeneration: operation.metadata.generation });
  const reason = outcome.phase === "Succeeded" ? "Succeeded" : "Failed";
  await emitRecordEvent(store, operation, reason, outcome.result);
  const { namespace, name } = operation.metadata;
  store.openRecords.forget(store.cluster, { namespace, name });
}

/** If the cluster is updated concurrently, this patch fails and the reconciliation is retried. */
export async function patchClusterSpec(
  { kube, cluster }: ReconcileContext,
  spec: object,
): Promise<undefined> {
  const { resourceVersion } = cluster.metadata;
  await kube.patch(toObjectRef(cluster), { metadata: { resourceVersion }, spec });
}
