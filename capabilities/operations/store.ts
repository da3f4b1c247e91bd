/** Reads unfinished operations, and stores their queued or final status. */
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import { MYSQLOPERATION_KIND, type MySQLOperation } from "../../api/kinds/mysqloperation";
import { API_VERSION } from "../../api/kinds/names";
import type { Problem } from "../../api/kinds/problem";
import type { Right } from "../../api/kinds/rights";
import type { OpenRecords } from "../records/openRecords";
import type { KubeObject } from "../../kube/objects";
import { openOrNot } from "../../kube/trim";
import type { RecordKind } from "../records/kind";
import { readOpen, recordEvent, writeRecord, type RecordStore } from "../records/store";
import type { Procedures } from "./decision";
import { defaultedOperation, ended, isEnded, isExpired, queued, type End, type Operation } from "./record";

/** Validates an operation against its cluster with the same rules as the admission webhook. */
export type OperationRules = (operation: MySQLOperation, cluster: MySQLCluster) => readonly Problem[];

export interface Operations {
  readonly open: OpenRecords<MySQLOperation>;
  readonly rules: OperationRules;
  /** An operation type without a procedure is rejected as unsupported. */
  readonly procedures: Procedures;
}

export type OperationStore = RecordStore<Operation>;

export const OPERATIONS: RecordKind<MySQLOperation> = {
  kind: MYSQLOPERATION_KIND,
  isEnded,
  isExpired: (operation, now) => isExpired(defaultedOperation(operation), now),
  trim: (object) => openOrNot(object as KubeObject),
};

export const RIGHTS: readonly Right[] = [
  {
    apiVersion: API_VERSION,
    kinds: [MYSQLOPERATION_KIND],
    verbs: ["get", "list", "watch", "patch", "delete"],
    why: "runs operations and deletes them when their `ttl` expires",
  },
  {
    apiVersion: API_VERSION,
    kinds: [MYSQLOPERATION_KIND],
    part: "status",
    verbs: ["patch"],
    why: "reports the progress and result of operations",
  },
];

/** The returned operations have the schema's defaults applied. */
export async function openOperations(store: OperationStore): Promise<readonly Operation[]> {
  return (await readOpen(store)).map(defaultedOperation);
}

/** Records what the operation is waiting for. The Queued event is emitted only once. */
export async function keepQueued(
  store: OperationStore,
  operation: Operation,
  waitsFor: string,
): Promise<void> {
  const isNew = operation.status?.phase === undefined;
  await writeRecord(store, operation, queued(operation, waitsFor, store.now));
  if (isNew) await recordEvent(store, operation, "Queued", `Waiting for ${waitsFor}.`);
}

/** Stores the outcome, emits an event and stops tracking the operation. */
export async function close(store: OperationStore, operation: Operation, end: End): Promise<void> {
  const status = ended(operation.status ?? {}, end, store.now);
  await writeRecord(store, operation, { ...status, observedGeneration: operation.metadata.generation });
  const reason = end.phase === "Succeeded" ? "Succeeded" : "Failed";
  await recordEvent(store, operation, reason, end.result);
  const { namespace, name } = operation.metadata;
  store.open.forget(store.cluster, { namespace, name });
}
