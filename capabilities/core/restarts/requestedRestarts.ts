/**
 * The rules for restarts requested by a MySQLOperation, where they differ from restarts for a spec change.
 */
import type { RollingRestartPlan } from "./restarts";
import type { ObservedInstance } from "../cluster/instance";
import type { ClusterMembers } from "../cluster/members/members";

type RequestedRestartStep =
  | { readonly do: "restart"; readonly instance: ObservedInstance }
  | { readonly do: "switchover"; readonly instance: ObservedInstance };

const isRestartRequested = ({ target }: ObservedInstance): boolean => target?.restart !== undefined;

/** With `update.strategy: onDelete`, the controller performs only explicitly requested restarts. */
export function selectRestartableInstances(
  outdated: readonly ObservedInstance[],
  strategy: "rolling" | "onDelete",
): readonly ObservedInstance[] {
  return strategy === "rolling" ? outdated : outdated.filter(isRestartRequested);
}

/**
 * Finds a requested restart that need not wait for all other members to be ready, because the member is not
 * ready itself or the operation is forced. The cluster must still have quorum without it.
 */
export function findImmediateRestart(
  outdated: readonly ObservedInstance[],
  { steps }: Pick<RollingRestartPlan, "steps">,
  members: ClusterMembers,
): RequestedRestartStep | undefined {
  const canRestart = (instance: ObservedInstance): boolean =>
    instance.pod?.terminating === false && members.canTolerateLossOf(instance);
  const requested = outdated.filter(isRestartRequested);
  const unready = requested.find((instance) => instance.member?.ready !== true && canRestart(instance));
  if (unready) return { do: "restart", instance: unready };
  const forced = requested.filter(({ target }) => target?.restart?.force === true);
  const isAnyPodDown = members.all.some(({ pod }) => !pod || pod.terminating);
  const next = steps.find(({ instance }) => forced.includes(instance));
  if (!next || isAnyPodDown) return undefined;
  if (next.do === "switchover") return { do: "switchover", instance: next.instance };
  return canRestart(next.instance) ? { do: "restart", instance: next.instance } : undefined;
}
