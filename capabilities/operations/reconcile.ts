/**
 * Runs a cluster's operations one at a time, as part of the cluster's reconciliation, so that no other part
 * of the controller disrupts its pods or writes its spec concurrently. A restarted controller resumes from
 * the operation's status.
 */
import { listUnfinishedRebuildTargets } from "./rebuild";
import { isOperationRunning, selectActiveOperation } from "./queueOrder";
import { formatAdmissionDenial } from "../../api/kinds/problem";
import { checkCrossNamespaceOperation } from "../../api/mysql/crossNamespacePolicy";
import { describeMaintenanceWindowWait } from "../core/cluster/lifecycle/maintenanceWindow";
import { isStopRequested } from "../core/cluster/cluster";
import type { ObservedInstance } from "../core/cluster/instance";
import { getRecordStoreFromContext, setRecordOwner, writeRecordStatus } from "../core/records/store";
import type { ReconcileContext } from "../core/reconciler/context";
import type { ObservedClusterState } from "../core/reconciler/observed";
import { describePendingDisruption } from "../core/reconciler/pendingEffects";
import {
  buildRefusedOutcome,
  buildTimeoutOutcome,
  CANCELLED_BEFORE_START,
  buildFailedOutcome,
  type OperationDecision,
  type OperationProcedure,
  type OperationSituation,
} from "./decision";
import { recordOperationProgress } from "./progress";
import {
  buildStartedOperationStatus,
  hasOperationTimedOut,
  updateOperationSteps,
  type OperationOutcome,
  type OperationStatus,
  type DefaultedOperation,
} from "./status";
import {
  finishOperation,
  markOperationQueued,
  listUnfinishedOperations,
  type OperationDependencies,
  type OperationStore,
} from "./store";
import { describeOperationWait, findWait, isRolloutHeldByRestore } from "../core/status/findWait";

export async function reconcileOperations(
  context: ReconcileContext,
  dependencies: OperationDependencies,
): Promise<Partial<ObservedClusterState>> {
  if (!context.observed.instances) return {}; // The instances could not be observed.
  const store = getRecordStoreFromContext(context, dependencies.openRecords);
  if (!store) return {};
  const waiting = await listUnfinishedOperations(store);
  const nextWindow = describeMaintenanceWindowWait(context.cluster, context.now);
  // An operation that is waiting for a maintenance window or a restore does not block the others.
  const findAwaitedWindow = ({ spec }: DefaultedOperation) => (spec.at === "window" ? nextWindow : undefined);
  const due = waiting.filter((one) => isOperationRunning(one) || findAwaitedWindow(one) === undefined);
  const first = selectActiveOperation(
    due.filter((one) => findHold(context, one) === undefined),
    context,
  );
  const turn = describeOperationWait(first?.metadata.name ?? "");
  const { metadata } = context.cluster;
  const others = waiting.filter((one) => one !== first);
  for (const operation of others) {
    if (isOperationRunning(operation)) {
      await reportPause(store, operation, turn);
      continue;
    }
    const waitsFor = findAwaitedWindow(operation) ?? findHold(context, operation) ?? turn;
    await queueOperation(store, await setRecordOwner(store, operation, metadata), waitsFor);
  }
  if (!first) return observeHeldOperations(due);
  const active = await setRecordOwner(store, first, metadata);
  const decision = await advanceOperation({ context, store, dependencies }, active);
  const { finalOutcome, awaitsRollout, storedOperation = active } = decision ?? {};
  const { instances } = context.observed;
  const isNamed = ({ name: instance }: ObservedInstance) =>
    decision?.instancesToRestart?.includes(instance) === true;
  const reason = `requested by MySQLOperation ${active.metadata.name}`;
  const request = { reason, force: active.spec.force };
  return {
    operation: {
      rebuilding: due
        .filter((one) => one !== first || !finalOutcome)
        .flatMap((one) => listUnfinishedRebuildTargets(one === first ? storedOperation : one)),
      name: active.metadata.name,
      state: classifyOperation(context, decision, others),
      ...(decision && selectDisruptions(decision)),
      awaitsRollout,
      ...(finalOutcome && { finishOperation: () => finishOperation(store, storedOperation, finalOutcome) }),
    },
    instances: instances.map((one) =>
      isNamed(one) && one.target ? { ...one, target: { ...one.target, restart: request } } : one,
    ),
  };
}

const isStart = ({ spec }: DefaultedOperation): boolean => spec.type === "start" || spec.type === "unfence";

/** Returns what keeps an operation from starting, other than its place in the queue. */
function findHold(context: ReconcileContext, operation: DefaultedOperation): string | undefined {
  if (isOperationRunning(operation)) return undefined;
  const [volumeWait] = listUnfinishedRebuildTargets(operation).flatMap(
    (name) => findWait(context, "volumeRemoval", name) ?? [],
  );
  const warning =
    context.observed.inPlaceRestore?.conclusion === "accept"
      ? ""
      : ". A data swap or revert makes that instance the primary, and this rebuild then fails";
  return (
    findWait(context, isStart(operation) ? "start" : "nextOperation") ??
    (volumeWait && `${volumeWait}${warning}`)
  );
}

function observeHeldOperations(held: readonly DefaultedOperation[]): Partial<ObservedClusterState> {
  const [first] = held;
  const rebuilding = held.flatMap(listUnfinishedRebuildTargets);
  return first ? { operation: { name: first.metadata.name, state: "held", rebuilding } } : {};
}

/** An operation is idle in the reconcile that ends it, so that a waiting restore goes before the next operation. */
function classifyOperation(
  context: ReconcileContext,
  decision: RecordedDecision | undefined,
  others: readonly DefaultedOperation[],
): ObservedClusterState["operation"]["state"] {
  // An overtaken operation resumes without consulting the table again.
  if (others.some((one) => isOperationRunning(one) && !isStart(one))) return "running";
  if (!decision || decision.finalOutcome || isStart(decision.storedOperation)) return "idle";
  const needsRollout = decision.awaitsRollout === true || decision.instancesToRestart !== undefined;
  return needsRollout && isRolloutHeldByRestore(context) ? "held" : "running";
}

/** Selects the disruptions that other reconcilers have to wait for. */
const selectDisruptions = ({
  isSwitchingOver,
  pendingDisruption,
}: OperationDecision): Pick<OperationDecision, "isSwitchingOver" | "pendingDisruption"> => ({
  ...(isSwitchingOver && { isSwitchingOver }),
  ...(pendingDisruption !== undefined && { pendingDisruption }),
});

/** A cancellation may undo steps, such as a version change, which must not happen during another operation. */
async function reportPause(
  store: OperationStore,
  operation: DefaultedOperation,
  turn: string,
): Promise<void> {
  const { spec, status = {} } = operation;
  const cancellation = spec.cancel
    ? ". The cancellation takes effect afterwards, because it may have to undo steps"
    : "";
  const waitsFor = `${turn}${cancellation}`;
  await writeRecordStatus(
    store,
    operation,
    updateOperationSteps(status, status.steps ?? [], { now: store.now, waitsFor }),
  );
}

async function queueOperation(
  store: OperationStore,
  operation: DefaultedOperation,
  waitsFor: string,
): Promise<void> {
  if (operation.spec.cancel === true) return finishOperation(store, operation, CANCELLED_BEFORE_START);
  if (hasOperationTimedOut(operation, store.now))
    return finishOperation(store, operation, buildTimeoutOutcome(operation, waitsFor));
  return markOperationQueued(store, operation, waitsFor);
}

interface OperationRun {
  readonly context: ReconcileContext;
  readonly store: OperationStore;
  readonly dependencies: OperationDependencies;
}

/** A decision, with the operation as it was stored afterwards. */
interface RecordedDecision extends OperationDecision {
  readonly storedOperation: DefaultedOperation;
}

/** Returns undefined if the operation needs nothing more in this reconciliation. */
async function advanceOperation(
  work: OperationRun,
  operation: DefaultedOperation,
): Promise<RecordedDecision | undefined> {
  const { context, store, dependencies } = work;
  const { type } = operation.spec;
  const procedure = dependencies.procedures[type];
  if (!procedure) {
    await finishOperation(
      store,
      operation,
      buildRefusedOutcome(`spec.type: is not supported in this release; got ${type}.`),
    );
    return undefined;
  }
  // Checked at every step, because trust may be withdrawn and a tenant can forge its operation's status.
  const denied = formatAdmissionDenial(checkCrossNamespaceOperation(operation, context.cluster));
  if (denied !== undefined) {
    await finishOperation(store, operation, buildRefusedOutcome(denied));
    return undefined;
  }
  const common = buildSituation(context, operation);
  const situation = { ...common, ...(await procedure.readFacts?.(context, common)) };
  const running = await ensureStarted(work, procedure, situation);
  return running && executeNextStep(work, procedure, { ...situation, operation: running });
}

/** Returns the running operation, or undefined if it has ended or has to wait. */
async function ensureStarted(
  { context: { cluster }, store, dependencies }: OperationRun,
  procedure: OperationProcedure,
  situation: OperationSituation,
): Promise<DefaultedOperation | undefined> {
  const { operation, now } = situation;
  if (operation.status?.phase === "Running") return operation;
  const { cancel } = operation.spec;
  const finish = (reason: OperationOutcome): Promise<undefined> =>
    finishOperation(store, operation, reason).then(() => undefined);
  if (cancel === true) return finish(CANCELLED_BEFORE_START);
  const refused = formatAdmissionDenial(dependencies.validate(operation, cluster));
  if (refused !== undefined) return finish(buildRefusedOutcome(refused));
  const startDecision = procedure.begin(situation);
  if (!("waitsFor" in startDecision))
    return writeRecordStatus(store, operation, buildStartedOperationStatus(operation, startDecision, now));
  if (hasOperationTimedOut(operation, now))
    return finish(buildTimeoutOutcome(operation, startDecision.waitsFor));
  await markOperationQueued(store, operation, startDecision.waitsFor);
  return undefined;
}

/** Records the decision, executes its effect and then records the result. */
async function executeNextStep(
  { context, store }: OperationRun,
  procedure: OperationProcedure,
  situation: OperationSituation,
): Promise<RecordedDecision> {
  const { operation } = situation;
  const decision = decide(procedure, situation);
  const { effect, before } = decision;
  const status = applyDecision(situation, decision);
  const onRecord = { ...status, observedGeneration: operation.metadata.generation };
  const stored = await writeRecordStatus(
    store,
    operation,
    before ? { ...onRecord, before: { ...status.before, ...before } } : onRecord,
  );
  const outcome =
    effect === undefined
      ? undefined
      : await procedure.applyEffect?.(context, { ...situation, operation: stored }, effect);
  if (!outcome) return { ...decision, storedOperation: stored };
  const after = applyDecision({ ...situation, operation: stored }, outcome);
  return { ...outcome, storedOperation: await writeRecordStatus(store, stored, after) };
}

function applyDecision(situation: OperationSituation, decision: OperationDecision): OperationStatus {
  const { operation, now } = situation;
  const status = updateOperationSteps(operation.status ?? {}, decision.steps, {
    now,
    waitsFor: decision.waitsFor,
  });
  return recordOperationProgress(status, situation, decision);
}

function decide(procedure: OperationProcedure, situation: OperationSituation): OperationDecision {
  const { operation, now, cluster } = situation;
  if (isStopRequested(cluster) && !procedure.runsWhileStopped) {
    const finalOutcome = buildFailedOutcome(`${cluster.metadata.name} was stopped during the operation.`);
    return { steps: operation.status?.steps ?? [], finalOutcome };
  }
  const decision =
    operation.spec.cancel === true ? procedure.cancel(situation) : procedure.decideNext(situation);
  // Progress that was made while the controller was down counts too.
  const updated = { ...operation, status: applyDecision(situation, decision) };
  if (decision.finalOutcome || !hasOperationTimedOut(updated, now)) return decision;
  const finalOutcome = buildTimeoutOutcome(updated, decision.waitsFor);
  return { steps: decision.steps, finalOutcome, ...procedure.onTimeout?.(situation, finalOutcome) };
}

function buildSituation(context: ReconcileContext, operation: DefaultedOperation): OperationSituation {
  const { cluster, members, observed, now } = context;
  const { instances = [] } = observed;
  const pendingDisruption = describePendingDisruption(context);
  return {
    operation,
    cluster,
    instances,
    members,
    now,
    findWait: (activity, instance) => findWait(context, activity, instance),
    ...(pendingDisruption !== undefined && { pendingDisruption }),
  };
}
