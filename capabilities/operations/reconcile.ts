/**
 * Runs a cluster's operations one at a time, as part of the cluster's reconciliation, so that no other part
 * of the controller disrupts its pods or writes its spec concurrently. A restarted controller resumes from
 * the operation's status.
 */
import { formatDenial } from "../../api/kinds/problem";
import { operationDenials } from "../../api/mysql/guests";
import { closedWindow } from "../cluster/closedWindow";
import { isStopped } from "../cluster/cluster";
import type { ObservedInstance } from "../cluster/instance";
import { openStoreIn, ownRecord, writeRecord } from "../records/store";
import type { Context } from "../run/context";
import type { Observed } from "../run/observed";
import { pendingEffect } from "../run/pendingEffects";
import { scaling } from "../run/status/scaling";
import {
  buildTimeoutOutcome,
  CANCELLED_BEFORE_START,
  failed,
  type Decision,
  type Procedure,
  type Situation,
} from "./decision";
import { begun, isTimedOut, withSteps, type End, type Operation } from "./record";
import { close, keepQueued, openOperations, type Operations, type OperationStore } from "./store";

/** Advances the first unfinished operation, and marks the others as queued. */
export async function reconcileOperations(context: Context, known: Operations): Promise<Partial<Observed>> {
  if (!context.observed.instances) return {}; // The instances could not be observed.
  const store = openStoreIn(context, known.open);
  if (!store) return {};
  const waiting = await openOperations(store);
  const closed = closedWindow(context.cluster, context.now);
  // An operation that is waiting for a maintenance window does not block the others.
  const windowOf = ({ spec }: Operation) => (spec.at === "window" ? closed : undefined);
  const first =
    waiting.find(({ status }) => status?.phase === "Running") ??
    waiting.find((one) => windowOf(one) === undefined);
  const { metadata } = context.cluster;
  for (const operation of waiting) {
    if (operation === first) continue;
    const why = windowOf(operation) ?? `MySQLOperation ${first?.metadata.name} to finish`;
    await queue(store, await ownRecord(store, operation, metadata), why);
  }
  if (!first) return {};
  const active = await ownRecord(store, first, metadata);
  const decision = await carryOn({ context, store, known }, active);
  const { end, onRecord = active } = decision ?? {};
  const { instances = [] } = context.observed;
  const isNamed = ({ name: instance }: ObservedInstance) => decision?.restart?.includes(instance) === true;
  const why = `requested by MySQLOperation ${active.metadata.name}`;
  const request = { why, force: active.spec.force };
  return {
    ...agentRenewal(decision),
    operation: {
      name: active.metadata.name,
      ...(decision && underway(decision)),
      ...(end && { end: () => close(store, onRecord, end) }),
    },
    instances: instances.map((one) =>
      isNamed(one) && one.target ? { ...one, target: { ...one.target, restart: request } } : one,
    ),
  };
}

const agentRenewal = (decision: Decision | undefined): Partial<Observed> =>
  decision?.needsCurrentAgents ? { needsCurrentAgents: true } : {};

/** Selects the disruptions that other reconcilers have to wait for. */
const underway = ({ handsOver, settling }: Decision): Pick<Decision, "handsOver" | "settling"> => ({
  ...(handsOver && { handsOver }),
  ...(settling !== undefined && { settling }),
});

async function queue(store: OperationStore, operation: Operation, why: string): Promise<void> {
  if (operation.spec.cancel === true) return close(store, operation, CANCELLED_BEFORE_START);
  if (isTimedOut(operation, store.now)) return close(store, operation, buildTimeoutOutcome(operation, why));
  return keepQueued(store, operation, why);
}

interface Work {
  readonly context: Context;
  readonly store: OperationStore;
  readonly known: Operations;
}

/** A decision, with the operation as it was stored afterwards. */
interface Outcome extends Decision {
  readonly onRecord: Operation;
}

/** Returns undefined if the operation needs nothing more in this reconciliation. */
async function carryOn(work: Work, operation: Operation): Promise<Outcome | undefined> {
  const { context, store, known } = work;
  const { type } = operation.spec;
  const procedure = known.procedures[type];
  if (!procedure) {
    await close(
      store,
      operation,
      failed(`spec.type: is not supported in this release; got ${type}.`, "Refused"),
    );
    return undefined;
  }
  // Checked at every step, because trust may be withdrawn and a tenant can forge its operation's status.
  const denied = formatDenial(operationDenials(operation, context.cluster));
  if (denied !== undefined) {
    await close(store, operation, failed(denied, "Refused"));
    return undefined;
  }
  const common = situationOf(context, operation);
  const situation = { ...common, ...(await procedure.read?.(context, common)) };
  const running = await ensureBegun(work, procedure, situation);
  return running && nextStep(work, procedure, { ...situation, operation: running });
}

/** Returns the running operation, or undefined if it has ended or has to wait. */
async function ensureBegun(
  { context: { cluster, observed }, store, known }: Work,
  procedure: Procedure,
  situation: Situation,
): Promise<Operation | undefined> {
  const { operation, now } = situation;
  if (operation.status?.phase === "Running") return operation;
  const { cancel } = operation.spec;
  const end = (reason: End): Promise<undefined> => close(store, operation, reason).then(() => undefined);
  if (cancel === true) return end(CANCELLED_BEFORE_START);
  const refused = formatDenial(known.rules(operation, cluster));
  if (refused !== undefined) return end(failed(refused, "Refused"));
  const { exchange } = observed;
  // Pods must not be disrupted while an in-place restore swaps the data.
  const beginning = exchange?.closed
    ? { waitsFor: `MySQLRestore ${exchange.name} to swap in the restored data` }
    : procedure.begin(situation);
  if (!("waitsFor" in beginning)) return writeRecord(store, operation, begun(operation, beginning, now));
  if (isTimedOut(operation, now)) return end(buildTimeoutOutcome(operation, beginning.waitsFor));
  await keepQueued(store, operation, beginning.waitsFor);
  return undefined;
}

/** Records the decision, executes its effect and then records the result. */
async function nextStep(
  { context, store }: Work,
  procedure: Procedure,
  situation: Situation,
): Promise<Outcome> {
  const { operation, now } = situation;
  const decision = decide(procedure, situation);
  const { steps, effect, before } = decision;
  const status = withSteps(operation.status ?? {}, steps, { now, ...waitOf(decision) });
  const onRecord = { ...status, observedGeneration: operation.metadata.generation };
  const noted = await writeRecord(
    store,
    operation,
    before ? { ...onRecord, before: { ...status.before, ...before } } : onRecord,
  );
  const outcome =
    effect === undefined
      ? undefined
      : await procedure.act?.(context, { ...situation, operation: noted }, effect);
  if (!outcome) return { ...decision, onRecord: noted };
  const after = withSteps(noted.status ?? {}, outcome.steps, { now, ...waitOf(outcome) });
  return { ...outcome, onRecord: await writeRecord(store, noted, after) };
}

const waitOf = ({ waitsFor }: Decision): { readonly waitsFor?: string } =>
  waitsFor === undefined ? {} : { waitsFor };

function decide(how: Procedure, situation: Situation): Decision {
  const { operation, now, cluster } = situation;
  if (isStopped(cluster) && !how.alsoWhileStopped) {
    const end = failed(`${cluster.metadata.name} was stopped during the operation.`);
    return { steps: operation.status?.steps ?? [], end };
  }
  const decision = operation.spec.cancel === true ? how.cancel(situation) : how.next(situation);
  if (decision.end || !isTimedOut(operation, now)) return decision;
  const end = buildTimeoutOutcome(operation, decision.waitsFor);
  return { steps: decision.steps, end, ...how.giveUp?.(situation, end) };
}

function situationOf(context: Context, operation: Operation): Situation {
  const { cluster, members, observed, now } = context;
  const { instances = [] } = observed;
  const busy = scaling(context);
  const unseen = pendingEffect(context);
  return {
    operation,
    cluster,
    instances,
    members,
    now,
    ...(busy !== undefined && { busy }),
    ...(unseen !== undefined && { settling: unseen }),
  };
}
