/** The candidate's side of an election: timeout, pre-vote, candidacy and result (protocol.md, Election). */
import { electionQuorum } from "../../api/plan/quorum";
import { learnConfig } from "./bootstrap";
import { candidacy, containsText, logSummaryOf } from "./logComparison";
import {
  verbsFirst,
  chain,
  dataVoters,
  deadline,
  isVoter,
  otherVoters,
  persist,
  send,
  unchanged,
  verb,
  votersOf,
} from "./state";
import { isBackingOff, standAfterBackOff } from "./electionBackOff";
import { becomeLeader } from "./leader";
import { awaitsFuller, awaitsPrimaryUntil } from "./lossy";
import { longestWaitMs } from "./votePromise";
import { enterTerm, leaderIsAlive, rearmElection } from "./term";
import { onLeaderless } from "./startWithTail";
import { canStand } from "./vote";
import type { Candidate, Input, PreVoteReply, State, Step, Term, TimeoutNow, VoteReply } from "./types";

/** The election timeout has passed without a leader, or it is time to repeat a pre-vote. */
export function onElectionTimeout(state: State, input: Input): Step {
  const next = rearmElection(state, input);
  if (next.role.role === "leader" || !canStand(next) || next.intent?.stopped === true) return unchanged(next);
  if (isBackingOff(next, input)) return standAfterBackOff(next);
  const awaited = awaitsPrimaryUntil(next);
  if (awaited > input.now) return unchanged(deadline(next, { election: awaited }));
  return next.tuning.autoFailover || standsAnyway(next) ? askForPreVotes(next, input) : unchanged(next);
}

/** Starts a pre-vote, or repeats it for the same term. */
function askForPreVotes(state: State, input: Input): Step {
  const term = state.durable.term + 1;
  const before = state.role.role === "preCandidate" && state.role.term === term ? state.role : undefined;
  const since = before?.since ?? input.now;
  const isEarly = input.now - since < longestWaitMs(state.tuning);
  const next = isEarly ? askSoon(state, input) : state;
  // The received set is still being read.
  if (isEarly && before !== undefined && before.standing === undefined) return unchanged(next);
  const role: Candidate = {
    role: "preCandidate",
    term,
    // Keep earlier votes: a response may still be in transit, and this member's set only grows.
    votes: before?.votes ?? [],
    transfer: 0,
    cause: state.cause ?? "leader-silent",
    since,
  };
  const asking: State = { ...next, role, ballot: undefined };
  return [asking, [verb(asking, { verb: "readReceived" })]];
}

/**
 * A voter with a longer promise to the unresponsive leader ignores pre-votes until that promise expires, at
 * the latest after the maximum promise. Waiting for another election timeout would cost up to a second more.
 */
const askSoon = (state: State, { now, chance }: Input): State =>
  deadline(state, { election: now + state.tuning.heartbeatMs * (1 + chance) });

/**
 * `autoFailover` does not apply to clusters that cannot fail over without all their members, because they
 * still need a leader after a restart.
 */
function standsAnyway({ durable: { config } }: State): boolean {
  if (config === undefined) return false;
  return dataVoters(config).length === 1 || (config.voters.length === 2 && config.witnesses.length === 0);
}

/** The received set has been read without stopping the receiver. Finds out whether this member could win. */
export function askPreVotes(state: State, input: Input): Step {
  const { role, durable } = state;
  if (role.role !== "preCandidate" || role.standing !== undefined) return unchanged(state);
  const standing = logSummaryOf(durable, state.received);
  const next: State = { ...state, role: withVote({ ...role, standing }, durable.memberId) };
  const asks = otherVoters(next).map((to) =>
    send(next, to, { type: "preVote", ...candidacy(next, role, standing) }),
  );
  return chain([next, asks], (current) => countPreVotes(current, input));
}

export function onPreVoteReply(state: State, reply: PreVoteReply, input: Input): Step {
  const { config, clusterId } = reply;
  const learnt = config === undefined ? unchanged(state) : learnConfig(state, clusterId, config, input);
  return chain(learnt, (current) => onPreVoteAnswer(current, reply, input));
}

function onPreVoteAnswer(state: State, reply: PreVoteReply, input: Input): Step {
  if (reply.term > state.durable.term) return enterHigherTerm(state, reply.term, input);
  const { role } = state;
  if (role.role === "follower") return unchanged(onLeaderless(state, reply));
  if (role.role !== "preCandidate" || reply.askedTerm !== role.term || !reply.granted)
    return unchanged(state);
  return countPreVotes({ ...state, role: withVote(role, reply.from) }, input);
}

function countPreVotes(state: State, input: Input): Step {
  const { role } = state;
  if (role.role !== "preCandidate" || !isMajority(state, role)) return unchanged(state);
  if (awaitsFuller(state, role, input)) return unchanged(state);
  return becomeCandidate(state, role, input);
}

/** Enters the next term, votes for this member and stops the receiver. */
export function becomeCandidate(
  state: State,
  { transfer, cause, given }: Pick<Candidate, "transfer" | "cause" | "given">,
  input: Input,
): Step {
  const term = state.durable.term + 1;
  return verbsFirst(persist(state, { term, vote: state.durable.memberId }), (current) => {
    const role: Candidate = { role: "candidate", term, votes: [], transfer, cause, given, since: input.now };
    const next = rearmElection({ ...current, role, ballot: undefined, preVotes: [] }, input);
    return [next, [verb(next, { verb: "stopReceiver", ...(given && { awaits: given.holds }) })]];
  });
}

/** The receiver has stopped, so the received set is final. Requests votes with that set. */
export function askVotes(state: State, input: Input): Step {
  const { role, durable } = state;
  if (role.role !== "candidate" || role.standing !== undefined) return unchanged(state);
  const standing = logSummaryOf(durable, state.received);
  const given = role.given && containsText(standing.received, role.given.holds) ? role.given : undefined; // I11
  const voted: Candidate = { ...role, standing, votes: [durable.memberId, ...(given ? [given.by] : [])] };
  const next: State = { ...state, role: voted };
  const spared = given ? [given.by, ...given.turned] : [];
  const asked = isMajority(next, voted) ? [] : otherVoters(next).filter((id) => !spared.includes(id));
  const asks = asked.map((to) => send(next, to, { type: "vote", ...candidacy(next, role, standing) }));
  return chain([next, asks], (current) => countVotes(current, input));
}

export function onVoteReply(state: State, reply: VoteReply, input: Input): Step {
  if (reply.term > state.durable.term) return enterHigherTerm(state, reply.term, input);
  const { role } = state;
  if (role.role !== "candidate" || reply.term !== role.term || !reply.granted) return unchanged(state);
  return countVotes({ ...state, role: withVote(role, reply.from) }, input);
}

function countVotes(state: State, input: Input): Step {
  const { role } = state;
  if (role.role !== "candidate" || role.standing === undefined || !isMajority(state, role))
    return unchanged(state);
  return becomeLeader(state, role, input);
}

/**
 * The leader has given up this term and chosen this member to succeed it (protocol.md, Leadership transfer).
 */
export function onTimeoutNow(state: State, { term, cause, from, votedIf }: TimeoutNow, input: Input): Step {
  if (term !== state.durable.term || !canStand(state) || state.role.role !== "follower")
    return unchanged(state);
  if (isBackingOff(state, input)) return unchanged(state);
  const turned = state.role.heard?.turn?.members ?? [];
  const given = votedIf === undefined ? undefined : { by: from, holds: votedIf, turned };
  return becomeCandidate(state, { transfer: term, cause, given }, input);
}

/**
 * The leader of an asynchronous cluster abandoned its switchover (transfer.ts), because no other member has
 * every commit.
 */
export function standAgain(state: State, input: Input): Step {
  const { successor, durable } = state;
  if (successor?.id !== durable.memberId) return unchanged(state);
  const next: State = { ...state, successor: undefined };
  return successor.term === durable.term && canStand(next)
    ? becomeCandidate(next, { transfer: successor.term, cause: successor.cause }, input)
    : unchanged(next);
}

/**
 * A late response with a higher term must not make a follower leave a leader whose lease depends on it (I7).
 */
function enterHigherTerm(state: State, term: Term, input: Input): Step {
  if (state.role.role !== "leader" && leaderIsAlive(state, 0, input)) return unchanged(state);
  return isVoter(state) ? enterTerm(state, term, input) : unchanged(state);
}

const withVote = (role: Candidate, from: string): Candidate => ({
  ...role,
  votes: [...new Set([...role.votes, from])],
});

function isMajority(state: State, { votes }: Candidate): boolean {
  const voters = votersOf(state);
  return votes.filter((id) => voters.includes(id)).length >= electionQuorum(voters.length);
}
