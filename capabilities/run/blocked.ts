/**
 * A pod is neither created nor restarted while it would depend on an object that Porpoise is not known to own
 * (foreign.ts). Running pods are left alone, and a blocked pool does not hold up other members.
 */
import type { GroupName } from "../../api/kinds/members";
import type { ObservedInstance } from "../cluster/instance";
import type { Failure } from "../../kube/apply";
import { includes, type ForeignObject } from "../../kube/foreign";
import { describeRef, type Ref } from "../../kube/objects";
import type { Observed } from "./observed";

export interface Obstacles {
  readonly foreign: readonly Pick<ForeignObject, "ref" | "dependents">[];
  /** The objects that could not be applied. */
  readonly failed?: readonly Pick<Failure, "ref" | "dependents">[];
}

/** Returns a `waitsFor` phrase, or undefined if the pod is not blocked. */
export function blockerOf(
  { observed }: { readonly observed: Partial<Observed> },
  { foreign, failed = [] }: Obstacles,
  { name, group }: { readonly name: string; readonly group: GroupName },
): string | undefined {
  if (observed.restoring) return "the backup to be restored";
  const basis = foreign.find(({ dependents }) => includes(dependents, group));
  if (basis)
    return `the name conflict with ${describeRef(basis.ref)} to be resolved, because it blocks ${name}`;
  const isOwn = (ref: Ref): boolean => ref.kind === "StatefulSet" && ref.name === name;
  const lacking = failed.find(({ ref, dependents }) => isOwn(ref) || includes(dependents, group));
  if (lacking) return `${describeRef(lacking.ref)} to be applied`;
  return observed.prerequisitesUnknown === true
    ? `the objects that ${name} depends on to be applied`
    : undefined;
}

export function isBlocked({ target }: Pick<ObservedInstance, "target">): boolean {
  return target?.blockedBy !== undefined;
}

/** Other members do not wait for a blocked read replica, which may have no pod for months. */
export function isAwaited(instance: Pick<ObservedInstance, "kind" | "target">): boolean {
  return instance.kind !== "learner" || !isBlocked(instance);
}
