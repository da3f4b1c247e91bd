/**
 * The stop and start operations set spec.stopped and wait for it to take effect. On failure they revert the
 * field (architecture.md, The API), unless that would stop a cluster that is accepting writes or needs a repair.
 */
import { isReadOnlyPrimary } from "../../api/wire/site";
import { isStopRequested } from "../core/cluster/cluster";
import { formatTermPhrase } from "../core/cluster/members/leadership";
import { decideNextStopStep, buildStopRequest } from "../core/cluster/lifecycle/stopOrder";
import {
  findReadinessWait,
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
import { describeNextStep, findLastingProblem, needsCommandForPrimary } from "./requiredRepair";
import type { StepPhase, OperationStepState } from "./status";
import { patchClusterSpec } from "./store";

interface WriteStopped {
  readonly action: "write";
  readonly stopped: boolean;
}

const WAIT_STEPS = { stop: "pods go", start: "instances serve" } as const;
const nameWriteStep = (stopped: boolean): string => `set spec.stopped: ${stopped}`;

/** `stopped` is the value that the operation writes. */
function createProcedure(stopped: boolean): OperationProcedure<object, WriteStopped> {
  const writeStep = nameWriteStep(stopped);
  const waitStep = stopped ? WAIT_STEPS.stop : WAIT_STEPS.start;
  const steps = (write: StepPhase, then: StepPhase): readonly OperationStepState[] => [
    { name: writeStep, phase: write },
    { name: waitStep, phase: then },
  ];

  function decideNext(situation: OperationSituation): OperationDecision<WriteStopped> {
    const { cluster } = situation;
    if (isStopRequested(cluster) !== stopped) {
      if (findRecordedStep(situation, writeStep)?.phase !== "Succeeded")
        return { steps: steps("Running", "Pending"), effect: { action: "write", stopped } };
      const finalOutcome = buildFailedOutcome(
        `Another client set spec.stopped to ${!stopped} during the operation.`,
      );
      return { steps: steps("Succeeded", "Failed"), finalOutcome };
    }
    if (!stopped && needsCommandForPrimary(situation)) {
      const result = `Started the pods, but the cluster has no primary.${describeRepairs(situation)}`;
      return { steps: steps("Succeeded", "Failed"), finalOutcome: buildFailedOutcome(result) };
    }
    const waitsFor = stopped ? describeStopWait(situation) : describeStartWait(situation);
    if (waitsFor !== undefined) return { steps: steps("Succeeded", "Running"), waitsFor };
    const { writer } = situation.members;
    const primaryNote =
      writer === undefined
        ? ""
        : `: ${writer.name} ${isReadOnlyPrimary(writer) ? "is the read-only primary" : "accepts writes"} ${formatTermPhrase(writer)}`;
    const result = stopped
      ? "Stopped the cluster. Its pods were deleted, and its volumes are kept."
      : `Started the cluster${primaryNote}.${describeRepairs(situation)}`;
    return { steps: steps("Succeeded", "Succeeded"), finalOutcome: buildSucceededOutcome(result) };
  }

  /**
   * Returns undefined if the field is unchanged, or if reverting it would stop a cluster that accepts writes.
   */
  function planRevert(situation: OperationSituation): WriteStopped | undefined {
    const wasStopped = getPreOperationValue(situation, "stopped") === "true";
    const isServing = wasStopped && situation.members.writer !== undefined;
    return isStopRequested(situation.cluster) === wasStopped || isServing
      ? undefined
      : { action: "write", stopped: wasStopped };
  }

  return {
    runsWhileStopped: true,
    begin({ cluster }) {
      return { steps: steps("Pending", "Pending"), before: { stopped: String(isStopRequested(cluster)) } };
    },
    decideNext,
    canEndImmediately: isEveryStepPending,
    cancel(situation) {
      const decision = decideNext(situation);
      if (decision.finalOutcome) return decision;
      const effect = planRevert(situation);
      const outcome = effect ? `spec.stopped was reverted to ${!stopped}` : "spec.stopped was left unchanged";
      return {
        steps: decision.steps,
        ...(effect && { effect }),
        finalOutcome: buildCancelledOutcome(`Cancelled: ${outcome}.`),
      };
    },
    onTimeout(situation) {
      const effect = planRevert(situation);
      return effect ? { effect } : {};
    },
    applyEffect: (context, _, effect) => patchClusterSpec(context, { stopped: effect.stopped }),
  };
}

function describeStopWait({ instances, cluster, now }: OperationSituation): string | undefined {
  if (instances.every(({ pod }) => pod === undefined)) return undefined;
  const step = decideNextStopStep(instances, buildStopRequest(cluster, now));
  return step.do === "nothing" ? undefined : step.waitsFor;
}

function describeStartWait(situation: OperationSituation): string | undefined {
  const { writer, all } = situation.members;
  const expected = all.filter(({ name }) => findLastingProblem(situation, name) === undefined);
  return writer ? findReadinessWait(expected, situation) : "a primary";
}

function describeRepairs(situation: OperationSituation): string {
  const problems = situation.members.all.flatMap(({ name }) => {
    const problem = findLastingProblem(situation, name);
    return problem === undefined ? [] : ` ${name} ${problem}.`;
  });
  return problems.length === 0 ? "" : problems.join("") + describeNextStep(situation);
}

export const stopClusterProcedure = createProcedure(true);
export const startClusterProcedure = createProcedure(false);
