/**
 * Identifies pods that must not be deleted, because their data would disappear with them and the other
 * members could not restore the data and the vote. This applies to deleted volumes
 * (instances/deletedVolumes.ts) and emptyDir storage (instances/emptyDirStorage.ts).
 */
import { countToleratedFailures } from "../../../../api/plan/quorum";
import type { ObservedInstance } from "../instance";
import type { ClusterMembers } from "../members/members";

/** Returns a `waitsFor` phrase, or undefined if the pod can be deleted. */
export function findPodDeletionBlocker(
  instance: Pick<ObservedInstance, "name" | "kind" | "member" | "volumeDeleted" | "usesEmptyDir">,
  members: ClusterMembers,
): string | undefined {
  const { name, volumeDeleted, usesEmptyDir } = instance;
  if (volumeDeleted !== true && usesEmptyDir !== true) return undefined;
  if (usesEmptyDir && !isReplaceable(instance, members))
    return `manual intervention: ${name} stores its data in an emptyDir volume, and no other instance could restore it. Set spec.instances: 3 until the change is complete`;
  const reason = usesEmptyDir
    ? "whose data is in an emptyDir volume"
    : "whose volume will be deleted with its pod";
  if (members.leader === undefined) return `a primary to be elected before restarting ${name}, ${reason}`;
  if (members.leader.name === name) return `a switchover away from ${name}, ${reason}`;
  return members.canTolerateLossOf(instance)
    ? undefined
    : `enough healthy voters to keep quorum without ${name}, ${reason}`;
}

/** Counts the voters in the spec, because the live count drops briefly while one is unavailable. */
const isReplaceable = ({ kind }: Pick<ObservedInstance, "kind">, { all }: ClusterMembers): boolean =>
  kind === "learner" || countToleratedFailures(all.filter((one) => one.kind !== "learner").length) > 0;

/** Returns the voters that would lose their data or vote if their pods were deleted. */
export function listVotersOnDeletedVolumes(
  instances: readonly ObservedInstance[],
): readonly ObservedInstance[] {
  return instances.filter(({ kind, volumeDeleted }) => kind !== "learner" && volumeDeleted === true);
}
