/**
 * The voter's side of pre-votes and votes (protocol.md, Election).
 *
 * A member votes only under three conditions. Its receiver is stopped, so that the compared set cannot grow
 * afterwards. Its mysqld is fenced, so that no voter outside the electing majority can still acknowledge its
 * commits. And the vote is on disk, so that a crash cannot make it vote twice.
 */
import { buildRequiredLog, classifyMissingFromCandidate } from "./harmless";
import { isWaitingForStalledLeader } from "./leaderStall";
import { isNewerConfig, dominatesLog, buildLogSummary } from "./logComparison";
import {
  chainSteps,
  createFollowerRole,
  isVoter,
  isWitness,
  persistState,
  buildSendAction,
  withoutActions,
  startMysqldAction,
} from "./state";
import {
  enterTerm,
  fenceIfWritable,
  isFromVoter,
  mayLeaderBeAlive,
  resetElectionTimer,
  scheduleImmediateElection,
} from "./term";
import { cannotHelpElect, isLeaderlessProbe, onVoteRequestWhileDown } from "./startWithTail";
import type {
  RaftConfiguration,
  RaftStepInput,
  PreVoteRequest,
  RaftState,
  RaftStepResult,
  VoteRequest,
} from "./types";

/** A pre-vote changes nothing. It is decided from the current set, without stopping the receiver. */
export function onPreVoteRequest(
  state: RaftState,
  request: PreVoteRequest,
  input: RaftStepInput,
): RaftStepResult {
  // A candidate with an old configuration may not know that it was removed.
  if (isVoter(state) && !isFromVoter(state, request) && getNewerConfig(state, request).config !== undefined)
    return [state, [buildPreVoteReply(state, request, false)]];
  if (!isVoter(state) || !isFromVoter(state, request) || mayLeaderBeAlive(state, request.transfer, input))
    return withoutActions(state);
  if (isWaitingForStalledLeader(state, input)) return withoutActions(state);
  if (request.term <= state.durable.term) return [state, [buildPreVoteReply(state, request, false)]];
  if (votesWithoutSet(state))
    return [state, [buildPreVoteReply(state, request, isCandidateAcceptable(state, request))]];
  // A member that cannot read its set grants nothing. It still replies, because the candidate may need to
  // know that this member has no leader either (startWithTail.ts).
  if (state.mysqld !== "running")
    return [onVoteRequestWhileDown(state, request, input), [buildPreVoteReply(state, request, false)]];
  // A probe cannot win, and its reply must not wait for a mysqld that is slow to stop its receiver.
  if (isLeaderlessProbe(request) && state.received !== "")
    return [state, [buildPreVoteReply(state, request, false)]];
  const preVotes = [...state.preVotes.filter(({ from }) => from !== request.from), request];
  return [{ ...state, preVotes }, [startMysqldAction(state, { name: "readReceived" })]];
}

/** Replies to the pre-votes that were waiting for `state.received` to be read. */
export function replyToPendingPreVotes(state: RaftState, input: RaftStepInput): RaftStepResult {
  const answer = (current: RaftState, request: PreVoteRequest): RaftStepResult => {
    if (mayLeaderBeAlive(current, request.transfer, input)) return withoutActions(current);
    const granted =
      request.term > current.durable.term &&
      isCandidateAcceptable(current, request) &&
      !winsTieBreak(current, request);
    const next = granted
      ? withdrawPreCandidacy(current, input)
      : shouldCampaignInstead(current, request)
        ? scheduleImmediateElection(current, input)
        : current;
    const reply: RaftStepResult = [next, [buildPreVoteReply(next, request, granted)]];
    return granted
      ? reply
      : chainSteps(reply, (after) => classifyMissingFromCandidate(after, request.standing));
  };
  const steps = state.preVotes.map((request) => (current: RaftState) => answer(current, request));
  return chainSteps([{ ...state, preVotes: [] }, []], ...steps);
}

/** A member that is already a candidate would only lose its votes by starting again. */
const shouldCampaignInstead = (state: RaftState, request: PreVoteRequest): boolean =>
  state.role.role !== "candidate" && isBetterCandidate(state, request);

/** Two candidates with the same data would split the vote, so the lower ID has priority, unless it is corrupt. */
function winsTieBreak(state: RaftState, { from, standing }: PreVoteRequest): boolean {
  const { role, durable, isCorrupt } = state;
  const equal =
    role.role === "preCandidate" && role.logSummary !== undefined && dominatesLog(role.logSummary, standing);
  return equal && durable.memberId < from && isCorrupt !== true;
}

function withdrawPreCandidacy(state: RaftState, input: RaftStepInput): RaftState {
  return state.role.role === "preCandidate"
    ? resetElectionTimer({ ...state, role: createFollowerRole() }, input)
    : state;
}

/** Fences mysqld and stops the receiver, and replies only when both have finished. */
export function onVoteRequest(state: RaftState, request: VoteRequest, input: RaftStepInput): RaftStepResult {
  if (!isVoter(state) || !isFromVoter(state, request) || mayLeaderBeAlive(state, request.transfer, input))
    return withoutActions(state);
  if (request.term < state.durable.term) return [state, [buildVoteReply(state, request, false)]];
  const entered = request.term > state.durable.term; // Entering the term already stops the receiver.
  return chainSteps(enterTerm(state, request.term, input), (current) =>
    prepareToVote(current, request, entered, input),
  );
}

/**
 * Some members vote without a received set. A witness has none. An abstaining member votes by who won earlier
 * terms, and has no receiver while its mysqld is down. Without this rule, a power loss on all members would
 * prevent every election, with clones waiting for a leader and candidates waiting for votes. After a failed
 * action, `down` means only that mysqld is not known to be running (I8).
 */
function votesWithoutSet(state: RaftState): boolean {
  // No receiver has run since a power loss, even if attempts to recover the data have failed.
  const hasNoReceiver = state.failures === 0 || state.durable.recoverable === true;
  return isWitness(state) || (state.durable.abstain && state.mysqld === "down" && hasNoReceiver);
}

/**
 * Checks whether an election that started now could count on this member. Safety never depends on the result.
 */
export function canVote(state: RaftState): boolean {
  const { durable, mysqld, shuttingDown } = state;
  return !shuttingDown && (votesWithoutSet(state) || (mysqld === "running" && !durable.abstain));
}

function prepareToVote(
  state: RaftState,
  request: VoteRequest,
  stopping: boolean,
  input: RaftStepInput,
): RaftStepResult {
  const { vote } = state.durable;
  if (vote !== undefined || state.role.role !== "follower" || state.role.leader !== undefined) {
    // I4: a repeated request from the candidate that has the vote gets the same reply. The exception is the
    // last leader, whose vote may have been conditional (transfer.ts). Once the term has a leader, votes no
    // longer count, and the receiver must not be stopped because no heartbeat would restart it.
    return [
      state,
      [buildVoteReply(state, request, vote === request.from && !mayHaveVotedConditionally(state))],
    ];
  }
  if (state.pendingVote !== undefined) return withoutActions(state);
  if (votesWithoutSet(state))
    return decidePendingVote({ ...state, pendingVote: { request, stage: "stopping" } }, input);
  if (state.writable || state.fencing)
    return fenceIfWritable({ ...state, pendingVote: { request, stage: "waiting" } });
  if (state.mysqld === "running") {
    const next: RaftState = { ...state, pendingVote: { request, stage: "stopping" } };
    return [next, stopping ? [] : [startMysqldAction(state, { name: "stopReceiver" })]];
  }
  // A member whose mysqld is down cannot reply.
  return state.mysqld === "starting"
    ? [{ ...state, pendingVote: { request, stage: "waiting" } }, []]
    : withoutActions(onVoteRequestWhileDown(state, request, input));
}

const mayHaveVotedConditionally = ({ durable: { lastWonTerm, term } }: RaftState): boolean =>
  lastWonTerm > 0 && lastWonTerm === term - 1;

/**
 * Called when fencing is confirmed or mysqld has started. The receiver may still be running if only the agent
 * restarted.
 */
export function continuePendingVote(state: RaftState): RaftStepResult {
  if (state.pendingVote?.stage !== "waiting") return withoutActions(state);
  if (state.mysqld !== "running") return [{ ...state, pendingVote: undefined }, []];
  return [
    { ...state, pendingVote: { ...state.pendingVote, stage: "stopping" } },
    [startMysqldAction(state, { name: "stopReceiver" })],
  ];
}

/** Grants or rejects the vote. `state.received` must have been read with the receiver stopped. */
export function decidePendingVote(state: RaftState, input: RaftStepInput): RaftStepResult {
  const { pendingVote, durable } = state;
  if (pendingVote === undefined || pendingVote.stage !== "stopping") return withoutActions(state);
  const withoutRequest: RaftState = { ...state, pendingVote: undefined };
  const { request } = pendingVote;
  if (request.term !== durable.term || durable.vote !== undefined) return withoutActions(withoutRequest); // Superseded.
  if (!isCandidateAcceptable(withoutRequest, request)) {
    const next = isBetterCandidate(withoutRequest, request)
      ? scheduleImmediateElection({ ...withoutRequest, electionCause: request.cause }, input)
      : withoutRequest;
    return chainSteps([next, [buildVoteReply(next, request, false)]], (current) =>
      classifyMissingFromCandidate(current, request.standing),
    );
  }
  return chainSteps(
    persistState(resetElectionTimer(withoutRequest, input), { vote: request.from }),
    (current) => [
      current,
      [buildVoteReply(current, request, true)], // I3, I4: persisted before the reply is sent.
    ],
  );
}

/**
 * I11. An abstaining member cannot compare sets, because it lost transactions that it acknowledged. It
 * accepts a candidate that won a term at least as high as the last term in which it received or was leader,
 * since that winner had every earlier acknowledged commit. It also accepts a candidate with the barrier of a
 * later term.
 */
function isCandidateAcceptable(state: RaftState, request: PreVoteRequest | VoteRequest): boolean {
  const candidateConfig = { term: request.configTerm, version: request.configVersion };
  const { config, abstain, receivedTerm, lastWonTerm } = state.durable;
  if (config !== undefined && isNewerConfig(config, candidateConfig)) return false;
  if (isWitness(state)) return true;
  if (abstain) {
    const last = Math.max(receivedTerm, lastWonTerm);
    return request.won >= last || request.standing.lastTerm > last;
  }
  return dominatesLog(request.standing, buildRequiredLog(state));
}

/** Checks whether this member should be the candidate instead. */
function isBetterCandidate(state: RaftState, request: PreVoteRequest | VoteRequest): boolean {
  return (
    canBeCandidate(state) && dominatesLog(buildLogSummary(state.durable, state.received), request.standing)
  );
}

/**
 * A member cannot be a candidate if, for example, mysqld is not running or it is abstaining or diverged
 * (protocol.md, Election).
 */
export function canBeCandidate(state: RaftState): boolean {
  const { abstain, errantGtids, cloning } = state.durable;
  if (state.health.isApplierStopped === true) return false; // It could never finish its drain.
  const able = state.mysqld === "running" && !state.writable && !state.fencing && !state.shuttingDown;
  return able && isVoter(state) && !isWitness(state) && !abstain && !cloning && errantGtids === "";
}

/** Any member passes on a newer configuration (Schultz et al., OPODIS 2021). */
function getNewerConfig(
  { durable: { config } }: RaftState,
  { configTerm, configVersion }: PreVoteRequest,
): { config?: RaftConfiguration } {
  const candidateConfig = { term: configTerm, version: configVersion };
  return config !== undefined && isNewerConfig(config, candidateConfig) ? { config } : {};
}

const buildPreVoteReply = (state: RaftState, request: PreVoteRequest, granted: boolean) =>
  buildSendAction(state, request.from, {
    type: "preVoteReply",
    term: state.durable.term,
    askedTerm: request.term,
    granted,
    cannotElect: cannotHelpElect(state) || undefined,
    ...getNewerConfig(state, request),
  });

const buildVoteReply = (state: RaftState, request: VoteRequest, granted: boolean) =>
  buildSendAction(state, request.from, { type: "voteReply", term: state.durable.term, granted });
