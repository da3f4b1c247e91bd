/**
 * The switchover operation asks the primary once to transfer leadership. It succeeds when a newly elected
 * primary is seen to accept writes.
 */
import { isReadOnlyPrimary } from "../../api/wire/site";
import { getErrorMessage } from "../../utils/errorMessage";
import type { MemberStatus } from "../../api/wire/memberStatus";
import type { ObservedInstance } from "../core/cluster/instance";
import {
  describeChangeOfPrimary,
  formatTermPhrase,
  wasElectedAfterTerm,
  getCurrentTermElectionMs,
  buildLeadershipRecord,
} from "../core/cluster/members/leadership";
import type { ReconcileContext } from "../core/reconciler/context";
import {
  buildRefusedOutcome,
  isEveryStepPending,
  getPreOperationValue,
  buildCancelledOutcome,
  buildFailedOutcome,
  findRecordedStep,
  buildSucceededOutcome,
  type OperationProcedure,
  type OperationDecision,
  type OperationSituation,
} from "./decision";
import type { StepPhase, OperationStepState } from "./status";
import { findAgentEndpoint } from "../core/lookups/agentEndpoint";

const TRANSFER_STEP = "hand over";
const OPEN_STEP = "open";
/** A leader that accepts the request transfers leadership in about a second, or steps down after five. */
const TRANSFER_TIMEOUT_MS = 30_000;

interface Transfer {
  readonly action: "transfer";
  readonly from: ObservedInstance;
  readonly to?: string;
}
type Decision = OperationDecision<Transfer>;

export const switchoverProcedure: OperationProcedure<object, Transfer> = {
  begin({ members: { leader } }) {
    if (!leader) return { waitsFor: "a primary" };
    const steps: OperationStepState[] = [
      { name: TRANSFER_STEP, phase: "Pending" },
      { name: OPEN_STEP, phase: "Pending" },
    ];
    return { steps, before: buildLeadershipRecord(leader) };
  },
  decideNext(situation) {
    const decision = decide(situation);
    return decision.finalOutcome || !isTransferInProgress(situation)
      ? decision
      : { ...decision, isSwitchingOver: true };
  },
  canEndImmediately: isEveryStepPending,
  cancel(situation) {
    if (findRecordedStep(situation, TRANSFER_STEP)?.phase !== "Pending")
      return switchoverProcedure.decideNext(situation);
    const finalOutcome = buildCancelledOutcome("Cancelled before the switchover started.");
    return { steps: situation.operation.status?.steps ?? [], finalOutcome };
  },
  async applyEffect(context, situation, effect) {
    return handleTransferResult(situation, await requestTransfer(context, situation, effect));
  },
};

function decide(situation: OperationSituation): Decision {
  const { writer } = situation.members;
  if (writer && wasElectedAfterTerm(writer, getPreOperationValue(situation, "term")))
    return evaluateNewPrimary(situation, writer);
  const wasAccepted = findRecordedStep(situation, TRANSFER_STEP)?.phase === "Succeeded";
  if (!writer)
    return { steps: buildSteps(wasAccepted ? "Succeeded" : "Running", "Running"), waitsFor: "a new primary" };
  return wasAccepted ? awaitNewPrimary(situation, writer) : planTransfer(situation, writer);
}

/** Returns the work that the primary said it would interrupt when it accepted the request. */
function getInterruptedWork(situation: OperationSituation): string | undefined {
  const { phase, message } = findRecordedStep(situation, TRANSFER_STEP) ?? {};
  return phase === "Succeeded" ? message : undefined;
}

function measureMsSinceRequest(situation: OperationSituation): number {
  const { startTime } = findRecordedStep(situation, TRANSFER_STEP) ?? {};
  return startTime === undefined ? 0 : situation.now.getTime() - Date.parse(startTime);
}

/** Once the request is sent, the primary may be stepping down regardless of its last reported status. */
function isTransferInProgress(situation: OperationSituation): boolean {
  const wasRequested = findRecordedStep(situation, TRANSFER_STEP)?.phase !== "Pending";
  return wasRequested && measureMsSinceRequest(situation) < TRANSFER_TIMEOUT_MS;
}

function awaitNewPrimary(situation: OperationSituation, primary: MemberStatus): Decision {
  const waiting = {
    steps: buildSteps("Succeeded", "Running", getInterruptedWork(situation)),
    waitsFor: "a new primary",
  };
  if (measureMsSinceRequest(situation) < TRANSFER_TIMEOUT_MS) return waiting;
  const result = `${primary.name} accepted the switchover but is still the primary ${formatTermPhrase(primary)} (${primary.phase}).`;
  return { ...waiting, finalOutcome: buildFailedOutcome(result) };
}

function planTransfer(situation: OperationSituation, primary: MemberStatus): Decision {
  const leader = situation.instances.find(({ name }) => name === primary.name);
  if (!leader)
    return { steps: buildSteps("Running", "Pending"), waitsFor: `the pod of ${primary.name} to be found` };
  const { pendingDisruption } = situation;
  if (pendingDisruption !== undefined && findRecordedStep(situation, TRANSFER_STEP)?.phase === "Pending")
    return { steps: buildSteps("Pending", "Pending"), waitsFor: pendingDisruption };
  const { to } = situation.operation.spec.switchover ?? {};
  return {
    steps: buildSteps("Running", "Pending", findRecordedStep(situation, TRANSFER_STEP)?.message),
    effect: { action: "transfer", from: leader, ...(to !== undefined && { to }) },
  };
}

function buildSteps(transfer: StepPhase, open: StepPhase, message?: string): readonly OperationStepState[] {
  return [
    { name: TRANSFER_STEP, phase: transfer, ...(message !== undefined && { message }) },
    { name: OPEN_STEP, phase: open },
  ];
}

/** The new primary may differ from the requested target, for example if the target crashed. */
function evaluateNewPrimary(situation: OperationSituation, primary: MemberStatus): Decision {
  const from = getPreOperationValue(situation, "primary") ?? "";
  const { to } = situation.operation.spec.switchover ?? {};
  const isExpected = to === undefined ? primary.name !== from : primary.name === to;
  if (isExpected) {
    const summary = `${describeChangeOfPrimary(primary)} from ${from} to ${primary.name} ${formatTermPhrase(primary)}`;
    return {
      steps: buildSteps("Succeeded", "Succeeded", getInterruptedWork(situation)),
      finalOutcome: buildSucceededOutcome(`${summary}${describeElectionTime(primary)}.`),
    };
  }
  const winner = primary.name === from ? `${from} was re-elected` : `${primary.name} was elected`;
  const instead = to === undefined ? "" : ` instead of ${to}`;
  const before = `The switchover that started in term ${getPreOperationValue(situation, "term") ?? 0} failed`;
  return {
    steps: buildSteps("Succeeded", "Failed", getInterruptedWork(situation)),
    finalOutcome: buildFailedOutcome(`${before}: ${winner} ${formatTermPhrase(primary)}${instead}.`),
  };
}

/** Uses the duration that the new primary measured. */
function describeElectionTime(primary: MemberStatus): string {
  const ms = getCurrentTermElectionMs(primary);
  return ms === undefined || isReadOnlyPrimary(primary)
    ? ""
    : `. Writes resumed ${(ms / 1_000).toFixed(2)} s after the election began`;
}

type TransferResult =
  | { readonly accepted: true; readonly interruptedWork?: string }
  | {
      readonly accepted: false;
      readonly reason: string;
      readonly hasResponded: boolean;
      /** The primary postponed the switchover and has not changed anything yet. */
      readonly isPostponed?: true;
    };

async function requestTransfer(
  context: ReconcileContext,
  { operation }: OperationSituation,
  { from, to }: Transfer,
): Promise<TransferResult> {
  const agent = findAgentEndpoint(context, from.name);
  if (!agent) return { accepted: false, hasResponded: false, reason: `${from.name} has no IP address` };
  const reason = `MySQLOperation ${operation.metadata.name}`;
  const request = { reason, spare: true, ...(to !== undefined && { to }) };
  try {
    const response = await context.agents.transfer(...agent, request);
    if (response.accepted) return { accepted: true, interruptedWork: response.loses };
    return { accepted: false, hasResponded: true, reason: response.reason, isPostponed: response.waits };
  } catch (error) {
    return { accepted: false, hasResponded: false, reason: getErrorMessage(error) };
  }
}

function handleTransferResult(situation: OperationSituation, response: TransferResult): Decision {
  if (response.accepted) {
    const message =
      response.interruptedWork === undefined ? undefined : `Interrupted: ${response.interruptedWork}`;
    return { steps: buildSteps("Succeeded", "Running", message), waitsFor: "a new primary" };
  }
  if (response.isPostponed)
    return {
      steps: buildSteps("Pending", "Pending"),
      waitsFor: `a safe point to switch over: ${response.reason}`,
    };
  // If an earlier request got no response, a rejection may only mean that the transfer is already in
  // progress.
  const hadNoResponse = findRecordedStep(situation, TRANSFER_STEP)?.message !== undefined;
  if (response.hasResponded && (!hadNoResponse || measureMsSinceRequest(situation) > TRANSFER_TIMEOUT_MS))
    return {
      steps: buildSteps("Failed", "Skipped", response.reason),
      finalOutcome: buildRefusedOutcome(`${response.reason}.`),
    };
  return {
    steps: buildSteps("Running", "Pending", response.reason),
    waitsFor: `the primary to confirm the switchover: ${response.reason}`,
  };
}
