/** Entering a higher term, and stepping down as leader. */
import { resetCloneBackoff } from "./cloning";
import {
  getPreRestartPromiseExpiry,
  getElectionTimeoutMultiplier,
  getResumeDeadline,
  getVotePromiseExpiry,
} from "./votePromise";
import { pickElectionTimeoutMs } from "./timing";
import {
  runWhilePersisting,
  chainSteps,
  withDeadlines,
  createFollowerRole,
  persistState,
  withoutActions,
  startMysqldAction,
} from "./state";
import type { RaftStepInput, MemberId, RaftMessage, RaftState, RaftStepResult, RaftTerm } from "./types";

/**
 * On any message with a higher term, the member fences mysqld, stops its receiver and persists the term
 * before doing anything else (protocol.md, Election). A receiver may be connected only to the leader of the
 * persisted term (I8), so it stops regardless of which member sent the message.
 */
export function enterTerm(state: RaftState, term: RaftTerm, input: RaftStepInput): RaftStepResult {
  if (term <= state.durable.term) return withoutActions(state); // I3
  return chainSteps(
    stepDownAndFence(state, `another member has started the newer term ${term}`, input),
    (resigned) =>
      runWhilePersisting(persistState(resigned, { term, vote: undefined }), (current) => {
        const next: RaftState = {
          ...current,
          role: createFollowerRole(),
          pendingVote: undefined,
          preVotes: [],
        };
        const stop = next.mysqld === "running" && !next.fencing;
        return [
          resetElectionTimer(resetCloneBackoff(next), input),
          stop ? [startMysqldAction(next, { name: "stopReceiver" })] : [],
        ];
      }),
  );
}

/**
 * A leader closes its gate and fences mysqld. It stops sending heartbeats, which across a one-way partition
 * would prevent every election, and never leads in this term again. Any other member keeps its role, but a
 * writable mysqld is still fenced.
 */
export function stepDownAndFence(state: RaftState, reason: string, input: RaftStepInput): RaftStepResult {
  if (state.role.role !== "leader") return fenceIfWritable(state);
  const { term } = state.durable;
  return chainSteps([state, [{ do: "closeGate" }]], fenceIfWritable, (current) => [
    resetElectionTimer(
      { ...current, role: createFollowerRole(), deadlines: withoutLeaderDeadlines(current) },
      input,
    ),
    [{ do: "announce", event: { type: "Fenced", term, reason } }],
  ]);
}

function withoutLeaderDeadlines({ deadlines }: RaftState): RaftState["deadlines"] {
  return {
    ...deadlines,
    heartbeat: undefined,
    lease: undefined,
    transfer: undefined,
    switchoverPreparation: undefined,
  };
}

/** Fences a mysqld that may be writable, unless that is already in progress. The result is `fenced`. */
export function fenceIfWritable(state: RaftState): RaftStepResult {
  if (!state.writable || state.fencing || state.mysqld === "down") return withoutActions(state);
  const health = { ...state.health, serving: false };
  return [{ ...state, fencing: true, health }, [startMysqldAction(state, { name: "fence" })]];
}

/** Schedules the next candidacy after a random election timeout. */
export function resetElectionTimer(state: RaftState, input: RaftStepInput): RaftState {
  return withDeadlines(state, { election: computeElectionDeadline(state, input) });
}

/** Has no effect on a member that is not a candidate. */
export function withdrawCandidacy(state: RaftState, input: RaftStepInput): RaftState {
  const { role } = state.role;
  return role === "preCandidate" || role === "candidate"
    ? resetElectionTimer({ ...state, role: createFollowerRole() }, input)
    : state;
}

/**
 * The deadline is never before the member's promises expire, including one made before this process started.
 */
export const computeElectionDeadline = (state: RaftState, { now, random }: RaftStepInput): number =>
  Math.max(
    now + pickElectionTimeoutMs(state.tuning, random) * getElectionTimeoutMultiplier(state, now),
    getVotePromiseExpiry(state),
    getPreRestartPromiseExpiry(state),
  );

/**
 * Used when this member should be the next candidate, for example because it has more transactions than the
 * last one.
 */
export function scheduleImmediateElection(state: RaftState, { now, random }: RaftStepInput): RaftState {
  return withDeadlines(state, { election: now + 2 + Math.floor(random * 15) });
}

/**
 * Checks whether pre-votes and votes must be ignored, including their term. They must be if the leader is
 * alive as far as this member knows, or if the member started too recently to know, because a vote could
 * elect a new leader before the lease expires (I7). The exception is a transfer that the leader itself
 * started, where `transfer` is its term.
 */
export function mayLeaderBeAlive(state: RaftState, transfer: RaftTerm, { now }: RaftStepInput): boolean {
  if (transfer > 0 && transfer === state.durable.term) return false;
  if (now < Math.max(state.startedAt + state.tuning.electionMinMs, getPreRestartPromiseExpiry(state)))
    return true;
  if (state.role.role === "leader") return getResumeDeadline(state, state.role) > now;
  return now < getVotePromiseExpiry(state);
}

/** Checks whether the sender is a voter in the current configuration. Other votes do not count (I6). */
export function isFromVoter(state: RaftState, { from }: Pick<RaftMessage, "from">): boolean {
  return state.durable.config?.voters.includes(from) ?? false;
}

export function getKnownLeader(state: RaftState): MemberId | undefined {
  if (state.role.role === "leader") return state.durable.memberId;
  return state.role.role === "follower" ? state.role.leader : undefined;
}
