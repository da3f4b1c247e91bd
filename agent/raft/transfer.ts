/**
 * Handing over: planned (transfer, shutdown), forced (mysqld died, lease lost), and the choice of the
 * successor.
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

/** How long a planned hand-over may take before leadership is given up without waiting further. */
export const TRANSFER_LIMIT_MS = 5_000;

/**
 * Writers wait for the successor's applier: one that is further behind takes over only when there is no
 * other.
 */
export const LAG_MAX_MS = 2_000;

/** How long a closed leader waits for the successor to hold the last commit: writers wait as long. */
export const CATCH_UP_MS = 1_000;

/** Why leadership cannot be handed over now, as a sentence for the user; undefined = it can. */
export function transferRefusal(state: State, to: string | undefined, now: number): string | undefined {
  const { role, durable } = state;
  if (role.role !== "leader") return `${instanceOfMember(durable.memberId)} is not the leader`;
  if (role.phase !== "open")
    return `${instanceOfMember(durable.memberId)} is ${role.phase}; try again when it is open`;
  if (role.turn !== undefined) return `${instanceOfMember(durable.memberId)} is handing over already`;
  if (to === instanceOfMember(durable.memberId)) return `${to} is the primary already`;
  const fit = successors(state, role, now);
  if (fit.length > 0 && !mayElect(state, role, now))
    return "too few voters could elect another: some are away, or have just been cloned; try again in a moment";
  if (to === undefined) return fit.length > 0 ? undefined : "no replica follows; wait until one does";
  const names = fit.map(({ id }) => instanceOfMember(id));
  return names.includes(to)
    ? undefined
    : `${to} is not a healthy voter; choose ${names.join(" or ") || "none: no replica follows"}`;
}

/**
 * Whether enough voters may vote for another member: an abstainer accepts only the winner of the last term it
 * knows, and refuses any other than this leader. A hand-over would only cost a term.
 */
function mayElect(state: State, { peers }: Leader, now: number): boolean {
  const free = otherVoters(state).filter((id) => peers[id]?.abstain === false && isAlive(state, id, now));
  return free.length + 1 >= electionQuorum(votersOf(state).length);
}

/**
 * Voters that follow and answered lately. The one that holds most comes first, among equals the one that is
 * least behind.
 */
function successors(state: State, role: Leader, now: number): Peer[] {
  const witnesses = state.durable.config?.witnesses ?? [];
  // A member may receive from a draining leader and still lack what that leader was elected with: the leader
  // would refuse it its vote (I11).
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

/** Planned: others turn to the successor, the gate closes, waiters go, then TimeoutNow. */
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

/** Called after every answer. */
export function quiesceWhenTurned(state: State, input: Input): Step {
  const { role } = state;
  if (role.role !== "leader" || role.phase !== "open") return unchanged(state);
  if (!haveTurned(role)) return callSuccessor(state, input);
  return quiesce(deadline(state, { turn: input.now + TURN_MS }), role.transferTo, role.reason, input);
}

/** They have not turned, or the last commits wait for the successor in vain: it goes on without. */
export function onTurnLimit(state: State, role: Leader, input: Input): Step {
  return chain(sendHeartbeats(withoutTurn(state), input), (now) =>
    role.phase === "open" ? quiesce(now, role.transferTo, role.reason, input) : unchanged(now),
  );
}

/** This leader is no longer wanted: it hands over to the best voter that is. */
export function onTransferToWanted(state: State, input: Input): Step {
  const { role, intent } = state;
  if (role.role !== "leader" || !mayElect(state, role, input.now)) return unchanged(state);
  const fit = successors(state, role, input.now).filter(({ id }) =>
    intent?.members.some(({ name, role: as }) => name === instanceOfMember(id) && as === "voter"),
  );
  const wanted = fit.find(isNearlyCaughtUp) ?? fit[0];
  return wanted === undefined
    ? unchanged(state)
    : quiesce(state, instanceOfMember(wanted.id), "it leaves the cluster", input);
}

function quiesce(state: State, to: string | undefined, reason: string, input: Input): Step {
  if (state.role.role !== "leader") return unchanged(state);
  const role: Leader = { ...state.role, phase: "quiescing", transferTo: to, reason };
  const next = deadline({ ...state, role }, { transfer: input.now + TRANSFER_LIMIT_MS });
  return [next, [{ do: "closeGate" }, verb(next, { verb: "quiesce" })]];
}

/**
 * No client is connected and no commit waits, so the set can no longer grow. Successors that do not show all
 * of it are asked at once.
 */
export function onQuiesced(state: State, executed: string, input: Input): Step {
  if (state.role.role !== "leader" || state.role.phase !== "quiescing") return unchanged(state);
  const { transfer = Infinity } = state.deadlines;
  // A lossy leader that goes away would take with it what no replica has.
  const limitMs = isLossy(state) && isLeaving(state) ? Infinity : CATCH_UP_MS;
  const soon = deadline(state, { transfer: Math.min(transfer, input.now + limitMs) });
  const role: Leader = { ...state.role, executed };
  return chain(
    // The watchdog has nothing left to kill, and the lease may run out before the fence has ended.
    [{ ...soon, role }, [{ do: "watchdog", armed: false }]],
    (now) => (role.turn ? voteFor(now, role.turn.to, role, input) : handOver(now, input)),
    (now) => (now.role.role === "leader" ? sendHeartbeats(now, input) : unchanged(now)),
  );
}

/**
 * The last commits were acknowledged by the successor, so it is asked at once, and gets this member's vote
 * with that: mysqld is closed, and its set final. The successor compares (I11).
 */
function voteFor(state: State, id: MemberId, { executed, reason }: Leader, input: Input): Step {
  const { term } = state.durable;
  return chain(
    resign(state, reason, input),
    (now) => persist(now, { term: term + 1, vote: id }), // I4
    (now) => [now, [send(now, id, { type: "timeoutNow", term, cause: "transfer", votedIf: executed })]],
    exitWhenDone,
  );
}

/**
 * Called after every answer: the successor is asked once it is known to hold everything. A voter that holds
 * the last commit would refuse a successor that lacks it (I11), and a second election would follow.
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
 * A voter that was called back from a turn acknowledges the last commits before its agent says that it
 * follows. If nobody were asked to stand, writers would wait out its promise.
 */
function mayYetFollow(state: State, { peers }: Leader, now: number): boolean {
  const { config } = state.durable;
  if (config === undefined || state.intent?.stopped === true) return false;
  return dataVoters(config).some(
    (id) => peers[id]?.canVote === true && !peers[id].abstain && isAlive(state, id, now),
  );
}

/** The pod or the cluster is about to stop. */
const isLeaving = ({ shuttingDown, intent }: State): boolean => shuttingDown || intent?.stopped === true;

/**
 * A lossy cluster stops: whichever majority is back first must have every commit, as the acknowledgements see
 * to elsewhere.
 */
function isToBeCopied(state: State, role: Leader, now: number): boolean {
  const { config } = state.durable;
  if (!isLossy(state) || state.intent?.stopped !== true || config === undefined) return false;
  const there = successors(state, role, now);
  return there.filter((peer) => holdsAll(role, peer)).length < Math.min(safeK(config), there.length);
}

const holdsAll = ({ executed = "" }: Leader, { received }: Peer): boolean => containsText(received, executed);

/**
 * The members that the leader waits for: the named one while it is fit, otherwise all fit ones, or of those
 * the ones that are not far behind.
 */
function awaitedSuccessors(state: State, role: Leader, now: number): Peer[] {
  const fit = fitToLead(state, role, now);
  const named = fit.filter(({ id }) => instanceOfMember(id) === role.transferTo);
  return [named, fit.filter(isNearlyCaughtUp), fit].find((some) => some.length > 0) ?? [];
}

/**
 * The member that is asked to stand: the named one, unless another voter holds what it lacks. That voter
 * would refuse it (I11), and a second election would follow while writers wait. Then the one that holds most
 * goes first.
 */
function chooseSuccessor(state: State, role: Leader, now: number): Peer | undefined {
  const fit = fitToLead(state, role, now);
  const named = fit.find(({ id }) => instanceOfMember(id) === role.transferTo);
  if (named !== undefined && fit.every(({ received }) => containsText(named.received, received)))
    return named;
  return fit[0]; // The fullest.
}

/**
 * A leader whose lease ran out may itself have been paused for longer than a living follower is silent; by
 * now every follower would count as gone. So it asks one that was there at the last answer. Otherwise the
 * others would wait out the silence, and the planned hand-over would become a failover.
 */
const lastAnswerAt = ({ peers }: Leader): number =>
  Math.max(-Infinity, ...Object.values(peers).map(({ answeredAt }) => answeredAt));

/** None when the cluster will be stopped. */
const fitToLead = (state: State, role: Leader, now: number): Peer[] =>
  state.intent?.stopped === true ? [] : successors(state, role, now);

/** The hand-over did not end in time: give up leadership all the same, fenced. */
export function onTransferLimit(state: State, input: Input): Step {
  const next = deadline(state, { transfer: undefined });
  return next.role.role === "leader"
    ? retire(next, { cause: "transfer", reason: "the hand-over took too long" }, input)
    : exitWhenDone(next);
}

interface Retirement {
  readonly cause: HandOverCause;
  /** For people. */
  readonly reason: string;
}

/**
 * Its commits wait for acknowledgements that do not come: the fence ends them, and another member tries. Not
 * where they are to wait for another zone, which is away: nobody could do better.
 */
export function onStalled(state: State, input: Input): Step {
  if (waitsForZone(state, input.now)) return unchanged(state);
  return retire(state, { cause: "stalled", reason: "its commits were not acknowledged in time" }, input);
}

/**
 * Gives up the lease and this term forever, then asks the best follower to stand (protocol.md, Leadership transfer).
 * That lifts what the others have promised this leader: at once where mysqld is dead or closed, otherwise
 * when the fence holds (I7). The successor does not need this member's vote.
 */
export function retire(state: State, { cause, reason }: Retirement, input: Input): Step {
  const { role } = state;
  if (role.role !== "leader") return unchanged(state);
  const chosen = nextToStand(state, role, cause);
  // A planned hand-over stays one even if its end was forced, by a lease that ran out or a mysqld that died
  // meanwhile.
  const why = isHandingOver(role) ? "transfer" : cause;
  const isClosed = role.executed !== undefined || !state.writable || isClosedToClients(role);
  return chain(
    resign(state, reason, input),
    (now) => {
      const next = rearmElection(now, input);
      if (chosen === undefined) return unchanged(next);
      const asked: State = { ...next, successor: { id: chosen, term: next.durable.term, cause: why } };
      return isClosed ? askSuccessor(asked) : unchanged(asked);
    },
    exitWhenDone,
  );
}

/**
 * Of a lossy cluster: this member itself, if nobody else has all that was committed and it can continue; or
 * nobody, if its data are to be waited for.
 */
function nextToStand(state: State, role: Leader, cause: HandOverCause): MemberId | undefined {
  const chosen = chooseSuccessor(state, role, lastAnswerAt(role));
  if (!isLossy(state)) return chosen?.id;
  const isHeld = role.executed !== undefined && chosen !== undefined && holdsAll(role, chosen);
  const isPlanned = role.phase === "quiescing" && state.mysqld === "running";
  if (isPlanned && !isHeld && !isLeaving(state)) return state.durable.memberId;
  return cause === "mysqld-died" && awaitsOwnData(state) ? undefined : chosen?.id;
}

/** Nothing when another term has begun meanwhile. */
export function askSuccessor(state: State): Step {
  const { successor: asked, durable } = state;
  if (asked === undefined || asked.id === durable.memberId) return unchanged(state); // election.ts, standAgain
  const { id, term, cause } = asked;
  const next: State = { ...state, successor: undefined };
  return [next, term === durable.term ? [send(next, id, { type: "timeoutNow", term, cause })] : []];
}

/**
 * The cluster will be stopped: the gate closes while all acknowledging members are there, waiting commits
 * end, and no member is asked to stand. So every member stops with the same data, and no commit waits when
 * the last one ends.
 */
export function onStop(state: State, input: Input): Step {
  const { role } = state;
  if (role.role !== "leader" || role.phase !== "open") return unchanged(state);
  return quiesce(withoutTurn(state), undefined, "the cluster is stopped", input);
}

/** The pod will end: a leader hands over first. */
export function onShutdown(state: State, input: Input): Step {
  const ending: State = { ...state, shuttingDown: true };
  const { role } = state;
  // It is handing over already, and the time limit stays.
  if (role.role === "leader" && isHandingOver(role)) return unchanged(ending);
  if (role.role === "leader" && role.phase === "open")
    return prepare(ending, { ...role, transferTo: undefined, reason: "the pod is shut down" }, input);
  const next = deadline(ending, { transfer: input.now + TRANSFER_LIMIT_MS });
  return role.role === "leader"
    ? retire(next, { cause: "transfer", reason: "the pod is shut down" }, input)
    : exitWhenDone(next);
}

/**
 * Ends the process once this member neither leads nor fences. After a fence that had to kill there is nothing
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

/** mysqld died under a leader: it cannot continue to lead, and hands over at once. */
export function onLeadersMysqldDied(state: State, input: Input): Step {
  return retire(state, { cause: "mysqld-died", reason: "mysqld died" }, input);
}
