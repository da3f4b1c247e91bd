/**
 * The restart operation delegates to the rolling restart (rollout/), which provides the order and the safety
 * checks. The pods are recorded by UID, so a pod that is replaced for any reason counts as restarted.
 */
import { restartSteps } from "../../api/plan/rollout";
import { formatCount } from "../../lib/formatCount";
import {
  beforeOf,
  cancelled,
  lacks,
  recorded,
  succeeded,
  type Procedure,
  type Decision,
  type Situation,
} from "./decision";
import type { StepNow } from "./record";
import type { ObservedInstance } from "../cluster/instance";

const SWITCHOVER = "switchover";
/** A key in `status.before`. The other keys are instance names, with pod UIDs as values. */
const PRIMARY = "primary";
const stepOf = (name: string): string => `restart ${name}`;

export const restart: Procedure<object, never> = {
  begin(situation) {
    const { all, leader } = situation.members;
    const targets = targetsOf(situation);
    const steps = restartSteps(targets, { all, primary: leader?.name }).map((step): StepNow => ({
      name: step.do === "switchover" ? SWITCHOVER : stepOf(step.member.name),
      phase: "Pending",
    }));
    const uids = targets.map(({ name, pod }): [string, string] => [name, pod?.uid ?? ""]);
    return { steps, before: { ...Object.fromEntries(uids), ...(leader && { [PRIMARY]: leader.name }) } };
  },
  next: decide,
  isWhole: () => true, // Kubernetes re-creates a deleted pod.
  cancel(situation) {
    const { steps } = decide(situation);
    const done = steps.filter(({ name, phase }) => name !== SWITCHOVER && phase === "Succeeded").length;
    const all = steps.filter(({ name }) => name !== SWITCHOVER).length;
    return {
      steps,
      end: cancelled(`Cancelled after restarting ${done} of ${formatCount(all, "instance")}.`),
    };
  },
};

/** Returns the instances that the operation names, or all instances if it names none. */
function targetsOf({ operation, members }: Situation): readonly ObservedInstance[] {
  const names = operation.spec.restart?.instances;
  return members.all.filter(({ name }) => names === undefined || names.includes(name));
}

function decide(situation: Situation): Decision<never> {
  const { operation, cluster, instances } = situation;
  const { steps: recordedSteps = [], before = {} } = operation.status ?? {};
  const targets = Object.keys(before).filter((key) => key !== PRIMARY);
  const states = new Map(
    targets.map((name) => [
      stepOf(name),
      {
        name,
        ...stateOf(
          situation,
          name,
          instances.find((one) => one.name === name),
        ),
      },
    ]),
  );
  const isDone = [...states.values()].every(({ phase }) => phase === "Succeeded" || phase === "Skipped");
  const steps = recordedSteps.map(({ name: step }): StepNow => {
    const own = states.get(step);
    if (!own) return { name: step, phase: switchoverPhase(situation, isDone) };
    const message = own.waitsFor === undefined ? own.message : `Waiting for ${own.waitsFor}.`;
    return { name: step, phase: own.phase, message };
  });
  const inOrder = steps.flatMap(({ name: step }) => states.get(step) ?? []);
  if (isDone) {
    const namesIn = (wanted: StepNow["phase"]): string =>
      inOrder.flatMap(({ name, phase }) => (phase === wanted ? [name] : [])).join(", ");
    const skipped = namesIn("Skipped");
    const rest = skipped === "" ? "" : ` No longer in the cluster: ${skipped}.`;
    return { steps, end: succeeded(`Restarted ${namesIn("Succeeded") || "no instance"}.${rest}`) };
  }
  const open = inOrder.filter(({ phase }) => phase === "Pending").map(({ name }) => name);
  const running = inOrder.find(({ phase }) => phase === "Running");
  const waitsFor = running?.waitsFor ?? cluster.status?.rollout?.waitingFor ?? "the next restart";
  return { steps, restart: open, waitsFor };
}

function stateOf(
  situation: Situation,
  name: string,
  instance: ObservedInstance | undefined,
): Pick<StepNow, "phase" | "message"> & { readonly waitsFor?: string } {
  if (!instance) return { phase: "Skipped", message: `${name} is no longer in the cluster.` };
  if (recorded(situation, stepOf(name))?.phase === "Succeeded") return { phase: "Succeeded" };
  const uid = beforeOf(situation, name) ?? "";
  if (uid === "" && instance.pod === undefined)
    return { phase: "Running", waitsFor: `the pod of ${name} to be created` };
  if (instance.pod?.uid === uid && !instance.pod.terminating) return { phase: "Pending" };
  const why = lacks(instance, situation);
  return why === undefined ? { phase: "Succeeded" } : { phase: "Running", waitsFor: why };
}

/** A failover also completes this step, because it makes the switchover unnecessary. */
function switchoverPhase(situation: Situation, isDone: boolean): StepNow["phase"] {
  const from = beforeOf(situation, PRIMARY);
  const { leader } = situation.members;
  if (leader && leader.name !== from) return "Succeeded";
  if (isDone) return "Skipped";
  return "Pending";
}
