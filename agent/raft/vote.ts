/**
 * The voter's side: pre-votes and votes (protocol.md, Election).
 *
 * A vote is given only with the receiver stopped, so that the set it is compared by cannot grow afterwards;
 * with mysqld fenced, so that no voter outside the electorate can still acknowledge to it; and from disk, so
 * that no crash gives it twice.
 */
import { configNewer, dominates, logSummaryOf } from "./logComparison";
import { chain, follower, isVoter, isWitness, persist, send, unchanged, verb } from "./state";
import { enterTerm, fence, fromVoter, leaderIsAlive, rearmElection, standSoon } from "./term";
import { onMissedCandidate } from "./startWithTail";
import type { Configuration, Input, PreVote, State, Step, Vote } from "./types";

/** A pre-vote changes nothing; it is answered from the set as it is. */
export function onPreVote(state: State, request: PreVote, input: Input): Step {
  // A candidate with an old configuration may have left the cluster without knowing.
  if (isVoter(state) && !fromVoter(state, request) && newerConfig(state, request).config !== undefined)
    return [state, [preVoteReply(state, request, false)]];
  if (!isVoter(state) || !fromVoter(state, request) || leaderIsAlive(state, request.transfer, input))
    return unchanged(state);
  if (request.term <= state.durable.term) return [state, [preVoteReply(state, request, false)]];
  if (votesWithoutSet(state)) return [state, [preVoteReply(state, request, grants(state, request))]];
  // A member that cannot read its set grants nothing; but the candidate may need to know that it hears no
  // leader either (startWithTail.ts).
  if (state.mysqld !== "running")
    return [onMissedCandidate(state, request.from, input), [preVoteReply(state, request, false)]];
  const preVotes = [...state.preVotes.filter(({ from }) => from !== request.from), request];
  return [{ ...state, preVotes }, [verb(state, { verb: "readReceived" })]];
}

/** Answers the pre-votes that waited for `state.received` to be read. */
export function answerPreVotes(state: State, input: Input): Step {
  const answer = (now: State, request: PreVote): Step => {
    if (leaderIsAlive(now, request.transfer, input)) return unchanged(now);
    const granted = request.term > now.durable.term && grants(now, request) && !goesFirst(now, request);
    const next = granted ? yieldTo(now, input) : standsInstead(now, request) ? standSoon(now, input) : now;
    return [next, [preVoteReply(next, request, granted)]];
  };
  const steps = state.preVotes.map((request) => (now: State) => answer(now, request));
  return chain([{ ...state, preVotes: [] }, []], ...steps);
}

/** A member that is a candidate already would only lose its votes. */
const standsInstead = (state: State, request: PreVote): boolean =>
  state.role.role !== "candidate" && holdsMore(state, request);

/** Two candidates with the same data would split the votes: the lower id goes first. */
function goesFirst({ role, durable }: State, { from, standing }: PreVote): boolean {
  const equal =
    role.role === "preCandidate" && role.standing !== undefined && dominates(role.standing, standing);
  return equal && durable.memberId < from;
}

function yieldTo(state: State, input: Input): State {
  return state.role.role === "preCandidate" ? rearmElection({ ...state, role: follower() }, input) : state;
}

/** A vote request: fence and stop the receiver first, answer when both have ended. */
export function onVote(state: State, request: Vote, input: Input): Step {
  if (!isVoter(state) || !fromVoter(state, request) || leaderIsAlive(state, request.transfer, input))
    return unchanged(state);
  if (request.term < state.durable.term) return [state, [voteReply(state, request, false)]];
  const entered = request.term > state.durable.term; // Then the receiver is being stopped already.
  return chain(enterTerm(state, request.term, input), (now) => openBallot(now, request, entered, input));
}

/**
 * Members whose answer needs no set: a witness has none; an abstainer goes by who won earlier terms, and
 * while its mysqld is down it has no receiver. Otherwise a power cut of all members would prevent every
 * election: the clone waits for a leader, the leader for votes. After a failure `down` only means "not known
 * to run" (I8).
 */
function votesWithoutSet(state: State): boolean {
  return isWitness(state) || (state.durable.abstain && state.mysqld === "down" && state.failures === 0);
}

/** Whether an election that began now could count on this member. Never for safety. */
export function canVote(state: State): boolean {
  const { durable, mysqld, shuttingDown } = state;
  return !shuttingDown && (votesWithoutSet(state) || (mysqld === "running" && !durable.abstain));
}

function openBallot(state: State, request: Vote, stopping: boolean, input: Input): Step {
  const { vote } = state.durable;
  if (vote !== undefined || state.role.role !== "follower" || state.role.leader !== undefined) {
    // I4: a repeated request of the candidate that has the vote gets the same answer. Once the term has its
    // leader, votes no longer count, and stopping the receiver for one would leave it stopped: no heartbeat
    // starts it again. The vote of the last leader may have been given on a condition (transfer.ts).
    return [state, [voteReply(state, request, vote === request.from && !mayHaveGiven(state))]];
  }
  if (state.ballot !== undefined) return unchanged(state);
  if (votesWithoutSet(state)) return decide({ ...state, ballot: { request, stage: "stopping" } }, input);
  if (state.writable || state.fencing) return fence({ ...state, ballot: { request, stage: "waiting" } });
  if (state.mysqld === "running") {
    const next: State = { ...state, ballot: { request, stage: "stopping" } };
    return [next, stopping ? [] : [verb(state, { verb: "stopReceiver" })]];
  }
  // One that is down cannot answer.
  return state.mysqld === "starting"
    ? [{ ...state, ballot: { request, stage: "waiting" } }, []]
    : unchanged(onMissedCandidate(state, request.from, input));
}

const mayHaveGiven = ({ durable: { ledTerm, term } }: State): boolean => ledTerm > 0 && ledTerm === term - 1;

/** The fence holds, or mysqld runs. After a restart of the agent alone the receiver may still be running. */
export function continueBallot(state: State): Step {
  if (state.ballot?.stage !== "waiting") return unchanged(state);
  if (state.mysqld !== "running") return [{ ...state, ballot: undefined }, []];
  return [
    { ...state, ballot: { ...state.ballot, stage: "stopping" } },
    [verb(state, { verb: "stopReceiver" })],
  ];
}

/** `state.received` was read with the receiver stopped: vote or refuse. */
export function decide(state: State, input: Input): Step {
  const { ballot, durable } = state;
  if (ballot === undefined || ballot.stage !== "stopping") return unchanged(state);
  const closed: State = { ...state, ballot: undefined };
  const { request } = ballot;
  if (request.term !== durable.term || durable.vote !== undefined) return unchanged(closed); // Overtaken.
  if (!grants(closed, request)) {
    const next = holdsMore(closed, request) ? standSoon({ ...closed, cause: request.cause }, input) : closed;
    return [next, [voteReply(next, request, false)]];
  }
  return chain(persist(rearmElection(closed, input), { vote: request.from }), (now) => [
    now,
    [voteReply(now, request, true)], // I3, I4: on disk before the answer leaves.
  ]);
}

/**
 * I11. An abstainer cannot compare: it lost what it once acknowledged. It accepts a candidate that won a term
 * not below the last one it received in or led: at its election that winner held all that was acknowledged
 * before.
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

/** Whether this member should stand for election instead. */
function holdsMore(state: State, request: PreVote | Vote): boolean {
  return canStand(state) && dominates(logSummaryOf(state.durable, state.received), request.standing);
}

/**
 * A member without a running mysqld, an abstainer and a diverged one do not stand (protocol.md, Election).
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
