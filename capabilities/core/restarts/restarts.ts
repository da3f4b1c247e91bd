/** Finds outdated pods and their restart order, using the plan that admission prints. */
import { computeChangePlan, findPlanStep, type OutdatedMember } from "../../../api/plan/plan";
import type { PlanClusterState, PlanMemberState } from "../../../api/plan/state";
import { toPlanMember, selectInstancesByName } from "../cluster/members/planMembers";
import type { ObservedInstance } from "../cluster/instance";

export interface RollingRestartPlan {
  /** The outdated instances in spec order, each with the reason. */
  readonly outdated: ReadonlyMap<ObservedInstance, string>;
  /** The steps in execution order. */
  readonly steps: readonly { readonly do: "restart" | "switchover"; readonly instance: ObservedInstance }[];
}

/** Returns the actual and desired state of the pods, as input for the plan. */
export const buildPodPlanStates = (
  instances: readonly ObservedInstance[],
): Readonly<Record<"observed" | "desired", PlanClusterState>> => ({
  observed: { members: instances.map(toActualState) },
  desired: { members: instances.map(toDesiredState) },
});

export function planRollingRestart(
  instances: readonly ObservedInstance[],
  primary?: string,
): RollingRestartPlan {
  const step = findPlanStep(computeChangePlan({ ...buildPodPlanStates(instances), primary }), "restart");
  const { outdatedMembers = [], steps = [] } = step ?? {};
  return {
    outdated: new Map(
      outdatedMembers.flatMap((one) =>
        selectInstancesByName([one.name], instances).map((instance) => [
          instance,
          describeRestartReason(one, instance),
        ]),
      ),
    ),
    steps: steps.flatMap(({ action, name }) =>
      selectInstancesByName([name], instances).map((instance) => ({ do: action, instance })),
    ),
  };
}

/**
 * A placeholder for the rest of a resizable pod, in which only CPU and memory differ (podResize.ts).
 */
const UNCHANGED_TEMPLATE = "as it was made";

function toActualState(instance: ObservedInstance): PlanMemberState {
  const { pod, pendingResize } = instance;
  const resizeInfo = pendingResize && { resources: pendingResize.actual, baseTemplate: UNCHANGED_TEMPLATE };
  const podConfig = pod && { template: pod.revision, options: pod.startupOptions, resizeInfo };
  return { ...toPlanMember(instance), podConfig };
}

function toDesiredState(instance: ObservedInstance): PlanMemberState {
  const { target, pendingResize } = instance;
  const resizeInfo = pendingResize && { resources: pendingResize.desired, baseTemplate: UNCHANGED_TEMPLATE };
  const podConfig = target && { template: target.revision, options: target.options, resizeInfo };
  return {
    ...toPlanMember(instance),
    podConfig,
    isRestartRequested: target?.restart !== undefined || hasOutdatedReadOnlyMode(instance),
  };
}

/**
 * A primary keeps the `spec.readOnly` value that it was elected with, so a change needs a switchover, or a
 * restart if there is no other instance. Agents that predate the setting are ignored, because they would
 * never apply it.
 */
export const hasOutdatedReadOnlyMode = ({ member, target }: ObservedInstance): boolean =>
  member?.refusesWrites !== undefined &&
  target !== undefined &&
  member.refusesWrites !== (target.refusesWrites === true);

function describeRestartReason({ restartReason }: OutdatedMember, instance: ObservedInstance): string {
  const { pod, target } = instance;
  const template = restartReason.hasTemplateChanged
    ? [`pod template ${pod?.revision} -> ${target?.revision}`]
    : [];
  const requested = target?.restart ? [target.restart.reason] : [];
  const inPlace = target?.resizeFailure === undefined ? [] : [target.resizeFailure];
  const readOnly = hasOutdatedReadOnlyMode(instance) ? ["readOnly"] : [];
  return [...template, ...restartReason.changedOptions, ...requested, ...inPlace, ...readOnly].join(", ");
}
