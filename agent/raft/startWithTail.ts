/**
 * A previous leader whose mysqld is down may have a tail of unacknowledged commits. Once a leader is elected,
 * the tail can be truncated in place, but after mysqld has started with it, only a full clone can remove it.
 * mysqld therefore starts with its tail only if no leader can be elected without this member, which is when a
 * majority, including itself, has no leader. A member that is isolated from the others waits indefinitely.
 */
import { electionQuorum } from "../../api/plan/quorum";
import { lastCandidacyBy } from "./votePromise";
import { candidacy } from "./logComparison";
import {
  giveMysqldTo,
  chain,
  deadline,
  isVoter,
  otherVoters,
  persist,
  send,
  unchanged,
  verb,
  votersOf,
} from "./state";
import type { Input, MemberId, PreVoteReply, State, Step } from "./types";

/** The flags of a member whose transactions are all known to another leader. */
export const NO_TAIL = { tail: false, uncut: false, lossy: undefined } as const;

/** The time that members which restart together may need before one of them can be elected. */
const RESTART_GRACE_MS = 5_000;

/**
 * Returns the time until which a previous leader waits for an elected one. It waits longer just after
 * starting, because the others may also be starting and committing the tail would cost a clone. A candidate
 * that needs this member's vote ends the wait early.
 */
export function recoverAt(state: State, { now }: Input): number {
  const { tuning, startedAt, role } = state;
  const together = now - startedAt < RESTART_GRACE_MS;
  const standing = role.role === "leader" ? lastCandidacyBy(state, role) : -Infinity;
  return Math.max(now + tuning.electionMaxMs, standing) + (together ? RESTART_GRACE_MS : 0);
}

/**
 * This member could vote for the candidate if its mysqld were running. Either a leader is elected soon, or
 * none can be without this member's vote.
 */
export function onMissedCandidate(state: State, from: MemberId, { now }: Input): State {
  const { recover } = state.deadlines;
  return recover === undefined
    ? state
    : deadline(withLeaderless(state, from), { recover: Math.min(recover, now + state.tuning.electionMinMs) });
}

/**
 * No elected leader has made contact for an election timeout, either initially or since this member last
 * queried the voters.
 */
export function onRecoverTimeout(state: State, input: Input): Step {
  const next = deadline(state, { recover: undefined });
  if (!waitsForLeader(next)) return unchanged(next);
  return isCutOff(next) ? askWhetherLeaderless(next, input) : startWithTail(next);
}

/**
 * Checks whether mysqld must stay down until a leader makes contact or a majority reports that there is none.
 */
export function waitsForLeader({ mysqld, durable, role, shuttingDown }: State): boolean {
  const silent = role.role !== "leader" && (role.role !== "follower" || role.heard === undefined);
  return silent && mysqld === "down" && durable.tail && !durable.cloning && !shuttingDown;
}

/**
 * Crash recovery will commit the tail in the storage engine. That fact is persisted first, because the tail
 * would otherwise be mistaken for divergence later.
 */
export const startWithTail = (state: State): Step =>
  chain(persist(deadline(state, { recover: undefined }), { uncut: true }), (current) =>
    giveMysqldTo(current, "starting", verb(current, { verb: "startMysqld" })),
  );

/**
 * Checks whether too few voters are known to have no leader. The others may have one, or may be unreachable.
 */
function isCutOff(state: State): boolean {
  const voters = votersOf(state);
  const known = (state.leaderless ?? []).filter((id) => voters.includes(id));
  // A non-voter's vote does not count, so no candidate is waiting for it.
  return !isVoter(state) || known.length + 1 < electionQuorum(voters.length);
}

/**
 * Sends a pre-vote with a set that cannot win. A member with a live leader does not reply, whereas one that
 * could be a candidate does.
 */
function askWhetherLeaderless(state: State, { now }: Input): Step {
  const { term } = state.durable;
  const asks = (isVoter(state) ? otherVoters(state) : []).map((to) =>
    send(state, to, {
      type: "preVote",
      ...candidacy(
        state,
        { term: term + 1, transfer: 0, cause: "leader-silent" },
        { lastTerm: 0, received: "" },
      ),
    }),
  );
  return [deadline({ ...state, leaderless: [] }, { recover: now + state.tuning.electionMinMs }), asks];
}

/**
 * Handles a reply to that probe. A reply with a newer configuration does not count, because its sender may
 * have a leader. The sender may now be elected without this member, and the remaining wait leaves time for
 * that.
 */
export const onLeaderless = (state: State, { from, config }: PreVoteReply): State =>
  state.deadlines.recover === undefined || config !== undefined ? state : withLeaderless(state, from);

const withLeaderless = (state: State, from: MemberId): State => ({
  ...state,
  leaderless: [...new Set([...(state.leaderless ?? []), from])],
});

/**
 * An administrator is planning quorum loss recovery, and only a running mysqld can report this member's
 * GTIDs.
 */
export const onRecoveryPlanned = (state: State): Step =>
  waitsForLeader(state) ? startWithTail(state) : unchanged(state);
