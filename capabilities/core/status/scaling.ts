/** Describes the members that are being added or removed. */
import type { ClusterMembers } from "../cluster/members/members";
import type { ObservedInstance } from "../cluster/instance";
import type { ObservedClusterState } from "../reconciler/observed";
import { describeMembershipWait } from "../cluster/members/votes";

/** Available both during a reconcile and while building the status. */
interface MembershipState {
  readonly members: ClusterMembers;
  readonly observed: Partial<ObservedClusterState>;
}

/** Returns one line per member, with what it is waiting for. */
export function listMembershipChanges({
  members,
  observed: { scaleIn },
}: MembershipState): readonly string[] {
  const { leader, pendingChange } = members;
  const leaving =
    scaleIn?.waiting.map(({ name, waitsFor }) => `Removing ${name}: waiting for ${waitsFor}`) ?? [];
  const removed = scaleIn?.removed.map(({ name }) => `Removed ${name}`) ?? [];
  const joining = members.all.filter((one) => isJoining(one, members)).map(describeJoin);
  return [...leaving, ...removed, ...joining];

  function describeJoin({ name, member, isBeingRemoved: isReplaced }: ObservedInstance): string {
    if (isReplaced) return `Adding ${name}: waiting for its previous pod and volume to be replaced`;
    if (pendingChange?.name === name) return `Adding ${name}: waiting for ${pendingChange.waitsFor}`;
    if (!member) return `Adding ${name}: waiting for its pod to start`;
    if (pendingChange)
      return `Adding ${name}: waiting for the membership change of ${pendingChange.name} to complete`;
    return `Adding ${name}: ${describeMembershipWait(leader) ?? member.phase}`;
  }
}

/**
 * Checks for a desired voter that has no vote yet. With a witness, an unresponsive instance may have been
 * voted out so that writes can continue. That is a failure, not a scale-out.
 */
function isJoining({ name, kind, member }: ObservedInstance, members: ClusterMembers): boolean {
  if (kind === "learner" || members.hasVote(name) || members.hasDroppedOut(name)) return false;
  return member !== undefined || !members.all.some((one) => one.kind === "witness");
}

/** False if the restarts are waiting for the user or for a maintenance window. */
export function isRollingRestartActive({ rollout }: Partial<ObservedClusterState>): boolean {
  if (rollout === undefined || rollout.outdated.length === 0) return false;
  return !rollout.isOnDelete && rollout.needsApproval !== true && rollout.awaitsWindow !== true;
}
