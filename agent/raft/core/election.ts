/** The candidate's side of an election: timeout, pre-vote, candidacy and result (protocol.md, Election). */
import { computeElectionQuorum } from "../../../api/plan/quorum";
import { adoptMissedAddition, adoptNewerConfig, announceConfig } from "./bootstrap";
import { buildVoteRequestFields, containsGtidText, buildLogSummary } from "./logComparison";
import {
  runWhilePersisting,
  chainSteps,
  listDataVoters,
  withDeadlines,
  isVoter,
  listOtherVoters,
  persistState,
  buildSendAction,
  withoutActions,
  startMysqldAction,
  listVoters,
} from "./state";
import { getLastResortDeadline } from "./corruption";
import { detachFromLeader } from "./dataSwap";
import { isInElectionBackoff, scheduleElectionAfterBackoff } from "./electionBackOff";
import { becomeLeader } from "./leader";
import { getStalledLeaderDeadline, isWaitingForStalledLeader, postponeElection } from "./leaderStall";
import { shouldAwaitRemainingVoters, getFailoverWaitDeadline } from "./lossy";
import { getMaxVotePromiseMs } from "./votePromise";
import { enterTerm, mayLeaderBeAlive, resetElectionTimer } from "./term";
import { recordLeaderlessVoter } from "./startWithTail";
import { canBeCandidate, onPreVoteRequest } from "./vote";
import type {
  CandidateRole,
  RaftStepInput,
  PreVoteReply,
  PreVoteRequest,
  RaftState,
  RaftStepResult,
  RaftTerm,
  TimeoutNowMessage,
  VoteReply,
} from "./types";

/** The election timeout has passed without a leader, or it is time to repeat a pre-vote. */
export function onElectionTimeout(state: RaftState, input: RaftStepInput): RaftStepResult {
  const next = resetElectionTimer(state, input);
  if (next.intent?.isSwapPending === true) return detachFromLeader(next);
  if (next.role.role === "leader" || next.intent?.stopped === true) return withoutActions(next);
  if (!canBeCandidate(next)) return announceConfig(next);
  if (isWaitingForStalledLeader(next, input))
    return withoutActions(postponeElection(next, getStalledLeaderDeadline(next), input));
  if (isInElectionBackoff(next, input)) return scheduleElectionAfterBackoff(next);
  const awaited = getFailoverWaitDeadline(next);
  if (awaited > input.now) return withoutActions(withDeadlines(next, { election: awaited }));
  if (!next.tuning.autoFailover && !electsWithoutAutoFailover(next)) return withoutActions(next);
  const { leaderlessSince = input.now } = next;
  const due = getLastResortDeadline(next, leaderlessSince);
  return due > input.now
    ? withoutActions(postponeElection({ ...next, leaderlessSince }, due, input))
    : startPreVote({ ...next, leaderlessSince }, input);
}

/** Starts a pre-vote, or repeats it for the same term. */
function startPreVote(state: RaftState, input: RaftStepInput): RaftStepResult {
  const term = state.durable.term + 1;
  const before = state.role.role === "preCandidate" && state.role.term === term ? state.role : undefined;
  const startedAt = before?.startedAt ?? input.now;
  const isEarly = input.now - startedAt < getMaxVotePromiseMs(state.tuning);
  const next = isEarly ? schedulePreVoteRetry(state, input) : state;
  // The received set is still being read.
  if (isEarly && before !== undefined && before.logSummary === undefined) return withoutActions(next);
  const role: CandidateRole = {
    role: "preCandidate",
    term,
    // Keep earlier votes: a response may still be in transit, and this member's set only grows.
    votes: before?.votes ?? [],
    transferTerm: 0,
    cause: state.electionCause ?? "leader-silent",
    startedAt,
  };
  const asking: RaftState = { ...next, role, pendingVote: undefined };
  return [asking, [startMysqldAction(asking, { name: "readReceived" })]];
}

/**
 * A voter with a longer promise to the unresponsive leader ignores pre-votes until that promise expires, at
 * the latest after the maximum promise. Waiting for another election timeout would cost up to a second more.
 */
const schedulePreVoteRetry = (state: RaftState, { now, random }: RaftStepInput): RaftState =>
  withDeadlines(state, { election: now + state.tuning.heartbeatMs * (1 + random) });

/**
 * `autoFailover` does not apply to clusters that cannot fail over without all their members, because they
 * still need a leader after a restart.
 */
function electsWithoutAutoFailover({ durable: { config } }: RaftState): boolean {
  if (config === undefined) return false;
  return listDataVoters(config).length === 1 || (config.voters.length === 2 && config.witnesses.length === 0);
}

/** The received set has been read without stopping the receiver. Finds out whether this member could win. */
export function requestPreVotes(state: RaftState, input: RaftStepInput): RaftStepResult {
  const { role, durable } = state;
  if (role.role !== "preCandidate" || role.logSummary !== undefined) return withoutActions(state);
  const logSummary = buildLogSummary(durable, state.received);
  const next: RaftState = { ...state, role: withVote({ ...role, logSummary }, durable.memberId) };
  const requests = listOtherVoters(next).map((to) =>
    buildSendAction(next, to, {
      type: "preVote",
      ...buildVoteRequestFields(next, role, logSummary),
      config: durable.config,
    }),
  );
  return chainSteps([next, requests], (current) => countPreVotes(current, input));
}

export function adoptConfigAndAnswerPreVote(
  state: RaftState,
  request: PreVoteRequest,
  input: RaftStepInput,
): RaftStepResult {
  const learnt = adoptMissedAddition(state, request, input);
  return chainSteps(learnt, (current) => onPreVoteRequest(current, request, input));
}

export function onPreVoteReply(state: RaftState, reply: PreVoteReply, input: RaftStepInput): RaftStepResult {
  const { config, clusterId } = reply;
  const learnt =
    config === undefined ? withoutActions(state) : adoptNewerConfig(state, clusterId, config, input);
  return chainSteps(learnt, (current) => recordPreVote(current, reply, input));
}

function recordPreVote(state: RaftState, reply: PreVoteReply, input: RaftStepInput): RaftStepResult {
  if (reply.term > state.durable.term) return enterHigherTerm(state, reply.term, input);
  const { role } = state;
  if (role.role === "follower") return withoutActions(recordLeaderlessVoter(state, reply));
  if (role.role !== "preCandidate" || reply.askedTerm !== role.term || !reply.granted)
    return withoutActions(state);
  return countPreVotes({ ...state, role: withVote(role, reply.from) }, input);
}

function countPreVotes(state: RaftState, input: RaftStepInput): RaftStepResult {
  const { role } = state;
  if (role.role !== "preCandidate" || !isMajority(state, role)) return withoutActions(state);
  if (shouldAwaitRemainingVoters(state, role, input)) return withoutActions(state);
  return becomeCandidate(state, role, input);
}

/** Enters the next term, votes for this member and stops the receiver. */
export function becomeCandidate(
  state: RaftState,
  { transferTerm, cause, transferVote }: Pick<CandidateRole, "transferTerm" | "cause" | "transferVote">,
  input: RaftStepInput,
): RaftStepResult {
  const term = state.durable.term + 1;
  return runWhilePersisting(persistState(state, { term, vote: state.durable.memberId }), (current) => {
    const role: CandidateRole = {
      role: "candidate",
      term,
      votes: [],
      transferTerm,
      cause,
      transferVote,
      startedAt: input.now,
    };
    const next = resetElectionTimer({ ...current, role, pendingVote: undefined, preVotes: [] }, input);
    const awaited = transferVote && { awaitedGtids: transferVote.requiredGtids };
    return [next, [startMysqldAction(next, { name: "stopReceiver", ...awaited })]];
  });
}

/** The receiver has stopped, so the received set is final. Requests votes with that set. */
export function requestVotes(state: RaftState, input: RaftStepInput): RaftStepResult {
  const { role, durable } = state;
  if (role.role !== "candidate" || role.logSummary !== undefined) return withoutActions(state);
  const logSummary = buildLogSummary(durable, state.received);
  const given =
    role.transferVote && containsGtidText(logSummary.received, role.transferVote.requiredGtids)
      ? role.transferVote
      : undefined; // I11
  const voted: CandidateRole = {
    ...role,
    logSummary,
    votes: [durable.memberId, ...(given ? [given.voter] : [])],
  };
  const next: RaftState = { ...state, role: voted };
  const skipped = given ? [given.voter, ...given.repointedVoters] : [];
  const recipients = isMajority(next, voted)
    ? []
    : listOtherVoters(next).filter((id) => !skipped.includes(id));
  const requests = recipients.map((to) =>
    buildSendAction(next, to, { type: "vote", ...buildVoteRequestFields(next, role, logSummary) }),
  );
  return chainSteps([next, requests], (current) => countVotes(current, input));
}

export function onVoteReply(state: RaftState, reply: VoteReply, input: RaftStepInput): RaftStepResult {
  if (reply.term > state.durable.term) return enterHigherTerm(state, reply.term, input);
  const { role } = state;
  if (role.role !== "candidate" || reply.term !== role.term || !reply.granted) return withoutActions(state);
  return countVotes({ ...state, role: withVote(role, reply.from) }, input);
}

function countVotes(state: RaftState, input: RaftStepInput): RaftStepResult {
  const { role } = state;
  if (role.role !== "candidate" || role.logSummary === undefined || !isMajority(state, role))
    return withoutActions(state);
  return becomeLeader(state, role, input);
}

/**
 * The leader has given up this term and chosen this member to succeed it (protocol.md, Leadership transfer).
 */
export function onTimeoutNow(
  state: RaftState,
  { term, cause, from, votedIf, isYielding }: TimeoutNowMessage,
  input: RaftStepInput,
): RaftStepResult {
  if (term !== state.durable.term || !canBeCandidate(state) || state.role.role !== "follower")
    return withoutActions(state);
  if (isInElectionBackoff(state, input)) return withoutActions(state);
  const repointedVoters = state.role.lastHeartbeat?.turn?.members ?? [];
  const transferVote =
    votedIf === undefined ? undefined : { voter: from, requiredGtids: votedIf, repointedVoters };
  return becomeCandidate(
    { ...state, hasLeaderYielded: isYielding },
    { transferTerm: term, cause, transferVote },
    input,
  );
}

/**
 * The leader of an asynchronous cluster abandoned its switchover (transfer.ts), because no other member has
 * every commit.
 */
export function reelectAfterAbandonedSwitchover(state: RaftState, input: RaftStepInput): RaftStepResult {
  const { successor, durable } = state;
  if (successor?.id !== durable.memberId) return withoutActions(state);
  const next: RaftState = { ...state, successor: undefined };
  return successor.term === durable.term && canBeCandidate(next)
    ? becomeCandidate(next, { transferTerm: successor.term, cause: successor.electionCause }, input)
    : withoutActions(next);
}

/**
 * A late response with a higher term must not make a follower leave a leader whose lease depends on it (I7).
 */
function enterHigherTerm(state: RaftState, term: RaftTerm, input: RaftStepInput): RaftStepResult {
  if (state.role.role !== "leader" && mayLeaderBeAlive(state, 0, input)) return withoutActions(state);
  return isVoter(state) ? enterTerm(state, term, input) : withoutActions(state);
}

const withVote = (role: CandidateRole, from: string): CandidateRole => ({
  ...role,
  votes: [...new Set([...role.votes, from])],
});

function isMajority(state: RaftState, { votes }: CandidateRole): boolean {
  const voters = listVoters(state);
  return votes.filter((id) => voters.includes(id)).length >= computeElectionQuorum(voters.length);
}
