/**
 * A leader that is still applying its relay log hands over to a voter that can open at once (protocol.md,
 * Lagging leaders). The hand-over is an ordinary election, so the target wins only if it has every
 * transaction that its voters have (I11).
 */
import { computeElectionQuorum } from "../../../api/plan/quorum";
import { isMemberResponsive } from "./eligibleMembers";
import { withoutHarmless } from "./harmless";
import { containsGtidText } from "./logComparison";
import { listOtherVoters, listVoters } from "./state";
import type { HeartbeatMessage, LeaderRole, MemberId, RaftState } from "./types";
import { canBeCandidate } from "./vote";

/** A member with more lag than this is expected to need longer for its relay log than for an election. */
export const MAX_FAILOVER_LAG_MS = 500;

/** A long transaction that has only just begun shows no lag yet, so the time spent draining counts too. */
const MAX_DRAIN_MS = 250;

/**
 * A switchover target was chosen on purpose and may have up to 2 s of lag. The former primary could always
 * open sooner, so it would otherwise undo every switchover under load.
 */
const MAX_SWITCHOVER_DRAIN_MS = 3_000;

/** Checks whether this follower could be elected instead of a leader that has not opened, and open at once. */
export function canOpenInsteadOfLeader(
  state: RaftState,
  { receivable, electedSet }: HeartbeatMessage,
): boolean {
  if (receivable || !canBeCandidate(state) || state.promotionFailures !== undefined) return false;
  if (state.isCorrupt === true) return false;
  return (
    containsGtidText(state.executed, withoutHarmless(state, electedSet)) &&
    containsGtidText(electedSet, withoutHarmless(state, state.received))
  );
}

function isDrainSlow({ executed, health }: RaftState, role: LeaderRole, now: number): boolean {
  // The leader must not have armed: from then on, its mysqld may hold a barrier that the target lacks.
  if (role.phase !== "draining" || containsGtidText(executed, role.electedSet)) return false;
  const drainedMs = now - role.electedAt;
  if (role.cause === "transfer") return drainedMs >= MAX_SWITCHOVER_DRAIN_MS;
  return drainedMs >= MAX_DRAIN_MS || health.lagMs > MAX_FAILOVER_LAG_MS;
}

/** Returns the voter that this leader should hand over to now, if there is one and it can win. */
export function findFasterSuccessor(state: RaftState, now: number): MemberId | undefined {
  const { role, durable, intent } = state;
  if (role.role !== "leader" || intent?.stopped === true || !isDrainSlow(state, role, now)) return undefined;
  // A voter with more transactions than the leader was elected with would reject the target.
  const supporters = listOtherVoters(state)
    .flatMap((id) => role.peers[id] ?? [])
    .filter(({ id, canVote, abstain }) => canVote && !abstain && isMemberResponsive(state, id, now))
    .filter(({ received }) => containsGtidText(role.electedSet, withoutHarmless(state, received)));
  if (supporters.length + 1 < computeElectionQuorum(listVoters(state).length)) return undefined;
  return supporters.find(({ canOpen, configTerm }) => canOpen === true && configTerm === durable.term)?.id;
}
