/** Describes the members that are being added or removed. */
import type { Members } from "../../cluster/members/members";
import type { ObservedInstance } from "../../cluster/instance";
import type { Observed } from "../observed";
import { describeMembershipWait } from "../../cluster/members/votes";

/** Available both during a reconcile and while building the status. */
interface Seen {
  readonly members: Members;
  readonly observed: Partial<Observed>;
}

/** Returns a `waitsFor` phrase, or undefined if the membership is not changing. */
export function scaling(seen: Seen): string | undefined {
  const all = moves(seen);
  return all.length === 0 ? undefined : `scaling to complete (${all.join(". ").slice(0, 475)})`;
}

/** Returns one line per member, with what it is waiting for. */
export function moves({ members, observed: { retirement } }: Seen): readonly string[] {
  const { leader, change } = members;
  const leaving =
    retirement?.waiting.map(({ name, waitsFor }) => `Removing ${name}: waiting for ${waitsFor}`) ?? [];
  const removed = retirement?.removed.map(({ name }) => `Removed ${name}`) ?? [];
  const coming = members.all.filter((one) => isComing(one, members)).map(comingOf);
  return [...leaving, ...removed, ...coming];

  function comingOf({ name, member }: ObservedInstance): string {
    if (change?.name === name) return `Adding ${name}: waiting for ${change.waitsFor}`;
    if (!member) return `Adding ${name}: waiting for its pod to start`;
    if (change) return `Adding ${name}: waiting for the membership change of ${change.name} to complete`;
    return `Adding ${name}: ${describeMembershipWait(leader) ?? member.phase}`;
  }
}

/**
 * Checks for a desired voter that has no vote yet. With a witness, an unresponsive instance may have been
 * voted out so that writes can continue. That is a failure, not a scale-out.
 */
function isComing({ name, kind, member }: ObservedInstance, members: Members): boolean {
  if (kind === "learner" || members.hasVote(name)) return false;
  return member !== undefined || !members.all.some((one) => one.kind === "witness");
}

/** False if the restarts are waiting for the user or for a maintenance window. */
export function isRolling({ rollout }: Partial<Observed>): boolean {
  if (rollout === undefined || rollout.outdated.length === 0) return false;
  return !rollout.byHand && rollout.byPerson !== true && rollout.isWindow !== true;
}
