/**
 * Decides whether a member votes for another member to bootstrap the group. The vote is persisted and
 * replaces the group that the voter remembers, so it stands until the bootstrap succeeds or an administrator
 * overrides it.
 */
import {
  containsAllGtids,
  hasKnownData,
  isNewerGroup,
  findNewestGroup,
  filterRecentReports,
} from "./reports";
import { omitLocalGtids } from "./localTransactions";
import type { GroupPeerReport, ReceivedGroupReport, LastKnownGroup, MemberId, GroupTerm } from "./types";

export interface GroupBootstrapVote {
  readonly term: GroupTerm;
  readonly candidate: MemberId;
  /** Replaces the last group that the voter remembers. */
  readonly group: LastKnownGroup;
}

export const buildBootstrapVote = (candidate: MemberId, term: GroupTerm): GroupBootstrapVote => ({
  term,
  candidate,
  group: { term, view: 0, members: [candidate] },
});

/**
 * `others` has the reports of all peers, including the candidates. `now` is monotonic time in milliseconds.
 */
export function decideBootstrapVote(
  self: GroupPeerReport,
  others: readonly ReceivedGroupReport[],
  now: number,
): GroupBootstrapVote | undefined {
  const present = filterRecentReports(others, now);
  // A group that still has a member must be joined, never replaced.
  if (self.standing !== "out" || !hasKnownData(self)) return undefined;
  if (present.some(({ standing }) => standing === "in" || standing === "joins")) return undefined;
  const candidate = present
    .filter((other) => canVoteFor(self, other))
    .sort((a, b) => (b.asks?.term ?? 0) - (a.asks?.term ?? 0))[0];
  return candidate?.asks && buildBootstrapVote(candidate.from, candidate.asks.term);
}

function canVoteFor(self: GroupPeerReport, { asks, has, standing }: ReceivedGroupReport): boolean {
  if (asks === undefined || has === undefined || standing !== "out") return false;
  const required = asks.since === undefined ? (self.has ?? "") : omitLocalGtids(self);
  // A request from an old term cannot bootstrap a group.
  if (asks.term <= self.term || !containsAllGtids(has, required)) return false;
  // A candidate that does not know this member's last group has not requested the votes of that group's
  // members.
  const own = findNewestGroup([self]);
  return own === undefined || (asks.since !== undefined && !isNewerGroup(own, asks.since));
}
