/**
 * The switchover operation asks the primary once to transfer leadership. It succeeds when a newly elected
 * primary is seen to accept writes.
 */
import { errorText } from "../../api/kinds/errorText";
import type { MemberStatus } from "../../api/wire/memberStatus";
import { addressOf } from "../../agentClient/agents";
import type { ObservedInstance } from "../cluster/instance";
import { inTerm, isElectedAfter, openedInMs, recordOf } from "../cluster/members/leadership";
import type { Context } from "../run/context";
import {
  beforeOf,
  cancelled,
  failed,
  recorded,
  succeeded,
  type Procedure,
  type Decision,
  type Situation,
} from "./decision";
import type { StepNow } from "./record";

const HAND_OVER = "hand over";
const OPEN = "open";
/** A leader that accepts the request transfers leadership in about a second, or steps down after five. */
const HANDING_OVER_MAX_MS = 30_000;

interface Transfer {
  readonly do: "transfer";
  readonly from: ObservedInstance;
  readonly to?: string;
}

export const switchover: Procedure<object, Transfer> = {
  begin({ members: { leader } }) {
    if (!leader) return { waitsFor: "a primary" };
    const steps: StepNow[] = [
      { name: HAND_OVER, phase: "Pending" },
      { name: OPEN, phase: "Pending" },
    ];
    return { steps, before: recordOf(leader) };
  },
  next(situation) {
    const decision = decide(situation);
    return decision.end || !isOnItsWay(situation) ? decision : { ...decision, handsOver: true };
  },
  isWhole: ({ steps: known = [] }) => known.every(({ phase }) => phase === "Pending"),
  cancel(situation) {
    if (recorded(situation, HAND_OVER)?.phase !== "Pending") return switchover.next(situation);
    const end = cancelled("Cancelled before the switchover started.");
    return { steps: situation.operation.status?.steps ?? [], end };
  },
  async act(context, situation, effect) {
    return transferred(situation, await transfer(context, situation, effect));
  },
};

function decide(situation: Situation): Decision<Transfer> {
  const { writer } = situation.members;
  if (writer && isElectedAfter(writer, beforeOf(situation, "term"))) return outcome(situation, writer);
  const isAgreed = recorded(situation, HAND_OVER)?.phase === "Succeeded";
  if (!writer)
    return { steps: steps(isAgreed ? "Succeeded" : "Running", "Running"), waitsFor: "a new primary" };
  return isAgreed ? awaitOther(situation, writer) : ask(situation, writer);
}

/** Returns the work that the primary said it would interrupt when it accepted the request. */
function lost(situation: Situation): string | undefined {
  const { phase, message } = recorded(situation, HAND_OVER) ?? {};
  return phase === "Succeeded" ? message : undefined;
}

function askedMs(situation: Situation): number {
  const { startTime } = recorded(situation, HAND_OVER) ?? {};
  return startTime === undefined ? 0 : situation.now.getTime() - Date.parse(startTime);
}

/** Once the request is sent, the primary may be stepping down regardless of its last reported status. */
function isOnItsWay(situation: Situation): boolean {
  const isAsked = recorded(situation, HAND_OVER)?.phase !== "Pending";
  return isAsked && askedMs(situation) < HANDING_OVER_MAX_MS;
}

function awaitOther(situation: Situation, primary: MemberStatus): Decision<Transfer> {
  const waiting = { steps: steps("Succeeded", "Running", lost(situation)), waitsFor: "a new primary" };
  if (askedMs(situation) < HANDING_OVER_MAX_MS) return waiting;
  const result = `${primary.name} accepted the switchover but is still the primary ${inTerm(primary)} (${primary.phase}).`;
  return { ...waiting, end: failed(result) };
}

function ask(situation: Situation, primary: MemberStatus): Decision<Transfer> {
  const leader = situation.instances.find(({ name }) => name === primary.name);
  if (!leader)
    return { steps: steps("Running", "Pending"), waitsFor: `the pod of ${primary.name} to be found` };
  const { settling } = situation;
  if (settling !== undefined && recorded(situation, HAND_OVER)?.phase === "Pending")
    return { steps: steps("Pending", "Pending"), waitsFor: settling };
  const { to } = situation.operation.spec.switchover ?? {};
  return {
    steps: steps("Running", "Pending", recorded(situation, HAND_OVER)?.message),
    effect: { do: "transfer", from: leader, ...(to !== undefined && { to }) },
  };
}

function steps(handOver: StepNow["phase"], open: StepNow["phase"], message?: string): readonly StepNow[] {
  return [
    { name: HAND_OVER, phase: handOver, ...(message !== undefined && { message }) },
    { name: OPEN, phase: open },
  ];
}

/** The new primary may differ from the requested target, for example if the target crashed. */
function outcome(situation: Situation, primary: MemberStatus): Decision<Transfer> {
  const from = beforeOf(situation, "primary") ?? "";
  const { to } = situation.operation.spec.switchover ?? {};
  const isRight = to === undefined ? primary.name !== from : primary.name === to;
  if (isRight) {
    const what = `Switched over from ${from} to ${primary.name} ${inTerm(primary)}`;
    return {
      steps: steps("Succeeded", "Succeeded", lost(situation)),
      end: succeeded(`${what}${electionOf(primary)}.`),
    };
  }
  const where = primary.name === from ? `${from} was re-elected` : `${primary.name} was elected`;
  const wanted = to === undefined ? "" : ` instead of ${to}`;
  const before = `The switchover that started in term ${beforeOf(situation, "term") ?? 0} failed`;
  return {
    steps: steps("Succeeded", "Failed", lost(situation)),
    end: failed(`${before}: ${where} ${inTerm(primary)}${wanted}.`),
  };
}

/** Uses the duration that the new primary measured. */
function electionOf(primary: MemberStatus): string {
  const ms = openedInMs(primary);
  return ms === undefined ? "" : `. Writes resumed ${(ms / 1_000).toFixed(2)} s after the election began`;
}

type Answer =
  | { readonly accepted: true; readonly loses?: string }
  | {
      readonly accepted: false;
      readonly why: string;
      /** Whether the agent responded. */
      readonly heard: boolean;
      /** The primary postponed the switchover and has not changed anything yet. */
      readonly waits?: true;
    };

async function transfer(context: Context, { operation }: Situation, { from, to }: Transfer): Promise<Answer> {
  const { credentials } = context.observed;
  const address = addressOf(context, from);
  if (!credentials || !address)
    return { accepted: false, heard: false, why: `${from.name} has no IP address` };
  const reason = `MySQLOperation ${operation.metadata.name}`;
  const wanted = { reason, spare: true, ...(to !== undefined && { to }) };
  try {
    const answer = await context.agents.transfer(address, credentials, wanted);
    if (answer.accepted) return { accepted: true, loses: answer.loses };
    return { accepted: false, heard: true, why: answer.reason, waits: answer.waits };
  } catch (error) {
    return { accepted: false, heard: false, why: errorText(error) };
  }
}

function transferred(situation: Situation, answer: Answer): Decision<Transfer> {
  if (answer.accepted) {
    const message = answer.loses === undefined ? undefined : `Interrupted: ${answer.loses}`;
    return { steps: steps("Succeeded", "Running", message), waitsFor: "a new primary" };
  }
  if (answer.waits)
    return { steps: steps("Pending", "Pending"), waitsFor: `a safe point to switch over: ${answer.why}` };
  // If an earlier request got no response, a rejection may only mean that the transfer is already in
  // progress.
  const wasUnheard = recorded(situation, HAND_OVER)?.message !== undefined;
  if (answer.heard && (!wasUnheard || askedMs(situation) > HANDING_OVER_MAX_MS))
    return { steps: steps("Failed", "Skipped", answer.why), end: failed(`${answer.why}.`, "Refused") };
  return {
    steps: steps("Running", "Pending", answer.why),
    waitsFor: `the primary to confirm the switchover: ${answer.why}`,
  };
}
