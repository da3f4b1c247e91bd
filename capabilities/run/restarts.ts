/** Finds outdated pods and their restart order, using the plan that admission prints. */
import { planOf, stepOf, type Outdated } from "../../api/plan/plan";
import type { ClusterState, MemberState } from "../../api/plan/state";
import { memberOf, named } from "../cluster/planned";
import type { ObservedInstance } from "../cluster/instance";

export interface Restarts {
  /** The outdated instances in spec order, each with the reason. */
  readonly outdated: ReadonlyMap<ObservedInstance, string>;
  /** The steps in execution order. */
  readonly steps: readonly { readonly do: "restart" | "switchover"; readonly instance: ObservedInstance }[];
}

/** Returns the actual and desired state of the pods, as input for the plan. */
export const statesOf = (
  wanted: readonly ObservedInstance[],
): Readonly<Record<"found" | "wanted", ClusterState>> => ({
  found: { members: wanted.map(foundPod) },
  wanted: { members: wanted.map(wantedPod) },
});

export function restartsOf(wanted: readonly ObservedInstance[], primary?: string): Restarts {
  const step = stepOf(planOf({ ...statesOf(wanted), primary }), "restart");
  const { outdated = [], steps = [] } = step ?? {};
  return {
    outdated: new Map(
      outdated.flatMap((one) =>
        named([one.name], wanted).map((instance) => [instance, inWords(one, instance)]),
      ),
    ),
    steps: steps.flatMap(({ do: act, name }) =>
      named([name], wanted).map((instance) => ({ do: act, instance })),
    ),
  };
}

/**
 * A placeholder for the rest of a resizable pod, in which only CPU and memory differ (cluster/podResize.ts).
 */
const AS_MADE = "as it was made";

function foundPod(instance: ObservedInstance): MemberState {
  const { pod, sizing } = instance;
  const size = sizing && { resources: sizing.has, rest: AS_MADE };
  const made = pod && { template: pod.revision, options: pod.startedWith, size };
  return { ...memberOf(instance), made };
}

function wantedPod(instance: ObservedInstance): MemberState {
  const { target, sizing } = instance;
  const size = sizing && { resources: sizing.to, rest: AS_MADE };
  const made = target && { template: target.revision, options: target.options, size };
  return { ...memberOf(instance), made, restart: target?.restart !== undefined || isMisled(instance) };
}

/**
 * A primary keeps the `spec.readOnly` value that it was elected with, so a change needs a switchover, or a
 * restart if there is no other instance. Agents that predate the setting are ignored, because they would
 * never apply it.
 */
export const isMisled = ({ member, target }: ObservedInstance): boolean =>
  member?.refusesWrites !== undefined &&
  target !== undefined &&
  member.refusesWrites !== (target.refusesWrites === true);

function inWords({ need }: Outdated, instance: ObservedInstance): string {
  const { pod, target } = instance;
  const template = need.template ? [`pod template ${pod?.revision} -> ${target?.revision}`] : [];
  const commanded = target?.restart ? [target.restart.why] : [];
  const inPlace = target?.resizeFailed === undefined ? [] : [target.resizeFailed];
  const misled = isMisled(instance) ? ["readOnly"] : [];
  return [...template, ...need.options, ...commanded, ...inPlace, ...misled].join(", ");
}
