/**
 * The rules for restarts requested by a MySQLOperation, where they differ from restarts for a spec change.
 */
import type { Restarts } from "./restarts";
import type { ObservedInstance } from "../cluster/instance";
import type { Members } from "../cluster/members/members";

type Commanded =
  | { readonly do: "restart"; readonly instance: ObservedInstance }
  | { readonly do: "handOver"; readonly instance: ObservedInstance };

const isCommanded = ({ target }: ObservedInstance): boolean => target?.restart !== undefined;

/** With `update.strategy: onDelete`, the controller performs only explicitly requested restarts. */
export function restartable(
  old: readonly ObservedInstance[],
  strategy: "rolling" | "onDelete",
): readonly ObservedInstance[] {
  return strategy === "rolling" ? old : old.filter(isCommanded);
}

/**
 * Finds a requested restart that need not wait for all other members to be ready, because the member is not
 * ready itself or the operation is forced. The cluster must still have quorum without it.
 */
export function commandedNow(
  old: readonly ObservedInstance[],
  { steps }: Pick<Restarts, "steps">,
  members: Members,
): Commanded | undefined {
  const mayGo = (instance: ObservedInstance): boolean =>
    instance.pod?.terminating === false && members.mayLose(instance);
  const commanded = old.filter(isCommanded);
  const ill = commanded.find((instance) => instance.member?.ready !== true && mayGo(instance));
  if (ill) return { do: "restart", instance: ill };
  const forced = commanded.filter(({ target }) => target?.restart?.force === true);
  const isAway = members.all.some(({ pod }) => !pod || pod.terminating);
  const next = steps.find(({ instance }) => forced.includes(instance));
  if (!next || isAway) return undefined;
  if (next.do === "switchover") return { do: "handOver", instance: next.instance };
  return mayGo(next.instance) ? { do: "restart", instance: next.instance } : undefined;
}
