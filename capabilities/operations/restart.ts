/**
 * The restart operation delegates to the rolling restart (rollout/), which provides the order and the safety
 * checks. The pods are recorded by UID, so a pod that is replaced for any reason counts as restarted.
 */
import { planRollingRestart } from "../../api/plan/rollout";
import { formatCount } from "../../utils/formatCount";
import {
  getPreOperationValue,
  buildCancelledOutcome,
  buildFailedOutcome,
  describeReadinessWait,
  findRecordedStep,
  buildSucceededOutcome,
  type OperationProcedure,
  type OperationDecision,
  type OperationSituation,
} from "./decision";
import type { StepPhase, OperationOutcome, OperationStepState } from "./status";
import type { ObservedInstance } from "../core/cluster/instance";

const SWITCHOVER_STEP = "switchover";
/** A key in `status.before`. The other keys are instance names, with pod UIDs as values. */
const PRIMARY_KEY = "primary";
const nameRestartStep = (name: string): string => `restart ${name}`;

export const restartProcedure: OperationProcedure<object, never> = {
  begin(situation) {
    const { all: members, leader } = situation.members;
    const targets = listTargets(situation);
    const steps = planRollingRestart(targets, { members, primary: leader?.name }).map(
      (step): OperationStepState => ({
        name: step.action === "switchover" ? SWITCHOVER_STEP : nameRestartStep(step.member.name),
        phase: "Pending",
      }),
    );
    const uids = targets.map(({ name, pod }): [string, string] => [name, pod?.uid ?? ""]);
    return { steps, before: { ...Object.fromEntries(uids), ...(leader && { [PRIMARY_KEY]: leader.name }) } };
  },
  decideNext: decide,
  canEndImmediately: () => true, // Kubernetes re-creates a deleted pod.
  cancel(situation) {
    const { steps } = decide(situation);
    const done = steps.filter(({ name, phase }) => name !== SWITCHOVER_STEP && phase === "Succeeded").length;
    const all = steps.filter(({ name }) => name !== SWITCHOVER_STEP).length;
    return {
      steps,
      finalOutcome: buildCancelledOutcome(
        `Cancelled after restarting ${done} of ${formatCount(all, "instance")}.`,
      ),
    };
  },
};

/** Returns the instances that the operation names, or all instances if it names none. */
function listTargets({ operation, members }: OperationSituation): readonly ObservedInstance[] {
  const names = operation.spec.restart?.instances;
  return members.all.filter(({ name }) => names === undefined || names.includes(name));
}

function decide(situation: OperationSituation): OperationDecision<never> {
  const { operation, cluster, instances } = situation;
  const { steps: recordedSteps = [], before = {} } = operation.status ?? {};
  const targets = Object.keys(before).filter((key) => key !== PRIMARY_KEY);
  const states = new Map(
    targets.map((name) => [
      nameRestartStep(name),
      {
        name,
        ...determineRestartState(
          situation,
          name,
          instances.find((one) => one.name === name),
        ),
      },
    ]),
  );
  const isDone = [...states.values()].every(({ phase }) => phase === "Succeeded" || phase === "Skipped");
  const steps = recordedSteps.map(({ name: step }): OperationStepState => {
    const state = states.get(step);
    if (!state) return { name: step, phase: determineSwitchoverPhase(situation, isDone) };
    const message = state.waitsFor === undefined ? state.message : `Waiting for ${state.waitsFor}.`;
    return { name: step, phase: state.phase, message };
  });
  const inOrder = steps.flatMap(({ name: step }) => states.get(step) ?? []);
  if (isDone) return { steps, finalOutcome: buildOutcome(situation, inOrder) };
  const pending = inOrder.filter(({ phase }) => phase === "Pending").map(({ name }) => name);
  const running = inOrder.find(({ phase }) => phase === "Running");
  const waitsFor = running?.waitsFor ?? cluster.status?.rollout?.waitingFor ?? "the next restart";
  return { steps, instancesToRestart: pending, waitsFor };
}

/** An instance that left the cluster fails the operation if it was named, or if no other was restarted. */
function buildOutcome(
  { operation }: OperationSituation,
  states: readonly OperationStepState[],
): OperationOutcome {
  const namesIn = (expected: StepPhase): string[] =>
    states.flatMap(({ name, phase }) => (phase === expected ? [name] : []));
  const [restarted, skipped] = [namesIn("Succeeded"), namesIn("Skipped")];
  const rest = skipped.length === 0 ? "" : ` No longer in the cluster: ${skipped.join(", ")}.`;
  const result = `Restarted ${restarted.join(", ") || "no instance"}.${rest}`;
  const isNamedMissing = skipped.some((name) => operation.spec.restart?.instances?.includes(name));
  return restarted.length === 0 || isNamedMissing
    ? buildFailedOutcome(result)
    : buildSucceededOutcome(result);
}

function determineRestartState(
  situation: OperationSituation,
  name: string,
  instance: ObservedInstance | undefined,
): Pick<OperationStepState, "phase" | "message"> & { readonly waitsFor?: string } {
  if (!instance) return { phase: "Skipped", message: `${name} is no longer in the cluster.` };
  if (findRecordedStep(situation, nameRestartStep(name))?.phase === "Succeeded")
    return { phase: "Succeeded" };
  const uid = getPreOperationValue(situation, name) ?? "";
  if (uid === "" && instance.pod === undefined)
    return { phase: "Running", waitsFor: `the pod of ${name} to be created` };
  if (instance.pod?.uid === uid && !instance.pod.terminating) return { phase: "Pending" };
  const reason = describeReadinessWait(instance, situation);
  return reason === undefined ? { phase: "Succeeded" } : { phase: "Running", waitsFor: reason };
}

/** A failover also completes this step, because it makes the switchover unnecessary. */
function determineSwitchoverPhase(situation: OperationSituation, isDone: boolean): StepPhase {
  const from = getPreOperationValue(situation, PRIMARY_KEY);
  const { leader } = situation.members;
  if (leader && leader.name !== from) return "Succeeded";
  if (isDone) return "Skipped";
  return "Pending";
}
