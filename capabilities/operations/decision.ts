/** Defines the interface that each operation type implements, with its inputs and outputs. */
import type { DefaultedCluster } from "../core/cluster/cluster";
import type { ReconcileContext } from "../core/reconciler/context";
import {
  computeOperationDeadline,
  type OperationOutcome,
  type DefaultedOperation,
  type OperationStatus,
  type OperationStepState,
} from "./status";
import type { ObservedInstance } from "../core/cluster/instance";
import type { ClusterMembers } from "../core/cluster/members/members";
import { SITE_PHASE } from "../../api/wire/site";
import type { WaitLookup } from "../core/status/findWait";

export interface OperationSituation {
  readonly operation: DefaultedOperation;
  readonly cluster: DefaultedCluster;
  readonly instances: readonly ObservedInstance[];
  readonly members: ClusterMembers;
  readonly findWait: WaitLookup;
  /** The last disruptive action, if its effect has not been observed yet. */
  readonly pendingDisruption?: string;
  readonly now: Date;
}

export interface OperationDecision<Effect = unknown> {
  readonly steps: readonly OperationStepState[];
  /** What the operation is waiting for. Absent while it is making progress. */
  readonly waitsFor?: string;
  /** Additions to `status.before`, which are stored before the effect is executed. */
  readonly before?: Readonly<Record<string, string>>;
  /** Counters that rise while the operation's own work advances (progress.ts). */
  readonly workDone?: Readonly<Record<string, number>>;
  /** The side effect to execute. Each operation type defines its own effects. */
  readonly effect?: Effect;
  /** Ends the operation after the effect has been executed. */
  readonly finalOutcome?: OperationOutcome;
  readonly instancesToRestart?: readonly string[];
  /** The operation needs a rolling restart. Its own `at` decides when, so no maintenance window applies. */
  readonly awaitsRollout?: boolean;
  /** A switchover is in progress, so no instance may be restarted. */
  readonly isSwitchingOver?: boolean;
  /** An instance is shutting down but still looks ready, so no other instance may be disrupted. */
  readonly pendingDisruption?: string;
}

/**
 * Implements one operation type; procedures.ts lists them all. Status updates, timeouts and queueing are
 * shared by all types (reconcile.ts, suspendedOperations.ts).
 *
 * `Facts` is the additional state that the type reads, and `Effect` describes its side effects. All methods
 * except `readFacts` and `applyEffect` are pure.
 */
export interface OperationProcedure<Facts extends object = object, Effect = unknown> {
  /** The operation also runs on a stopped cluster. Other operations fail when their cluster is stopped. */
  readonly runsWhileStopped?: true;
  /** Reads the type-specific state. Called in every reconciliation. */
  readFacts?(context: ReconcileContext, situation: OperationSituation): Promise<Facts>;
  /** Returns the steps and the initial state to record, or what the operation needs before it can start. */
  begin(situation: OperationSituation & Facts): OperationStartDecision;
  /** Decides the next step. Called in every reconciliation. */
  decideNext(situation: OperationSituation & Facts): OperationDecision<Effect>;
  /** Replaces `decideNext` once the operation is cancelled. Finishes any partly completed step first. */
  cancel(situation: OperationSituation & Facts): OperationDecision<Effect>;
  /**
   * Whether the stored status shows no partly completed step. Used to end an operation while its cluster is
   * not being reconciled.
   */
  canEndImmediately(status: OperationStatus): boolean;
  /** Cleans up after a timeout. `outcome` applies unless the result replaces it. */
  onTimeout?(
    situation: OperationSituation & Facts,
    outcome: OperationOutcome,
  ): Partial<OperationDecision<Effect>>;
  /**
   * Executes an effect. Effects must be idempotent, because a restarted controller cannot know whether they
   * ran. Returns a decision that replaces the previous one, or undefined to keep it.
   */
  applyEffect?(
    context: ReconcileContext,
    situation: OperationSituation & Facts,
    effect: Effect,
  ): Promise<OperationDecision<Effect> | undefined>;
}

/** Forwards every call that has a situation to the procedure that `select` chooses for it. */
export const delegateToProcedure = (
  select: (situation: OperationSituation) => OperationProcedure,
): Omit<OperationProcedure, "canEndImmediately"> => ({
  readFacts: async (context, situation) => (await select(situation).readFacts?.(context, situation)) ?? {},
  begin: (situation) => select(situation).begin(situation),
  decideNext: (situation) => select(situation).decideNext(situation),
  cancel: (situation) => select(situation).cancel(situation),
  onTimeout: (situation, outcome) => select(situation).onTimeout?.(situation, outcome) ?? {},
  applyEffect: async (context, situation, effect) =>
    select(situation).applyEffect?.(context, situation, effect),
});

export type ProceduresByOperationType = Readonly<Partial<Record<string, OperationProcedure>>>;

export type OperationStartDecision =
  | { readonly waitsFor: string }
  | { readonly steps: readonly OperationStepState[]; readonly before: Readonly<Record<string, string>> };

export const buildFailedOutcome = (
  result: string,
  reason: OperationOutcome["reason"] = "Error",
): OperationOutcome => ({ phase: "Failed", reason, result });
export const buildRefusedOutcome = (result: string): OperationOutcome =>
  buildFailedOutcome(result, "Refused");
export const buildSucceededOutcome = (result: string): OperationOutcome => ({ phase: "Succeeded", result });
export const buildCancelledOutcome = (result: string): OperationOutcome => ({
  phase: "Cancelled",
  reason: "Cancelled",
  result,
});

export const CANCELLED_BEFORE_START = buildCancelledOutcome("Cancelled before the operation started.");

export function buildTimeoutOutcome(
  operation: DefaultedOperation,
  waitsFor: string | undefined,
): OperationOutcome {
  const cause = waitsFor === undefined ? "" : ` while waiting for ${waitsFor}`;
  const note = operation.status?.phase === "Running" ? "" : " The operation never started.";
  return buildFailedOutcome(
    `Timed out after ${computeOperationDeadline(operation).timeoutText}${cause}.${note}`,
    "TimedOut",
  );
}

/** The key in `status.before` under which a rotation records its request time. */
export const REQUESTED_AT_KEY = "asked";

/** Returns a value from `status.before`, which records the state before the operation. */
export function getPreOperationValue({ operation }: OperationSituation, key: string): string | undefined {
  return operation.status?.before?.[key];
}

export function findRecordedStep({ operation }: OperationSituation, name: string) {
  return operation.status?.steps?.find((step) => step.name === name);
}

export const isEveryStepPending = ({ steps = [] }: OperationStatus): boolean =>
  steps.every(({ phase }) => phase === "Pending");

export const markStepSucceeded = (name: string, steps: readonly OperationStepState[]): OperationStepState[] =>
  steps.map((step) => (step.name === name ? { ...step, phase: "Succeeded" } : step));

/** Returns the source that a promotion recorded when it started, or else the current one. */
export const getSourceClusterName = (situation: OperationSituation): string =>
  getPreOperationValue(situation, "source") ?? situation.cluster.status?.replicaOf?.source ?? "";

/** For a cluster that replicates from another, or used to: whether it has become the writer. */
export const acceptsWrites = ({ members }: OperationSituation): boolean =>
  members.leader?.site?.phase === SITE_PHASE.writer;

export const listDataInstances = ({ members }: OperationSituation): readonly ObservedInstance[] =>
  members.all.filter(({ kind }) => kind !== "witness");

/** Returns a `waitsFor` phrase for an instance that is not ready, or undefined if it is ready. */
export function describeReadinessWait(
  instance: ObservedInstance,
  { members }: Pick<OperationSituation, "members">,
): string | undefined {
  const reason = members.findHealthProblem(instance);
  return reason && `${instance.name} to become ready (${reason})`;
}

export const findReadinessWait = (
  instances: readonly ObservedInstance[],
  situation: OperationSituation,
): string | undefined =>
  instances.map((one) => describeReadinessWait(one, situation)).find((reason) => reason !== undefined);
