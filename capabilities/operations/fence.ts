/**
 * The fence and unfence operations. Fencing stops mysqld and leaves the pod running. The fenced instances are
 * listed in a cluster annotation (api/kinds/fences.ts), which reaches the agents in the intent. Instances are
 * fenced one at a time, and only while the others keep quorum. The primary is never fenced.
 */
import { fencesOf, formatFences, type Fences } from "../../api/kinds/fences";
import { ANNOTATION } from "../../api/kinds/labels";
import { refOf } from "../../kube/objects";
import { rfc3339 } from "../../kube/time";
import { formatCount } from "../../lib/formatCount";
import type { ObservedInstance } from "../cluster/instance";
import type { Context } from "../run/context";
import {
  cancelled,
  failed,
  lacks,
  recorded,
  succeeded,
  type Decision,
  type Procedure,
  type Situation,
} from "./decision";
import type { End, StepNow } from "./record";

interface WriteFences {
  readonly do: "write";
  readonly fences: Fences;
}

const stepOf = (name: string): string => `fence ${name}`;
const backOf = (name: string): string => `start ${name}`;

export const fence: Procedure<object, WriteFences> = {
  begin: (situation) => ({ steps: pending(targets(situation).map(stepOf)), before: {} }),
  next: nextFence,
  isWhole: ({ steps = [] }) => steps.every(({ phase }) => phase !== "Running"),
  cancel(situation) {
    const decision = nextFence(situation);
    if (decision.end) return decision;
    const done = decision.steps.filter(({ phase }) => phase === "Succeeded").length;
    const end = cancelled(
      `Cancelled after fencing ${done} of ${formatCount(decision.steps.length, "instance")}. Fenced instances stay fenced.`,
    );
    return { steps: decision.steps, end, ...takenBack(situation) };
  },
  giveUp: takenBack,
  act: writeFences,
};

export const unfence: Procedure<object, WriteFences> = {
  begin: (situation) => ({ steps: pending(targets(situation).map(backOf)), before: {} }),
  next: nextUnfence,
  isWhole: () => true, // An unfenced instance starts automatically.
  cancel(situation) {
    const decision = nextUnfence(situation);
    if (decision.end) return decision;
    const fences = Object.keys(fencesOf(situation.cluster)).join(", ");
    return { steps: decision.steps, end: cancelled(`Cancelled. Fenced instances: ${fences || "none"}.`) };
  },
  act: writeFences,
};

const pending = (names: readonly string[]): readonly StepNow[] =>
  names.map((name) => ({ name, phase: "Pending" }));

const targets = ({ operation }: Situation): readonly string[] =>
  (operation.spec.fence ?? operation.spec.unfence)?.instances ?? [];

const find = ({ members }: Situation, name: string): ObservedInstance | undefined =>
  members.all.find((one) => one.name === name);

/** An instance counts as done once it has been seen fenced, whatever its current state. */
const isDone = (situation: Situation, name: string): boolean =>
  recorded(situation, stepOf(name))?.phase === "Succeeded" ||
  (fencesOf(situation.cluster)[name] !== undefined && find(situation, name)?.member?.fenced !== undefined);

function nextFence(situation: Situation): Decision<WriteFences> {
  const names = targets(situation);
  const current = names.find((name) => !isDone(situation, name));
  const steps = (running?: string): readonly StepNow[] =>
    names.map((name) => {
      const phase = isDone(situation, name) ? "Succeeded" : name === running ? "Running" : "Pending";
      return { name: stepOf(name), phase };
    });
  if (current === undefined) {
    const back = `kubectl porpoise unfence ${names.join(" ")}`;
    return {
      steps: steps(),
      end: succeeded(`Fenced ${names.join(", ")}: mysqld is stopped. To undo this, run: ${back}`),
    };
  }
  const refused = refusal(situation, current);
  if (refused) return { steps: steps(current), end: refused, ...takenBack(situation) };
  if (fencesOf(situation.cluster)[current] !== undefined) {
    const waitsFor = `${current} to stop its mysqld`;
    return { steps: steps(current), waitsFor, settling: waitsFor };
  }
  const waitsFor = obstacle(situation, current);
  if (waitsFor !== undefined) return { steps: steps(), waitsFor };
  const fences = { ...fencesOf(situation.cluster), [current]: fenceBy(situation) };
  return {
    steps: steps(current),
    effect: { do: "write", fences },
    settling: `${current} to stop its mysqld`,
  };
}

function fenceBy({ operation, now }: Situation): Fences[string] {
  const { name, annotations } = operation.metadata;
  return { by: annotations?.[ANNOTATION.requestedBy] ?? `MySQLOperation ${name}`, since: rfc3339(now) };
}

/** Finds a problem that waiting would not resolve. */
function refusal(situation: Situation, name: string): End | undefined {
  const instance = find(situation, name);
  const cluster = situation.cluster.metadata.name;
  if (!instance) return failed(`${name} is not an instance of ${cluster}.`, "Refused");
  if (instance.kind === "witness")
    return failed(`${name} cannot be fenced because it is a witness and runs no mysqld.`, "Refused");
  if (situation.members.leader?.name === name)
    return failed(`${name} cannot be fenced because it is the primary. Switch over first.`, "Refused");
  if (instance.member === undefined || instance.member.fences) return undefined;
  const remedy = "Set spec.update.agent: now, and retry when the agent has been updated.";
  return failed(
    `The agent on ${name} is from an older release that does not support fencing. ${remedy}`,
    "Refused",
  );
}

function obstacle({ operation, members, busy, settling }: Situation, name: string): string | undefined {
  if (settling !== undefined) return settling;
  if (operation.spec.force) return undefined;
  if (busy !== undefined) return busy;
  if (!members.leader) return "a primary";
  const instance = members.all.find((one) => one.name === name);
  return instance && members.mayLose(instance)
    ? undefined
    : `enough healthy voters to keep quorum without ${name}`;
}

/** Withdraws fences that were requested but have not taken effect. */
function takenBack(situation: Situation): Pick<Decision<WriteFences>, "effect"> {
  const now = fencesOf(situation.cluster);
  const open = targets(situation).filter((name) => now[name] !== undefined && !isDone(situation, name));
  return open.length === 0 ? {} : { effect: { do: "write", fences: without(now, open) } };
}

const without = (fences: Fences, names: readonly string[]): Fences =>
  Object.fromEntries(Object.entries(fences).filter(([name]) => !names.includes(name)));

function nextUnfence(situation: Situation): Decision<WriteFences> {
  const names = targets(situation);
  const now = fencesOf(situation.cluster);
  if (names.some((name) => now[name] !== undefined)) {
    const steps = names.map((name): StepNow => ({ name: backOf(name), phase: "Running" }));
    return { steps, effect: { do: "write", fences: without(now, names) } };
  }
  const states = names.map((name) => ({ name, why: lacksOf(situation, name) }));
  const steps = states.map(({ name, why }): StepNow => ({
    name: backOf(name),
    phase: why === undefined ? "Succeeded" : "Running",
  }));
  const waitsFor = states.find(({ why }) => why !== undefined)?.why;
  if (waitsFor !== undefined) return { steps, waitsFor };
  const serving = names.filter((name) => find(situation, name) !== undefined);
  const gone = names.filter((name) => !serving.includes(name));
  const sentences = [
    ...(serving.length > 0
      ? [`${serving.join(", ")} ${serving.length === 1 ? "is" : "are"} ready again.`]
      : []),
    ...(gone.length > 0 ? [`No longer in the cluster: ${gone.join(", ")}.`] : []),
  ];
  return { steps, end: succeeded(sentences.join(" ")) };
}

/** The operation does not wait for an instance that has left the cluster. */
function lacksOf(situation: Situation, name: string): string | undefined {
  const instance = find(situation, name);
  return instance && lacks(instance, situation);
}

/** If the cluster is updated concurrently, this patch fails and the reconciliation is retried. */
async function writeFences(
  { kube, cluster }: Context,
  _: Situation,
  { fences }: WriteFences,
): Promise<undefined> {
  const { resourceVersion } = cluster.metadata;
  const annotations = { [ANNOTATION.fenced]: formatFences(fences) };
  await kube.patch(refOf(cluster), { metadata: { resourceVersion, annotations } });
}
