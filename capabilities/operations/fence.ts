/**
 * The fence and unfence operations. Fencing stops mysqld and leaves the pod running. The fenced instances are
 * listed in a cluster annotation (api/kinds/fences.ts), which reaches the agents in the intent. Instances are
 * fenced one at a time, and only while the others keep quorum. The primary is never fenced.
 */
import { readFencedInstances, formatFenceAnnotation, type FencesByInstance } from "../../api/kinds/fences";
import { ANNOTATION } from "../../api/kinds/labels";
import { toObjectRef } from "../../lib/kube/objects";
import { formatRfc3339 } from "../../lib/kube/time";
import { formatCount } from "../../utils/formatCount";
import type { ObservedInstance } from "../core/cluster/instance";
import type { ReconcileContext } from "../core/reconciler/context";
import {
  buildRefusedOutcome,
  buildCancelledOutcome,
  describeReadinessWait,
  findRecordedStep,
  buildSucceededOutcome,
  type OperationDecision,
  type OperationProcedure,
  type OperationSituation,
} from "./decision";
import { describeNextStep, findLastingProblem } from "./requiredRepair";
import type { OperationOutcome, OperationStepState } from "./status";

interface WriteFences {
  readonly action: "write";
  readonly fences: FencesByInstance;
}

export const nameFenceStep = (name: string): string => `fence ${name}`;
const nameUnfenceStep = (name: string): string => `start ${name}`;

export const fenceProcedure: OperationProcedure<object, WriteFences> = {
  begin: (situation) => ({ steps: buildPendingSteps(listTargets(situation).map(nameFenceStep)), before: {} }),
  decideNext: decideFence,
  canEndImmediately: ({ steps = [] }) => steps.every(({ phase }) => phase !== "Running"),
  cancel(situation) {
    const decision = decideFence(situation);
    if (decision.finalOutcome) return decision;
    const done = decision.steps.filter(({ phase }) => phase === "Succeeded").length;
    const finalOutcome = buildCancelledOutcome(
      `Cancelled after fencing ${done} of ${formatCount(decision.steps.length, "instance")}. Fenced instances stay fenced.`,
    );
    return { steps: decision.steps, finalOutcome, ...revertUnconfirmedFences(situation) };
  },
  onTimeout: revertUnconfirmedFences,
  applyEffect: writeFences,
};

export const unfenceProcedure: OperationProcedure<object, WriteFences> = {
  begin: (situation) => ({
    steps: buildPendingSteps(listTargets(situation).map(nameUnfenceStep)),
    before: {},
  }),
  decideNext: decideUnfence,
  canEndImmediately: () => true, // An unfenced instance starts automatically.
  cancel(situation) {
    const decision = decideUnfence(situation);
    if (decision.finalOutcome) return decision;
    const fences = Object.keys(readFencedInstances(situation.cluster)).join(", ");
    return {
      steps: decision.steps,
      finalOutcome: buildCancelledOutcome(`Cancelled. Fenced instances: ${fences || "none"}.`),
    };
  },
  applyEffect: writeFences,
};

const buildPendingSteps = (names: readonly string[]): readonly OperationStepState[] =>
  names.map((name) => ({ name, phase: "Pending" }));

const listTargets = ({ operation }: OperationSituation): readonly string[] =>
  (operation.spec.fence ?? operation.spec.unfence)?.instances ?? [];

const findInstance = ({ members }: OperationSituation, name: string): ObservedInstance | undefined =>
  members.all.find((one) => one.name === name);

/** An instance counts as done once it has been seen fenced, whatever its current state. */
const hasBeenFenced = (situation: OperationSituation, name: string): boolean =>
  findRecordedStep(situation, nameFenceStep(name))?.phase === "Succeeded" ||
  (readFencedInstances(situation.cluster)[name] !== undefined &&
    findInstance(situation, name)?.member?.fenced !== undefined);

function decideFence(situation: OperationSituation): OperationDecision<WriteFences> {
  const names = listTargets(situation);
  const current = names.find((name) => !hasBeenFenced(situation, name));
  const steps = (running?: string): readonly OperationStepState[] =>
    names.map((name) => {
      const phase = hasBeenFenced(situation, name) ? "Succeeded" : name === running ? "Running" : "Pending";
      return { name: nameFenceStep(name), phase };
    });
  if (current === undefined) {
    const unfenceCommand = `kubectl porpoise unfence ${names.join(" ")} -n ${situation.cluster.metadata.namespace}`;
    return {
      steps: steps(),
      finalOutcome: buildSucceededOutcome(
        `Fenced ${names.join(", ")}: mysqld is stopped. To undo this, run: ${unfenceCommand}`,
      ),
    };
  }
  const refused = findRejection(situation, current);
  if (refused) return { steps: steps(current), finalOutcome: refused, ...revertUnconfirmedFences(situation) };
  if (readFencedInstances(situation.cluster)[current] !== undefined) {
    const waitsFor = `${current} to stop its mysqld`;
    return { steps: steps(current), waitsFor, pendingDisruption: waitsFor };
  }
  const waitsFor = findBlocker(situation, current);
  if (waitsFor !== undefined) return { steps: steps(), waitsFor };
  const fences = { ...readFencedInstances(situation.cluster), [current]: buildFence(situation) };
  return {
    steps: steps(current),
    effect: { action: "write", fences },
    pendingDisruption: `${current} to stop its mysqld`,
  };
}

function buildFence({ operation, now }: OperationSituation): FencesByInstance[string] {
  const { name, annotations } = operation.metadata;
  return { by: annotations?.[ANNOTATION.requestedBy] ?? `MySQLOperation ${name}`, since: formatRfc3339(now) };
}

/** Finds a problem that waiting would not resolve. */
function findRejection(situation: OperationSituation, name: string): OperationOutcome | undefined {
  const instance = findInstance(situation, name);
  const cluster = situation.cluster.metadata.name;
  if (!instance) return buildRefusedOutcome(`${name} is not an instance of ${cluster}.`);
  if (instance.kind === "witness")
    return buildRefusedOutcome(`${name} cannot be fenced because it is a witness and runs no mysqld.`);
  if (situation.members.leader?.name === name)
    return buildRefusedOutcome(`${name} cannot be fenced because it is the primary. Switch over first.`);
  return undefined;
}

function findBlocker(
  { operation, members, findWait, pendingDisruption }: OperationSituation,
  name: string,
): string | undefined {
  if (pendingDisruption !== undefined) return pendingDisruption;
  if (operation.spec.force) return undefined;
  const other = findWait("memberChange");
  if (other !== undefined) return other;
  if (!members.leader) return "a primary";
  const instance = members.all.find((one) => one.name === name);
  return instance && members.canTolerateLossOf(instance)
    ? undefined
    : `enough healthy voters to keep quorum without ${name}`;
}

/** Withdraws fences that were requested but have not taken effect. */
function revertUnconfirmedFences(
  situation: OperationSituation,
): Pick<OperationDecision<WriteFences>, "effect"> {
  const fences = readFencedInstances(situation.cluster);
  const unconfirmed = listTargets(situation).filter(
    (name) => fences[name] !== undefined && !hasBeenFenced(situation, name),
  );
  return unconfirmed.length === 0
    ? {}
    : { effect: { action: "write", fences: omitFences(fences, unconfirmed) } };
}

const omitFences = (fences: FencesByInstance, names: readonly string[]): FencesByInstance =>
  Object.fromEntries(Object.entries(fences).filter(([name]) => !names.includes(name)));

function decideUnfence(situation: OperationSituation): OperationDecision<WriteFences> {
  const names = listTargets(situation);
  const fences = readFencedInstances(situation.cluster);
  if (names.some((name) => fences[name] !== undefined)) {
    const steps = names.map((name): OperationStepState => ({
      name: nameUnfenceStep(name),
      phase: "Running",
    }));
    return { steps, effect: { action: "write", fences: omitFences(fences, names) } };
  }
  const states = names.map((name) => ({ name, why: describeUnfenceWait(situation, name) }));
  const steps = states.map(({ name, why }): OperationStepState => ({
    name: nameUnfenceStep(name),
    phase: why === undefined ? "Succeeded" : "Running",
  }));
  const waitsFor = states.find(({ why }) => why !== undefined)?.why;
  if (waitsFor !== undefined) return { steps, waitsFor };
  const removed = names.filter((name) => findInstance(situation, name) === undefined);
  const stuck = names.filter((name) => isStuck(situation, name));
  const serving = names.filter((name) => !removed.includes(name) && !stuck.includes(name));
  const sentences = [
    ...(serving.length > 0
      ? [`${serving.join(", ")} ${serving.length === 1 ? "is" : "are"} ready again.`]
      : []),
    ...stuck.map((name) => `${name} is unfenced, but ${findLastingProblem(situation, name)}.`),
    ...(removed.length > 0 ? [`No longer in the cluster: ${removed.join(", ")}.`] : []),
  ];
  const advice = stuck.length > 0 ? describeNextStep(situation) : "";
  return { steps, finalOutcome: buildSucceededOutcome(sentences.join(" ") + advice) };
}

const isStuck = (situation: OperationSituation, name: string): boolean =>
  findLastingProblem(situation, name) !== undefined;

/** The operation does not wait for an instance that has left the cluster or cannot become ready. */
function describeUnfenceWait(situation: OperationSituation, name: string): string | undefined {
  const instance = findInstance(situation, name);
  return instance && !isStuck(situation, name) ? describeReadinessWait(instance, situation) : undefined;
}

/** If the cluster is updated concurrently, this patch fails and the reconciliation is retried. */
async function writeFences(
  { kube, cluster }: ReconcileContext,
  _: OperationSituation,
  { fences }: WriteFences,
): Promise<undefined> {
  const { resourceVersion } = cluster.metadata;
  const annotations = { [ANNOTATION.fenced]: formatFenceAnnotation(fences) };
  await kube.patch(toObjectRef(cluster), { metadata: { resourceVersion, annotations } });
}
