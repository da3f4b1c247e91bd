/**
 * The voter's side of pre-votes and votes (protocol.md, Election).
 *
 * A member votes only under three conditions. Its receiver is stopped, so that the compared set cannot grow
 * afterwards. Its mysqld is fenced, so that no voter outside the electing majority can still acknowledge its
 * commits. And the vote is on disk, so that a crash cannot make it vote twice.
 */
import { configNewer, dominates, logSummaryOf } from "./logComparison";
import { chain, follower, isVoter, isWitness, persist, send, unchanged, verb } from "./state";
import { enterTerm, fence, fromVoter, leaderIsAlive, rearmElection, standSoon } from "./term";
import { onMissedCandidate } from "./startWithTail";
import type { Configuration, Input, PreVote, State, Step, Vote } from "./types";

/** A pre-vote changes nothing. It is decided from the current set, without stopping the receiver. */
export function onPreVote(state: State, request: PreVote, input: Input): Step {
  // A candidate with an old configuration may not know that it was removed.
  if (isVoter(state) && !fromVoter(state, request) && newerConfig(state, request).config !== undefined)
    return [state, [preVoteReply(state, request, false)]];
  if (!isVoter(state) || !fromVoter(state, request) || leaderIsAlive(state, request.transfer, input))
    return unchanged(state);
  if (request.term <= state.durable.term) return [state, [preVoteReply(state, request, false)]];
  if (votesWithoutSet(state)) return [state, [preVoteReply(state, request, grants(state, request))]];
  // A member that cannot read its set grants nothing. It still replies, because the candidate may need to
  // know that this member has no leader either (startWithTail.ts).
  if (state.mysqld !== "running")
    return [onMissedCandidate(state, request.from, input), [preVoteReply(state, request, false)]];
  const preVotes = [...state.preVotes.filter(({ from }) => from !== request.from), request];
  return [{ ...state, preVotes }, [verb(state, { verb: "readReceived" })]];
}

/** Replies to the pre-votes that were waiting for `state.received` to be read. */
export function answerPreVotes(state: State, input: Input): Step {
  const answer = (current: State, request: PreVote): Step => {
    if (leaderIsAlive(current, request.transfer, input)) return unchanged(current);
    const granted =
      request.term > current.durable.term && grants(current, request) && !goesFirst(current, request);
    const next = granted
      ? yieldTo(current, input)
      : standsInstead(current, request)
        ? standSoon(current, input)
        : current;
    return [next, [preVoteReply(next, request, granted)]];
  };
  const steps = state.preVotes.map((request) => (current: State) => answer(current, request));
  return chain([{ ...state, preVotes: [] }, []], ...steps);
}

/** A member that is already a candidate would only lose its votes by starting again. */
const standsInstead = (state: State, request: PreVote): boolean =>
  state.role.role !== "candidate" && holdsMore(state, request);

/** Two candidates with the same data would split the vote, so the lower ID has priority. */
function goesFirst({ role, durable }: State, { from, standing }: PreVote): boolean {
  const equal =
    role.role === "preCandidate" && role.standing !== undefined && dominates(role.standing, standing);
  return equal && durable.memberId < from;
}

function yieldTo(state: State, input: Input): State {
  return state.role.role === "preCandidate" ? rearmElection({ ...state, role: follower() }, input) : state;
}

/** Fences mysqld and stops the receiver, and replies only when both have finished. */
export function onVote(state: State, request: Vote, input: Input): Step {
  if (!isVoter(state) || !fromVoter(state, request) || leaderIsAlive(state, request.transfer, input))
    return unchanged(state);
  if (request.term < state.durable.term) return [state, [voteReply(state, request, false)]];
  const entered = request.term > state.durable.term; // Entering the term already stops the receiver.
  return chain(enterTerm(state, request.term, input), (current) =>
    openBallot(current, request, entered, input),
  );
}

/**
 * Some members vote without a received set. A witness has none. An abstaining member votes by who won earlier
 * terms, and has no receiver while its mysqld is down. Without this rule, a power loss on all members would
 * prevent every election, with clones waiting for a leader and candidates waiting for votes. After a failed
 * action, `down` means only that mysqld is not known to be running (I8).
 */
function votesWithoutSet(state: State): boolean {
  return isWitness(state) || (state.durable.abstain && state.mysqld === "down" && state.failures === 0);
}

/**
 * Checks whether an election that started now could count on this member. Safety never depends on the result.
 */
export function canVote(state: State): boolean {
  const { durable, mysqld, shuttingDown } = state;
  return !shuttingDown && (votesWithoutSet(state) || (mysqld === "running" && !durable.abstain));
}

function openBallot(state: State, request: Vote, stopping: boolean, input: Input): Step {
  const { vote } = state.durable;
  if (vote !== undefined || state.role.role !== "follower" || state.role.leader !== undefined) {
    // I4: a repeated request from the candidate that has the vote gets the same reply. The exception is the
    // last leader, whose vote may have been conditional (transfer.ts). Once the term has a leader, votes no
    // longer count, and the receiver must not be stopped because no heartbeat would restart it.
    return [state, [voteReply(state, request, vote === request.from && !mayHaveGiven(state))]];
  }
  if (state.ballot !== undefined) return unchanged(state);
  if (votesWithoutSet(state)) return decide({ ...state, ballot: { request, stage: "stopping" } }, input);
  if (state.writable || state.fencing) return fence({ ...state, ballot: { request, stage: "waiting" } });
  if (state.mysqld === "running") {
    const next: State = { ...state, ballot: { request, stage: "stopping" } };
    return [next, stopping ? [] : [verb(state, { verb: "stopReceiver" })]];
  }
  // A member whose mysqld is down cannot reply.
  return state.mysqld === "starting"
    ? [{ ...state, ballot: { request, stage: "waiting" } }, []]
    : unchanged(onMissedCandidate(state, request.from, input));
}

const mayHaveGiven = ({ durable: { ledTerm, term } }: State): boolean => ledTerm > 0 && ledTerm === term - 1;

/**
 * Called when fencing is confirmed or mysqld has started. The receiver may still be running if only the agent
 * restarted.
 */
export function continueBallot(state: State): Step {
  if (state.ballot?.stage !== "waiting") return unchanged(state);
  if (state.mysqld !== "running") return [{ ...state, ballot: undefined }, []];
  return [
    { ...state, ballot: { ...state.ballot, stage: "stopping" } },
    [verb(state, { verb: "stopReceiver" })],
  ];
}

/** Grants or rejects the vote. `state.received` must have been read with the receiver stopped. */
export function decide(state: State, input: Input): Step {
  const { ballot, durable } = state;
  if (ballot === undefined || ballot.stage !== "stopping") return unchanged(state);
  const closed: State = { ...state, ballot: undefined };
  const { request } = ballot;
  if (request.term !== durable.term || durable.vote !== undefined) return unchanged(closed); // Superseded.
  if (!grants(closed, request)) {
    const next = holdsMore(closed, request) ? standSoon({ ...closed, cause: request.cause }, input) : closed;
    return [next, [voteReply(next, request, false)]];
  }
  return chain(persist(rearmElection(closed, input), { vote: request.from }), (current) => [
    current,
    [voteReply(current, request, true)], // I3, I4: persisted before the reply is sent.
  ]);
}

/**
 * I11. An abstaining member cannot compare sets, because it lost transactions that it acknowledged. It
 * accepts a candidate that won a term at least as high as the last term in which it received or was leader,
 * since that winner had every earlier acknowledged commit. It also accepts a candidate with the barrier of a
 * later term.
 */
function grants(state: State, request: PreVote | Vote): boolean {
  const asked = { term: request.configTerm, version: request.configVersion };
  const { config, abstain, receivedTerm, ledTerm } = state.durable;
  if (config !== undefined && configNewer(config, asked)) return false;
  if (isWitness(state)) return true;
  if (abstain) {
    const last = Math.max(receivedTerm, ledTerm);
    return request.won >= last || request.standing.lastTerm > last;
  }
  return dominates(request.standing, logSummaryOf(state.durable, state.received));
}

/** Checks whether this member should be the candidate instead. */
function holdsMore(state: State, request: PreVote | Vote): boolean {
  return canStand(state) && dominates(logSummaryOf(state.durable, state.received), request.standing);
}

/**
 * A member cannot be a candidate if, for example, mysqld is not running or it is abstaining or diverged
 * (protocol.md, Election).
 */
export function canStand(state: State): boolean {
  const { abstain, quarantined, cloning } = state.durable;
  const able = state.mysqld === "running" && !state.writable && !state.fencing && !state.shuttingDown;
  return able && isVoter(state) && !isWitness(state) && !abstain && !cloning && quarantined === "";
}

/** Any member passes on a newer configuration (Schultz et al., OPODIS 2021). */
function newerConfig(
  { durable: { config } }: State,
  { configTerm, configVersion }: PreVote,
): { config?: Configuration } {
  const asked = { term: configTerm, version: configVersion };
  return config !== undefined && configNewer(config, asked) ? { config } : {};
}

const preVoteReply = (state: State, request: PreVote, granted: boolean) =>
  send(state, request.from, {
    type: "preVoteReply",
    term: state.durable.term,
    askedTerm: request.term,
    granted,
    ...newerConfig(state, request),
  });

const voteReply = (state: State, request: Vote, granted: boolean) =>
  send(state, request.from, { type: "voteReply", term: state.durable.term, granted });
