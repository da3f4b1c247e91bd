/**
 * Extends the rebuild operation for automatic replacements (ADR 0088). The old voter is removed and excluded
 * before anything is deleted, so its pod can be force-deleted even if its node is only cut off. The label
 * authorises nothing: every check is repeated until the volume is deleted.
 */
import { getReplacedInstanceName, type MySQLOperation } from "../../../api/kinds/mysqloperation";
import { getInstanceName } from "../../../api/kinds/names";
import { isCorrupt, type ObservedInstance } from "../../core/cluster/instance";
import { describeMembershipWait } from "../../core/cluster/members/votes";
import {
  buildCancelledOutcome,
  buildFailedOutcome,
  buildSucceededOutcome,
  getPreOperationValue,
  type OperationDecision,
  type OperationProcedure,
  type OperationSituation,
} from "../decision";
import { determineStage, getMemberKey, rebuildProcedure } from "../rebuild";
import type { RebuildFacts, RebuildEffect } from "../rebuildVolumes";
import type { StepPhase, OperationStepState } from "../status";
import { findMemberBlocker, findMissingCopies } from "./eligibility";
import { checkPlacement, type PlacementVerdict } from "./placement";

/** A waiting operation blocks all others, including the one that recovers from quorum loss. */
const MAX_WAIT_MS = 120_000;
const REMOVAL_STEP_PREFIX = "remove ";
/** The key in `status.before` for the ID of the new member. */
const SUCCESSOR_KEY = "successor";

interface ReplacementFacts extends RebuildFacts {
  /** Set until the volume is deleted, unless the member has recovered. */
  readonly verdict?: PlacementVerdict;
}
type ReplacementSituation = OperationSituation & ReplacementFacts;
type Decision = OperationDecision<RebuildEffect>;

/**
 * The instance stays out of the agents' intent until its new member responds. Otherwise the old member could
 * become a voter again when its node returns, just before the kubelet stops it.
 */
export const isRemovingOldMember = ({ status: { steps = [], before = {} } = {} }: MySQLOperation): boolean =>
  steps.some(({ name, phase }) => name.startsWith(REMOVAL_STEP_PREFIX) && phase !== "Pending") &&
  before[SUCCESSOR_KEY] === undefined;

const findReplacedInstance = ({ operation, members }: OperationSituation): ObservedInstance | undefined =>
  members.all.find(({ name }) => name === getReplacedInstanceName(operation));

export const rebuildOrReplaceProcedure: OperationProcedure<ReplacementFacts, RebuildEffect> = {
  ...rebuildProcedure,
  async readFacts(context, situation) {
    const facts = await rebuildProcedure.readFacts(context, situation);
    const instance = findReplacedInstance(situation);
    if (!instance || determineStage({ ...situation, ...facts }, instance.name).kind !== "waiting")
      return facts;
    if (instance.member && !isCorrupt(instance)) return facts;
    const verdict = findMemberBlocker(context, instance) ?? (await checkPlacement(context, instance));
    return { ...facts, verdict };
  },
  decideNext(situation) {
    const instance = findReplacedInstance(situation);
    return instance ? decideReplacement(situation, instance) : rebuildProcedure.decideNext(situation);
  },
  cancel(situation) {
    const instance = findReplacedInstance(situation);
    return instance && determineStage(situation, instance.name).kind !== "waiting"
      ? decideReplacement(situation, instance)
      : rebuildProcedure.cancel(situation);
  },
};

function decideReplacement(situation: ReplacementSituation, instance: ObservedInstance): Decision {
  const { name } = instance;
  const { cluster, members, now } = situation;
  // The removal of the old voter looks like scaling. `findMemberBlocker` checks for other changes.
  const rebuild = rebuildProcedure.decideNext({ ...situation, findWait: () => undefined });
  const stage = determineStage(situation, name).kind;
  if (stage === "waiting") return prepareDeletion(situation, instance, rebuild);
  const steps = withRemovalStep(instance, "Succeeded", rebuild.steps);
  if (stage === "done")
    return { steps, finalOutcome: buildSucceededOutcome(`Replaced ${name} with a new member.`) };
  if (!members.leader && hasWaitedTooLong(cluster.status?.unavailableSince, now))
    return {
      steps,
      finalOutcome: buildFailedOutcome(
        `The cluster has no primary, so the replacement of ${name} was left unfinished to let other operations run.`,
      ),
    };
  if (stage === "cloning") {
    const { memberId } = instance.member ?? {};
    const isNew = memberId !== undefined && memberId !== getPreOperationValue(situation, getMemberKey(name));
    return { ...rebuild, steps, ...(isNew && { before: { [SUCCESSOR_KEY]: memberId } }) };
  }
  // The data exists for as long as the pod does.
  const blocker = findMissingCopies(situation, instance);
  if (blocker) return { steps, waitsFor: quoteBlocker(blocker.message) };
  const force = instance.member === undefined && instance.pod?.isStuckTerminating === true;
  return {
    ...rebuild,
    steps,
    effect: isWipe(rebuild.effect) ? { ...rebuild.effect, force } : undefined,
  };
}

/** Until the volume is deleted, cancelling undoes everything, because the leader adds the member again. */
function prepareDeletion(
  situation: ReplacementSituation,
  instance: ObservedInstance,
  rebuild: Decision,
): Decision {
  const { name, kind, member, isBeingRemoved } = instance;
  const { verdict, members, operation, now } = situation;
  const isRemoved =
    kind === "learner" || (isBeingRemoved === true && !members.hasVote(name) && !members.pendingChange);
  const pending = rebuild.steps.map(({ name: step }) => ({ name: step, phase: "Pending" as const }));
  // A pending removal leaves the instance in the intent, so it keeps or regains its vote.
  const isAllowed = verdict !== undefined && !("reason" in verdict);
  const phase = isAllowed ? (isRemoved ? "Succeeded" : "Running") : "Pending";
  const steps = withRemovalStep(instance, phase, pending);
  const cancel = (cause: string): Decision => ({
    steps,
    finalOutcome: buildCancelledOutcome(`${name} was not replaced, and keeps its volume. ${cause}`),
  });
  const wait = (waitsFor: string): Decision =>
    hasWaitedTooLong(operation.status?.startTime, now)
      ? cancel(`The operation gave up waiting for ${waitsFor}.`)
      : { steps, waitsFor, before: recordOldMember(situation, name) };
  if (!verdict) return cancel("It is responding and reports no corruption.");
  if ("reason" in verdict) return wait(quoteBlocker(verdict.message));
  if (!isRemoved) {
    const detail = describeMembershipWait(members.leader);
    return wait(`the primary to remove ${name} from the voters${detail === undefined ? "" : ` (${detail})`}`);
  }
  if (!isWipe(rebuild.effect))
    return rebuild.finalOutcome
      ? { steps, finalOutcome: rebuild.finalOutcome }
      : wait(rebuild.waitsFor ?? name);
  return {
    steps: withRemovalStep(instance, "Succeeded", rebuild.steps),
    before: rebuild.before,
    effect: { ...rebuild.effect, force: member === undefined, extraClaims: verdict.extraClaims },
  };
}

/** After its removal, nothing reports the ID of an unresponsive member. */
function recordOldMember({ members }: OperationSituation, name: string): Decision["before"] {
  const id = members.leader?.configuration?.voters.find((voter) => getInstanceName(voter) === name);
  return id === undefined ? undefined : { [getMemberKey(name)]: id };
}

const withRemovalStep = (
  { name, kind }: ObservedInstance,
  phase: StepPhase,
  steps: readonly OperationStepState[],
): readonly OperationStepState[] =>
  kind === "learner" ? steps : [{ name: `${REMOVAL_STEP_PREFIX}${name}`, phase }, ...steps];

/** A replacement never clones in place. */
const isWipe = (effect: RebuildEffect | undefined) => effect?.action === "wipe";

const quoteBlocker = (message: string): string => `the replacement to become possible (${message})`;

const hasWaitedTooLong = (since: string | undefined, now: Date): boolean =>
  now.getTime() - Date.parse(since ?? "") >= MAX_WAIT_MS;
