/**
 * A pod is neither created nor restarted while it would depend on an object that Porpoise is not known to own
 * (foreign.ts). Running pods are left alone, and a blocked pool does not hold up other members.
 */
import type { PodTemplateGroup } from "../../../api/kinds/members";
import type { ObservedInstance } from "../cluster/instance";
import type { ObjectApplyFailure } from "../../../lib/kube/apply";
import { isGroupAmongDependents, type ForeignObject } from "../../../lib/kube/foreign";
import { describeObjectRef, type KubeObjectRef } from "../../../lib/kube/objects";
import type { ObservedClusterState } from "./observed";

export interface ApplyProblems {
  readonly foreignObjects: readonly Pick<ForeignObject, "ref" | "dependents">[];
  readonly failed?: readonly Pick<ObjectApplyFailure, "ref" | "dependents">[];
}

/** Returns a `waitsFor` phrase, or undefined if the pod is not blocked. */
export function findPodPrerequisiteBlocker(
  { observed }: { readonly observed: Partial<ObservedClusterState> },
  { foreignObjects, failed = [] }: ApplyProblems,
  { name, group }: { readonly name: string; readonly group: PodTemplateGroup },
): string | undefined {
  if (observed.bootstrapProgress) return "the backup to be restored";
  const conflict = foreignObjects.find(({ dependents }) => isGroupAmongDependents(dependents, group));
  if (conflict)
    return `the name conflict with ${describeObjectRef(conflict.ref)} to be resolved, because it blocks ${name}`;
  const isOwn = (ref: KubeObjectRef): boolean => ref.kind === "StatefulSet" && ref.name === name;
  const unapplied = failed.find(
    ({ ref, dependents }) => isOwn(ref) || isGroupAmongDependents(dependents, group),
  );
  if (unapplied) return `${describeObjectRef(unapplied.ref)} to be applied`;
  return observed.prerequisitesUnknown === true
    ? `the objects that ${name} depends on to be applied`
    : undefined;
}

export function isMemberPodBlocked({ target }: Pick<ObservedInstance, "target">): boolean {
  return target?.blockedBy !== undefined;
}

/** Other members do not wait for a blocked read replica, which may have no pod for months. */
export function shouldWaitForMember(instance: Pick<ObservedInstance, "kind" | "target">): boolean {
  return instance.kind !== "learner" || !isMemberPodBlocked(instance);
}
