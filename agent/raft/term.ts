/** Terms: entering a higher one, and how a leader steps down. */
import { askNextLeader } from "./cloning";
import { earlierPromiseUntil, waitFactor, promisedUntil } from "./votePromise";
import { electionDelay } from "./timing";
import { verbsFirst, chain, deadline, follower, persist, unchanged, verb } from "./state";
import type { Input, MemberId, Message, State, Step, Term } from "./types";

/**
 * Any message of a higher term: fence, stop the receiver, persist, then act (protocol.md, Election). A
 * receiver may only be connected to the leader of the term on disk (I8), so it stops whichever member sent
 * the message.
 */
export function enterTerm(state: State, term: Term, input: Input): Step {
  if (term <= state.durable.term) return unchanged(state); // I3
  return chain(resign(state, `term ${term} was seen`, input), (resigned) =>
    verbsFirst(persist(resigned, { term, vote: undefined }), (now) => {
      const next: State = { ...now, role: follower(), ballot: undefined, preVotes: [] };
      const stop = next.mysqld === "running" && !next.fencing;
      return [rearmElection(askNextLeader(next), input), stop ? [verb(next, { verb: "stopReceiver" })] : []];
    }),
  );
}

/**
 * A leader steps down: gate closed, mysqld fenced. It is silent from here on (one-way heartbeats would hold
 * off every election) and never leads this term again. A follower is left as it is, but a writable mysqld is
 * fenced.
 */
export function resign(state: State, reason: string, input: Input): Step {
  if (state.role.role !== "leader") return fence(state);
  const { term } = state.durable;
  return chain([state, [{ do: "closeGate" }]], fence, (now) => [
    rearmElection({ ...now, role: follower(), deadlines: withoutLeadership(now) }, input),
    [{ do: "announce", event: { what: "Fenced", term, reason } }],
  ]);
}

function withoutLeadership({ deadlines }: State): State["deadlines"] {
  return { ...deadlines, heartbeat: undefined, lease: undefined, transfer: undefined, turn: undefined };
}

/** Fences a mysqld that may be writable, once; `fenced` will come. */
export function fence(state: State): Step {
  if (!state.writable || state.fencing || state.mysqld === "down") return unchanged(state);
  const health = { ...state.health, serving: false };
  return [{ ...state, fencing: true, health }, [verb(state, { verb: "fence" })]];
}

/** The next candidacy is a random election timeout away. */
export function rearmElection(state: State, input: Input): State {
  return deadline(state, { election: electionAt(state, input) });
}

/** Ends a candidacy; members that are no candidates are left as they are. */
export function standDown(state: State, input: Input): State {
  const { role } = state.role;
  return role === "preCandidate" || role === "candidate"
    ? rearmElection({ ...state, role: follower() }, input)
    : state;
}

/** Not before its promises have ended, to the leader or, before it was started, to another. */
export const electionAt = (state: State, { now, chance }: Input): number =>
  Math.max(
    now + electionDelay(state.tuning, chance) * waitFactor(state, now),
    promisedUntil(state),
    earlierPromiseUntil(state),
  );

/** The next candidacy is near: this member holds more than the last candidate. */
export function standSoon(state: State, { now, chance }: Input): State {
  return deadline(state, { election: now + 2 + Math.floor(chance * 15) });
}

/**
 * Whether pre-votes and votes must be ignored, with their term: the leader is alive as far as this member
 * knows, or the member started too recently to know (a vote could overtake a lease, I7). A hand-over by the
 * leader itself (`transfer` = its term) lifts it.
 */
export function leaderIsAlive(state: State, transfer: Term, { now }: Input): boolean {
  if (transfer > 0 && transfer === state.durable.term) return false;
  if (now < Math.max(state.startedAt + state.tuning.electionMinMs, earlierPromiseUntil(state))) return true;
  if (state.role.role === "leader") return state.role.leaseUntil > now;
  return now < promisedUntil(state);
}

/** Whether the sender is a voter in the present configuration: other votes do not count (I6). */
export function fromVoter(state: State, { from }: Pick<Message, "from">): boolean {
  return state.durable.config?.voters.includes(from) ?? false;
}

/** Leader this member follows in its term. */
export function leaderOf(state: State): MemberId | undefined {
  if (state.role.role === "leader") return state.durable.memberId;
  return state.role.role === "follower" ? state.role.leader : undefined;
}
