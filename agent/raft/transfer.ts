/**
 * Leadership transfer and the choice of its target. A transfer is either planned (a request or a shutdown) or
 * forced (mysqld died or the lease expired).
 */
import { instanceOfMember } from "../../api/kinds/names";
import { electionQuorum } from "../../api/plan/quorum";
import { countGtid, parseGtidSet } from "../../api/mysql/gtid";
import { isAlive, safeK } from "./eligibleMembers";
import { containsText } from "./logComparison";
import {
  chain,
  dataVoters,
  deadline,
  follower,
  isClosedToClients,
  otherVoters,
  persist,
  send,
  unchanged,
  verb,
  votersOf,
} from "./state";
import { sendHeartbeats } from "./sendHeartbeats";
import { awaitsOwnData, isLossy } from "./lossy";
import { rearmElection, resign } from "./term";
import { beginTurn, callSuccessor, haveTurned, TURN_MS, turnTo, withoutTurn } from "./turnAhead";
import { waitsForZone } from "./zones";
import type { HandOverCause, Input, Leader, MemberId, Peer, State, Step } from "./types";

/** After this time, a leader that is switching over steps down without waiting further. */
export const TRANSFER_LIMIT_MS = 5_000;

/**
 * Writers must wait for the target's applier, so a replica with more lag is chosen only if there is no other.
 */
export const LAG_MAX_MS = 2_000;

/**
 * How long a closed leader waits for the target to receive the last commit. Writers are blocked meanwhile.
 */
export const CATCH_UP_MS = 1_000;

/** Returns a message that explains why a switchover is not possible now, or undefined if it is. */
export function transferRefusal(state: State, to: string | undefined, now: number): string | undefined {
  const { role, durable } = state;
  if (role.role !== "leader") return `${instanceOfMember(durable.memberId)} is not the primary`;
  if (role.phase !== "open")
    return `${instanceOfMember(durable.memberId)} is not open for writes (phase: ${role.phase}); try again when it is`;
  if (role.turn !== undefined) return `${instanceOfMember(durable.memberId)} is already switching over`;
  if (to === instanceOfMember(durable.memberId)) return `${to} is already the primary`;
  const fit = successors(state, role, now);
  if (fit.length > 0 && !mayElect(state, role, now))
    return "too few voters can elect a new primary, because some are unavailable or were just cloned; try again shortly";
  if (to === undefined)
    return fit.length > 0 ? undefined : "no replica is replicating from the primary; try again when one is";
  const names = fit.map(({ id }) => instanceOfMember(id));
  if (names.includes(to)) return undefined;
  return names.length > 0
    ? `${to} is not a healthy voter; choose ${names.join(" or ")}`
    : `${to} is not a healthy voter, and no other replica is replicating from the primary`;
}

/**
 * Checks whether enough voters could vote for another member. An abstaining member accepts only the winner of
 * the last term that it knows, which is this leader, so a transfer would only waste a term.
 */
function mayElect(state: State, { peers }: Leader, now: number): boolean {
  const free = otherVoters(state).filter((id) => peers[id]?.abstain === false && isAlive(state, id, now));
  return free.length + 1 >= electionQuorum(votersOf(state).length);
}

/**
 * Lists the voters that are following and responded recently, ordered by most transactions and then by least
 * lag.
 */
function successors(state: State, role: Leader, now: number): Peer[] {
  const witnesses = state.durable.config?.witnesses ?? [];
  // A member may be receiving from a draining leader and still be missing part of the set that the leader was
  // elected with. The leader would then refuse to vote for it (I11).
  const follows = ({ receiving, received }: Peer): boolean =>
    role.phase === "draining" ? containsText(received, role.electedSet) : receiving === state.durable.term;
  return otherVoters(state)
    .flatMap((id) => role.peers[id] ?? [])
    .filter((peer) => !witnesses.includes(peer.id) && !peer.abstain && follows(peer))
    .filter(({ id }) => isAlive(state, id, now))
    .sort((a, b) => sizeOf(b) - sizeOf(a) || lagOf(a) - lagOf(b));
}

const isHandingOver = ({ phase, turn }: Leader): boolean => phase === "quiescing" || turn !== undefined;

const sizeOf = ({ received }: Peer): number => countGtid(parseGtidSet(received));
const lagOf = ({ health }: Peer): number => health?.lagMs ?? 0;
const isNearlyCaughtUp = (peer: Peer): boolean => lagOf(peer) <= LAG_MAX_MS;

/**
 * A switchover re-points replicas to the target, closes the gate, lets waiting commits finish and sends
 * TimeoutNow.
 */
export function onTransfer(state: State, to: string | undefined, reason: string, input: Input): Step {
  if (state.role.role !== "leader" || isHandingOver(state.role)) return unchanged(state);
  const refusal = transferRefusal(state, to, input.now);
  if (refusal !== undefined)
    return [state, [{ do: "announce", event: { what: "SwitchoverDropped", reason: refusal } }]];
  return prepare(state, { ...state.role, transferTo: to, reason }, input);
}

function prepare(state: State, role: Leader, input: Input): Step {
  const [successor] = awaitedSuccessors(state, role, input.now);
  const turn = successor && turnTo(state, role, successor, input.now);
  return turn
    ? beginTurn(state, { ...role, turn }, input)
    : quiesce(state, role.transferTo, role.reason, input);
}

/** Called after every heartbeat reply. */
export function quiesceWhenTurned(state: State, input: Input): Step {
  const { role } = state;
  if (role.role !== "leader" || role.phase !== "open") return unchanged(state);
  if (!haveTurned(role)) return callSuccessor(state, input);
  return quiesce(deadline(state, { turn: input.now + TURN_MS }), role.transferTo, role.reason, input);
}

/**
 * The replicas did not re-point in time, or the target is not acknowledging the last commits. The switchover
 * proceeds without preparation.
 */
export function onTurnLimit(state: State, role: Leader, input: Input): Step {
  return chain(sendHeartbeats(withoutTurn(state), input), (current) =>
    role.phase === "open" ? quiesce(current, role.transferTo, role.reason, input) : unchanged(current),
  );
}

/**
 * The intent no longer lists this leader as a voter, so it switches over to the best voter that is listed.
 */
export function onTransferToWanted(state: State, input: Input): Step {
  const { role, intent } = state;
  if (role.role !== "leader" || !mayElect(state, role, input.now)) return unchanged(state);
  const fit = successors(state, role, input.now).filter(({ id }) =>
    intent?.members.some(({ name, role: as }) => name === instanceOfMember(id) && as === "voter"),
  );
  const wanted = fit.find(isNearlyCaughtUp) ?? fit[0];
  return wanted === undefined
    ? unchanged(state)
    : quiesce(state, instanceOfMember(wanted.id), "the instance is being removed from the cluster", input);
}

function quiesce(state: State, to: string | undefined, reason: string, input: Input): Step {
  if (state.role.role !== "leader") return unchanged(state);
  const role: Leader = { ...state.role, phase: "quiescing", transferTo: to, reason };
  const next = deadline({ ...state, role }, { transfer: input.now + TRANSFER_LIMIT_MS });
  return [next, [{ do: "closeGate" }, verb(next, { verb: "quiesce" })]];
}

/**
 * No client is connected and no commit is waiting, so the executed set is final. If the target has not
 * reported all of it, the leader immediately polls with a heartbeat.
 */
export function onQuiesced(state: State, executed: string, input: Input): Step {
  if (state.role.role !== "leader" || state.role.phase !== "quiescing") return unchanged(state);
  const { transfer = Infinity } = state.deadlines;
  // An asynchronous leader that is shutting down would take the commits that no replica has with it.
  const limitMs = isLossy(state) && isLeaving(state) ? Infinity : CATCH_UP_MS;
  const soon = deadline(state, { transfer: Math.min(transfer, input.now + limitMs) });
  const role: Leader = { ...state.role, executed };
  return chain(
    // The watchdog has no clients left to cut off, and the lease may expire before fencing finishes.
    [{ ...soon, role }, [{ do: "watchdog", armed: false }]],
    (current) => (role.turn ? voteFor(current, role.turn.to, role, input) : handOver(current, input)),
    (current) => (current.role.role === "leader" ? sendHeartbeats(current, input) : unchanged(current)),
  );
}

/**
 * The target acknowledged the last commits, so it gets TimeoutNow immediately, together with this member's
 * vote. That is safe because mysqld is closed, its set is final, and the target compares the sets (I11).
 */
function voteFor(state: State, id: MemberId, { executed, reason }: Leader, input: Input): Step {
  const { term } = state.durable;
  return chain(
    resign(state, reason, input),
    (current) => persist(current, { term: term + 1, vote: id }), // I4
    (current) => [
      current,
      [send(current, id, { type: "timeoutNow", term, cause: "transfer", votedIf: executed })],
    ],
    exitWhenDone,
  );
}

/**
 * Called after every heartbeat reply. Sends TimeoutNow once the target is known to have everything. A voter
 * with the last commit would reject a target that is missing it (I11), which would force a second election.
 */
export function handOver(state: State, input: Input): Step {
  const { role } = state;
  if (role.role !== "leader" || role.executed === undefined) return unchanged(state);
  const asked = awaitedSuccessors(state, role, input.now);
  const isHeld =
    asked.length === 0 ? !mayYetFollow(state, role, input.now) : asked.some((peer) => holdsAll(role, peer));
  return isHeld && !isToBeCopied(state, role, input.now)
    ? retire(state, { cause: "transfer", reason: role.reason }, input)
    : unchanged(state);
}

/**
 * After early re-pointing is cancelled, a voter acknowledges the last commits before its agent reports that
 * it follows. If no member received TimeoutNow, writers would have to wait for that voter's promise to
 * expire.
 */
function mayYetFollow(state: State, { peers }: Leader, now: number): boolean {
  const { config } = state.durable;
  if (config === undefined || state.intent?.stopped === true) return false;
  return dataVoters(config).some(
    (id) => peers[id]?.canVote === true && !peers[id].abstain && isAlive(state, id, now),
  );
}

/** Checks whether the pod or the cluster is about to stop. */
const isLeaving = ({ shuttingDown, intent }: State): boolean => shuttingDown || intent?.stopped === true;

/**
 * When an asynchronous cluster stops, whichever majority restarts first must have every commit. In other
 * clusters, acknowledgements guarantee this.
 */
function isToBeCopied(state: State, role: Leader, now: number): boolean {
  const { config } = state.durable;
  if (!isLossy(state) || state.intent?.stopped !== true || config === undefined) return false;
  const there = successors(state, role, now);
  return there.filter((peer) => holdsAll(role, peer)).length < Math.min(safeK(config), there.length);
}

const holdsAll = ({ executed = "" }: Leader, { received }: Peer): boolean => containsText(received, executed);

/**
 * Lists the members that the leader waits for: the requested target if it is eligible, otherwise the eligible
 * members with little lag, otherwise all eligible members.
 */
function awaitedSuccessors(state: State, role: Leader, now: number): Peer[] {
  const fit = fitToLead(state, role, now);
  const named = fit.filter(({ id }) => instanceOfMember(id) === role.transferTo);
  return [named, fit.filter(isNearlyCaughtUp), fit].find((some) => some.length > 0) ?? [];
}

/**
 * Chooses the recipient of TimeoutNow. This is the requested target unless another voter has transactions
 * that it is missing. That voter would reject it (I11) and force a second election while writers wait, so the
 * voter with the most transactions is chosen instead.
 */
function chooseSuccessor(state: State, role: Leader, now: number): Peer | undefined {
  const fit = fitToLead(state, role, now);
  const named = fit.find(({ id }) => instanceOfMember(id) === role.transferTo);
  if (named !== undefined && fit.every(({ received }) => containsText(named.received, received)))
    return named;
  return fit[0]; // It has the most transactions.
}

/**
 * A leader whose lease expired may itself have been paused for so long that every follower now appears
 * unresponsive. It therefore picks a follower that was alive at the time of the last reply. Otherwise the
 * followers would have to time out, and a switchover would become a failover.
 */
const lastAnswerAt = ({ peers }: Leader): number =>
  Math.max(-Infinity, ...Object.values(peers).map(({ answeredAt }) => answeredAt));

/** There are no targets while the cluster is being stopped. */
const fitToLead = (state: State, role: Leader, now: number): Peer[] =>
  state.intent?.stopped === true ? [] : successors(state, role, now);

/** The switchover did not finish in time. The leader fences mysqld and steps down regardless. */
export function onTransferLimit(state: State, input: Input): Step {
  const next = deadline(state, { transfer: undefined });
  return next.role.role === "leader"
    ? retire(next, { cause: "transfer", reason: "the switchover took too long" }, input)
    : exitWhenDone(next);
}

interface Retirement {
  readonly cause: HandOverCause;
  /** A message for users. */
  readonly reason: string;
}

/**
 * Commits are waiting for acknowledgements that do not arrive. Fencing aborts them, and another member takes
 * over. This does not apply if they must wait for an unavailable zone, because no other leader could make
 * progress either.
 */
export function onStalled(state: State, input: Input): Step {
  if (waitsForZone(state, input.now)) return unchanged(state);
  return retire(
    state,
    { cause: "stalled", reason: "replicas did not acknowledge its commits in time" },
    input,
  );
}

/**
 * Gives up the lease and this term permanently, then sends TimeoutNow to the best follower (protocol.md,
 * Leadership transfer). That message releases the followers from their promises, so it is sent immediately
 * only if mysqld is dead or closed, and otherwise once fencing is confirmed (I7). The target does not need
 * this member's vote.
 */
export function retire(state: State, { cause, reason }: Retirement, input: Input): Step {
  const { role } = state;
  if (role.role !== "leader") return unchanged(state);
  const chosen = nextToStand(state, role, cause);
  // A switchover is still reported as one if the lease expired or mysqld died before it finished.
  const why = isHandingOver(role) ? "transfer" : cause;
  const isClosed = role.executed !== undefined || !state.writable || isClosedToClients(role);
  return chain(
    resign(state, reason, input),
    (current) => {
      const next = rearmElection(current, input);
      if (chosen === undefined) return unchanged(next);
      const asked: State = { ...next, successor: { id: chosen, term: next.durable.term, cause: why } };
      return isClosed ? askSuccessor(asked) : unchanged(asked);
    },
    exitWhenDone,
  );
}

/**
 * An asynchronous cluster has two special cases. The result is this member if no other has every commit and
 * it can continue, and undefined if the others must wait for its data.
 */
function nextToStand(state: State, role: Leader, cause: HandOverCause): MemberId | undefined {
  const chosen = chooseSuccessor(state, role, lastAnswerAt(role));
  if (!isLossy(state)) return chosen?.id;
  const isHeld = role.executed !== undefined && chosen !== undefined && holdsAll(role, chosen);
  const isPlanned = role.phase === "quiescing" && state.mysqld === "running";
  if (isPlanned && !isHeld && !isLeaving(state)) return state.durable.memberId;
  return cause === "mysqld-died" && awaitsOwnData(state) ? undefined : chosen?.id;
}

/** Sends nothing if another term has started in the meantime. */
export function askSuccessor(state: State): Step {
  const { successor: asked, durable } = state;
  if (asked === undefined || asked.id === durable.memberId) return unchanged(state); // election.ts handles re-election.
  const { id, term, cause } = asked;
  const next: State = { ...state, successor: undefined };
  return [next, term === durable.term ? [send(next, id, { type: "timeoutNow", term, cause })] : []];
}

/**
 * When the cluster is being stopped, the gate closes while all acknowledging members are still present,
 * waiting commits finish, and no member receives TimeoutNow. Every member therefore stops with the same data,
 * and no commit is left waiting.
 */
export function onStop(state: State, input: Input): Step {
  const { role } = state;
  if (role.role !== "leader" || role.phase !== "open") return unchanged(state);
  return quiesce(withoutTurn(state), undefined, "the cluster is being stopped", input);
}

/** The pod is terminating. A leader switches over first. */
export function onShutdown(state: State, input: Input): Step {
  const ending: State = { ...state, shuttingDown: true };
  const { role } = state;
  // A switchover is already in progress and keeps its deadline.
  if (role.role === "leader" && isHandingOver(role)) return unchanged(ending);
  if (role.role === "leader" && role.phase === "open")
    return prepare(ending, { ...role, transferTo: undefined, reason: "the pod is shutting down" }, input);
  const next = deadline(ending, { transfer: input.now + TRANSFER_LIMIT_MS });
  return role.role === "leader"
    ? retire(next, { cause: "transfer", reason: "the pod is shutting down" }, input)
    : exitWhenDone(next);
}

/**
 * Exits once this member is neither the leader nor fencing. If fencing had to kill mysqld, there is nothing
 * to stop cleanly.
 */
export function exitWhenDone(state: State): Step {
  if (!state.shuttingDown || state.ended || state.fencing || state.role.role === "leader")
    return unchanged(state);
  const role = state.role.role === "follower" ? { ...state.role, follow: "no" as const } : follower();
  const ended: State = {
    ...state,
    ended: true,
    role,
    mysqld: "down",
    health: { ...state.health, serving: false },
    ballot: undefined,
    preVotes: [],
    deadlines: {},
  };
  return [ended, [{ do: "exit", clean: !state.writable }]];
}

/** A leader cannot continue without mysqld, so it transfers leadership immediately. */
export function onLeadersMysqldDied(state: State, input: Input): Step {
  return retire(state, { cause: "mysqld-died", reason: "mysqld exited unexpectedly" }, input);
}
