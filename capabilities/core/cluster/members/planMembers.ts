/** Converts between observed instances and the members of a change plan (api/plan/plan.ts). */
import type { PlanMemberState } from "../../../../api/plan/state";
import type { ObservedInstance } from "../instance";

/** Copies only the member's identity, and none of the state that the plan compares. */
export function toPlanMember({ name, kind, group }: ObservedInstance): PlanMemberState {
  return { name, kind, group };
}

/** The result is in the order of `names`. */
export function selectInstancesByName(
  names: readonly string[],
  instances: readonly ObservedInstance[],
): readonly ObservedInstance[] {
  return names.flatMap((name) => instances.filter((instance) => instance.name === name));
}
