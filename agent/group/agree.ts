/**
 * Decides whether a member votes for another member to bootstrap the group. The vote is persisted and
 * replaces the group that the voter remembers, so it stands until the bootstrap succeeds or an administrator
 * overrides it.
 */
import { contains, isKnown, isNewer, newestGroup, recent } from "./accounts";
import type { Account, Heard, LastGroup, MemberId, Term } from "./types";

export interface Agreement {
  readonly term: Term;
  readonly to: MemberId;
  /** Replaces the last group that the voter remembers. */
  readonly group: LastGroup;
}

export const agreementOn = (to: MemberId, term: Term): Agreement => ({
  term,
  to,
  group: { term, view: 0, members: [to] },
});

/**
 * `others` has the reports of all peers, including the candidates. `now` is monotonic time in milliseconds.
 */
export function agree(self: Account, others: readonly Heard[], now: number): Agreement | undefined {
  const present = recent(others, now);
  // A group that still has a member must be joined, never replaced.
  if (self.standing !== "out" || !isKnown(self)) return undefined;
  if (present.some(({ standing }) => standing === "in" || standing === "joins")) return undefined;
  const asking = present
    .filter((other) => mayHave(self, other))
    .sort((a, b) => (b.asks?.term ?? 0) - (a.asks?.term ?? 0))[0];
  return asking?.asks && agreementOn(asking.from, asking.asks.term);
}

function mayHave(self: Account, { asks, has, standing }: Heard): boolean {
  if (asks === undefined || has === undefined || standing !== "out") return false;
  // A request from an old term cannot bootstrap a group.
  if (asks.term <= self.term || !contains(has, self.has ?? "")) return false;
  // A candidate that does not know this member's last group has not requested the votes of that group's
  // members.
  const own = newestGroup([self]);
  return own === undefined || (asks.since !== undefined && !isNewer(own, asks.since));
}
