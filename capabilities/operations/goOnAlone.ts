/**
 * Failover after quorum loss: one surviving member forms a new cluster through `POST /v1/recover`
 * (recover.md). The first step records the possible data loss. The recovery follows only with
 * `acceptDataLoss: true`, and only for the loss that was recorded.
 */
import type { RecoverPlan } from "../../api/wire/recovery";
import { errorText } from "../../api/kinds/errorText";
import { addressOf } from "../../agentClient/agents";
import type { Context } from "../run/context";
import {
  beforeOf,
  cancelled,
  failed,
  recorded,
  succeeded,
  type Decision,
  type Procedure,
  type Situation,
} from "./decision";
import type { StepNow } from "./record";

const ASK = "ask what may be lost";
const ALONE = "go on alone";
const OPEN = "open";
/** A key in `status.before`. */
const CLUSTER_ID = "clusterId";

/** A survivor needs some seconds to detect quorum loss, and may have to start mysqld to read its GTID set. */
const REFUSING_MAX_MS = 180_000;

interface Recover {
  /** The recorded description of the possible data loss, if there is one yet. */
  readonly told?: string;
}

type Phase = StepNow["phase"];

function steps([ask, alone, open]: readonly [Phase, Phase, Phase], loss?: string): readonly StepNow[] {
  return [
    { name: ASK, phase: ask, ...(loss !== undefined && { message: loss }) },
    { name: ALONE, phase: alone },
    { name: OPEN, phase: open },
  ];
}

export const goOnAlone: Procedure<object, Recover> = {
  begin(situation) {
    const clusterId = survivor(situation)?.clusterId;
    if (clusterId === undefined) return { waitsFor: `${nameOf(situation)} to respond` };
    return { steps: steps(["Pending", "Pending", "Pending"]), before: { [CLUSTER_ID]: clusterId } };
  },
  next,
  isWhole: ({ steps: known = [] }) => known.every(({ name, phase }) => name === ASK || phase === "Pending"),
  cancel(situation) {
    const decision = next(situation);
    if (decision.end || isAlone(situation)) return decision;
    return { steps: decision.steps, end: cancelled("Cancelled. No data was discarded.") };
  },
  act: recover,
};

const nameOf = ({ operation }: Situation): string => operation.spec.failover?.to ?? "";
const survivor = (situation: Situation) =>
  situation.members.answers.find(({ name }) => name === nameOf(situation));

/** The survivor has recovered once its cluster ID differs from the recorded one. */
function isAlone(situation: Situation): boolean {
  const now = survivor(situation)?.clusterId;
  return now !== undefined && now !== beforeOf(situation, CLUSTER_ID);
}

function toldLoss(situation: Situation): string | undefined {
  const { phase, message } = recorded(situation, ASK) ?? {};
  return phase === "Succeeded" ? message : undefined;
}

function next(situation: Situation): Decision<Recover> {
  const { writer } = situation.members;
  const name = nameOf(situation);
  const told = toldLoss(situation);
  if (!isAlone(situation)) {
    if (writer) {
      const end = failed(
        `${writer.name} already accepts writes, so no failover is needed. To change the primary, use a switchover.`,
        "Refused",
      );
      return { steps: steps(["Skipped", "Skipped", "Skipped"], told), end };
    }
    if (told === undefined) return { steps: steps(["Running", "Pending", "Pending"]), effect: {} };
    return { steps: steps(["Succeeded", "Running", "Pending"], told), effect: { told } };
  }
  if (writer?.name !== name)
    return {
      steps: steps(["Succeeded", "Succeeded", "Running"], told),
      waitsFor: `${name} to accept writes`,
    };
  const what = `Recovered from quorum loss: ${name} is the primary, with the new cluster ID ${writer.clusterId ?? ""}. The other instances will clone its data.`;
  const lost = told === undefined ? "" : ` Possible data loss: ${told}`;
  return { steps: steps(["Succeeded", "Succeeded", "Succeeded"], told), end: succeeded(`${what}${lost}`) };
}

async function recover(
  context: Context,
  situation: Situation,
  { told }: Recover,
): Promise<Decision<Recover>> {
  const plan = await planOf(context, situation);
  if ("refused" in plan) return refused(situation, plan.refused);
  const { mayBeLost, token } = plan;
  if (situation.operation.spec.failover?.acceptDataLoss !== true) return askedOnly(situation, mayBeLost);
  // The recovery must not discard more than the recorded loss.
  if (told === undefined || !mayBeLost.startsWith(told))
    return {
      steps: steps(["Succeeded", "Pending", "Pending"], mayBeLost),
      waitsFor: "the possible data loss to be recorded",
    };
  const done = await execute(context, situation, token);
  if (done !== undefined) return refused(situation, done);
  const waitsFor = `${nameOf(situation)} to accept writes`;
  return { steps: steps(["Succeeded", "Succeeded", "Running"], mayBeLost), waitsFor };
}

function askedOnly(situation: Situation, loss: string): Decision<Recover> {
  const how = "Bring a missing member back, or retry with acceptDataLoss: true.";
  const result = `Quorum can be recovered from ${nameOf(situation)}. Possible data loss: ${loss} ${how}`;
  return { steps: steps(["Succeeded", "Skipped", "Skipped"], loss), end: failed(result, "Refused") };
}

function refused(situation: Situation, why: string): Decision<Recover> {
  const told = toldLoss(situation);
  const now = steps([told === undefined ? "Running" : "Succeeded", "Pending", "Pending"], told);
  const { startTime } = situation.operation.status ?? {};
  const sinceMs = situation.now.getTime() - Date.parse(startTime ?? "");
  const name = nameOf(situation);
  if (!(sinceMs > REFUSING_MAX_MS))
    return { steps: now, waitsFor: `${name} to accept the quorum recovery: ${why}` };
  return { steps: now, end: failed(`Cannot recover quorum from ${name}: ${why}.`, "Refused") };
}

async function planOf(
  context: Context,
  situation: Situation,
): Promise<RecoverPlan | { readonly refused: string }> {
  const where = placeOf(context, situation);
  if (!where) return { refused: "its pod has no IP address" };
  return context.agents.planRecovery(...where).catch((error: unknown) => ({ refused: errorText(error) }));
}

/** Returns the reason for a failure, or undefined on success. */
async function execute(context: Context, situation: Situation, token: string): Promise<string | undefined> {
  const where = placeOf(context, situation);
  if (!where) return "its pod has no IP address";
  const answer = await context.agents
    .recover(...where, token)
    .catch((error: unknown) => ({ refused: errorText(error) }));
  return "refused" in answer ? answer.refused : undefined;
}

function placeOf(context: Context, situation: Situation) {
  const { credentials } = context.observed;
  const instance = situation.instances.find(({ name }) => name === nameOf(situation));
  const address = instance && addressOf(context, instance);
  return credentials && address && ([address, credentials] as const);
}
