/**
 * Reconciles MySQLOperations, which are one-off actions that run as part of their cluster's reconciliation.
 */
import { formatProblem, type Problem } from "../../api/kinds/problem";
import type { Log } from "../../kube/log";
import { refOf } from "../../kube/objects";
import { OpenRecords } from "../records/openRecords";
import { openStore, recordEvent } from "../records/store";
import { sweepRecords } from "../records/sweep";
import type { Reconciler, HeldCluster, HoldPorts } from "../run/reconciler";
import { BUSY_MS, HELD_MS } from "../run/pace";
import { failed } from "./decision";
import { failOperations, holdOperations, holdOrphans } from "./hold";
import { reconcileOperations } from "./reconcile";
import { defaultedOperation, type Operation } from "./record";
import { close, OPERATIONS, RIGHTS, type Operations, type OperationStore } from "./store";
import type { Kube } from "../../kube/port";
import type { MySQLOperation } from "../../api/kinds/mysqloperation";

export const openOperationsBy = (
  isAdmitted?: (cluster: string, namespace: string) => boolean,
): OpenRecords<MySQLOperation> => new OpenRecords(OPERATIONS, isAdmitted);

/** Runs after the members reconciler and before the reconcilers that disrupt pods. */
export const createOperationReconciler = (known: Operations): Reconciler => ({
  name: "operations",
  rights: RIGHTS,
  reconcile: (context) => reconcileOperations(context, known),
  comeAgainMs: (_, observed) => (observed.operation ? BUSY_MS : undefined),
  hold: (held, ports) => hold(known, held, ports),
});

async function hold(
  { open, procedures }: Operations,
  held: HeldCluster,
  ports: HoldPorts,
): Promise<number | undefined> {
  const store = openStore(ports, open, held);
  if (!store) return undefined;
  const { cluster, waitsFor } = held;
  if (waitsFor === undefined) {
    await failOperations(store, `Cluster ${cluster?.metadata.name ?? ""} is being deleted.`);
    return undefined;
  }
  const waiting = await (cluster ? holdOperations : holdOrphans)({ ...store, procedures }, waitsFor);
  return waiting > 0 ? HELD_MS : undefined;
}

/** Scans all operations, deletes expired ones, and returns the keys of the clusters that have work to do. */
export function sweepOperations(
  {
    kube,
    log,
    open,
  }: { readonly kube: Kube; readonly log?: Log; readonly open: OpenRecords<MySQLOperation> },
  now: Date,
): Promise<readonly string[]> {
  const sweep = {
    kube,
    open,
    ...(log && { log }),
    async expire(store: Pick<OperationStore, "kube" | "log" | "now">, operation: Operation) {
      await store.kube.delete(refOf(operation), operation.metadata.uid);
      const { ttl } = defaultedOperation(operation).spec;
      const result = operation.status?.result ?? "";
      await recordEvent(
        store,
        operation,
        "Expired",
        `Deleted the operation because its ttl of ${ttl} expired. Result: ${result}`,
      );
    },
    refuse: (store: OperationStore, operation: Operation, problem: Problem) =>
      close(store, defaultedOperation(operation), failed(formatProblem(problem), "Refused")),
  };
  return sweepRecords(sweep, now);
}
