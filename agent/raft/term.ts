/** Entering a higher term, and stepping down as leader. */
import { askNextLeader } from "./cloning";
import { earlierPromiseUntil, waitFactor, promisedUntil } from "./votePromise";
import { electionDelay } from "./timing";
import { verbsFirst, chain, deadline, follower, persist, unchanged, verb } from "./state";
import type { Input, MemberId, Message, State, Step, Term } from "./types";

/**
 * On any message with a higher term, the member fences mysqld, stops its receiver and persists the term
 * before doing anything else (protocol.md, Election). A receiver may be connected only to the leader of the
 * persisted term (I8), so it stops regardless of which member sent the message.
 */
export function enterTerm(state: State, term: Term, input: Input): Step {
  if (term <= state.durable.term) return unchanged(state); // I3
  return chain(resign(state, `another member has started the newer term ${term}`, input), (resigned) =>
    verbsFirst(persist(resigned, { term, vote: undefined }), (current) => {
      const next: State = { ...current, role: follower(), ballot: undefined, preVotes: [] };
      const stop = next.mysqld === "running" && !next.fencing;
      return [rearmElection(askNextLeader(next), input), stop ? [verb(next, { verb: "stopReceiver" })] : []];
    }),
  );
}

/**
 * A leader closes its gate and fences mysqld. It stops sending heartbeats, which across a one-way partition
 * would prevent every election, and never leads in this term again. Any other member keeps its role, but a
 * writable mysqld is still fenced.
 */
export function resign(state: State, reason: string, input: Input): Step {
  if (state.role.role !== "leader") return fence(state);
  const { term } = state.durable;
  return chain([state, [{ do: "closeGate" }]], fence, (current) => [
    rearmElection({ ...current, role: follower(), deadlines: withoutLeadership(current) }, input),
    [{ do: "announce", event: { what: "Fenced", term, reason } }],
  ]);
}

function withoutLeadership({ deadlines }: State): State["deadlines"] {
  return { ...deadlines, heartbeat: undefined, lease: undefined, transfer: undefined, turn: undefined };
}

/** Fences a mysqld that may be writable, unless that is already in progress. The result is `fenced`. */
export function fence(state: State): Step {
  if (!state.writable || state.fencing || state.mysqld === "down") return unchanged(state);
  const health = { ...state.health, serving: false };
  return [{ ...state, fencing: true, health }, [verb(state, { verb: "fence" })]];
}

/** Schedules the next candidacy after a random election timeout. */
export function rearmElection(state: State, input: Input): State {
  return deadline(state, { election: electionAt(state, input) });
}

/** Has no effect on a member that is not a candidate. */
export function standDown(state: State, input: Input): State {
  const { role } = state.role;
  return role === "preCandidate" || role === "candidate"
    ? rearmElection({ ...state, role: follower() }, input)
    : state;
}

/**
 * The deadline is never before the member's promises expire, including one made before this process started.
 */
export const electionAt = (state: State, { now, chance }: Input): number =>
  Math.max(
    now + electionDelay(state.tuning, chance) * waitFactor(state, now),
    promisedUntil(state),
    earlierPromiseUntil(state),
  );

/**
 * Used when this member should be the next candidate, for example because it has more transactions than the
 * last one.
 */
export function standSoon(state: State, { now, chance }: Input): State {
  return deadline(state, { election: now + 2 + Math.floor(chance * 15) });
}

/**
 * Checks whether pre-votes and votes must be ignored, including their term. They must be if the leader is
 * alive as far as this member knows, or if the member started too recently to know, because a vote could
 * elect a new leader before the lease expires (I7). The exception is a transfer that the leader itself
 * started, where `transfer` is its term.
 */
export function leaderIsAlive(state: State, transfer: Term, { now }: Input): boolean {
  if (transfer > 0 && transfer === state.durable.term) return false;
  if (now < Math.max(state.startedAt + state.tuning.electionMinMs, earlierPromiseUntil(state))) return true;
  if (state.role.role === "leader") return state.role.leaseUntil > now;
  return now < promisedUntil(state);
}

/** Checks whether the sender is a voter in the current configuration. Other votes do not count (I6). */
export function fromVoter(state: State, { from }: Pick<Message, "from">): boolean {
  return state.durable.config?.voters.includes(from) ?? false;
}

/** Returns the leader of the current term, if this member knows it. */
export function leaderOf(state: State): MemberId | undefined {
  if (state.role.role === "leader") return state.durable.memberId;
  return state.role.role === "follower" ? state.role.leader : undefined;
}
