/**
 * Tracks the server UUIDs of all past and present members, which distinguish a crash from a write to a
 * replica (`isExplainedByCrash`). Each rewind and clone adds one. None is ever removed, because a member may
 * return after months with a transaction from a UUID that only its mysqld still knows. The list therefore
 * grows for the life of the cluster, so the leader sends it only until a follower has replied.
 */
import { sortedUnion, persistState } from "./state";
import type { LeaderRole, MemberId, RaftState, RaftStepResult } from "./types";

/** Includes this member's own UUIDs. */
export const listKnownServerUuids = ({ durable }: RaftState): readonly string[] =>
  sortedUnion(durable.knownUuids, durable.serverUuids);

/**
 * Records the first round that carries the current list. The list only grows, so an unchanged length means an
 * unchanged list.
 */
export function trackServerUuidRound(
  state: RaftState,
  { sentUuids }: LeaderRole,
  round: number,
): LeaderRole["sentUuids"] {
  const count = listKnownServerUuids(state).length;
  return sentUuids?.count === count ? sentUuids : { count, firstRound: round };
}

/**
 * A follower has persisted the whole list once it has replied to the first round that carried it, or to a
 * later one.
 */
export function hasAllServerUuids({ role }: RaftState, to: MemberId): boolean {
  if (role.role !== "leader" || role.sentUuids === undefined) return false;
  return (role.peers[to]?.round ?? -1) >= role.sentUuids.firstRound;
}

/** Adds the UUIDs that a follower reported. */
export const recordServerUuids = (state: RaftState, uuids: readonly string[]): RaftStepResult =>
  persistState(state, { knownUuids: sortedUnion(state.durable.knownUuids, uuids) });
