/**
 * Before a planned hand-over, while clients still write: the voters that commits can do without turn their
 * receivers to the successor, and then the primary's Service does (protocol.md, Preparing a switchover). Its
 * first commit then waits for no new connection, and its clients for no proxy.
 */
import { isAlive } from "./eligibleMembers";
import { chain, dataVoters, deadline, follower, otherVoters, persist, unchanged, verb } from "./state";
import { sendHeartbeats } from "./sendHeartbeats";
import { enterTerm } from "./term";
import type { Heartbeat, Input, Leader, MemberId, Peer, State, Step, Turn } from "./types";
import { canStand } from "./vote";

/** For each of: the others turn, the Service does, the gate closes. Meanwhile every commit needs the successor. */
export const TURN_MS = 700;

/**
 * What the API server and the nodes' proxies take on busy cores. More shortens the gap no further, and
 * clients that connect anew would wait long before the others are cut (adr/0036).
 */
const SERVICE_MS = 200;

/** They get everything by way of its applier. */
const LAG_MS = 250;

/** Undefined where nobody can turn, or anything is out of the ordinary: the hand-over does without. */
export function turnTo(state: State, role: Leader, successor: Peer, now: number): Turn | undefined {
  const { config, memberId } = state.durable;
  if (config === undefined || !isOrdinary(state, role, now)) return undefined;
  if ((successor.health?.lagMs ?? 0) > LAG_MS) return undefined;
  const others = dataVoters(config).filter((id) => id !== memberId && id !== successor.id);
  const members = others.slice(config.k - 1);
  return config.k > 0 && members.length > 0 ? { to: successor.id, members } : undefined;
}

/** No voter is away, silent for its zone's sake, or behind the configuration; nor is that changing. */
function isOrdinary(state: State, role: Leader, now: number): boolean {
  const { config, term } = state.durable;
  const isReady = (peer: Peer | undefined): boolean =>
    peer?.canVote === true &&
    isAlive(state, peer.id, now) &&
    peer.configTerm === config?.term &&
    peer.configVersion === config.version &&
    (peer.receiving === term || config.witnesses.includes(peer.id));
  const isSteady = role.change === undefined && role.acks === config?.k && state.intent?.zones === undefined;
  return isSteady && otherVoters(state).every((id) => isReady(role.peers[id]));
}

export function beginTurn(state: State, role: Leader, input: Input): Step {
  return sendHeartbeats(deadline({ ...state, role }, { turn: input.now + TURN_MS }), input);
}

/** When the others have turned, the successor is told. */
export function callSuccessor(state: State, input: Input): Step {
  const { role } = state;
  if (role.role !== "leader" || role.turn === undefined || role.turn.isDue === true) return unchanged(state);
  const { turn, peers } = role;
  return turn.members.every((id) => peers[id]?.via === turn.to)
    ? beginTurn(state, { ...role, turn: { ...turn, isDue: true } }, input)
    : unchanged(state);
}

export const haveTurned = ({ turn, peers }: Leader): boolean =>
  turn?.isDue === true && peers[turn.to]?.via === turn.to;

/** A heartbeat has come. Writers must not be let in to read only: mysqld closes before the Service leads here. */
export function closeWhenDue(state: State, { turn }: Heartbeat): Step {
  const { role, durable } = state;
  if (turn?.isDue !== true || turn.to !== durable.memberId || !canStand(state)) return unchanged(state);
  if (role.role !== "follower" || role.follow !== "done" || role.ahead !== undefined) return unchanged(state);
  return [{ ...state, role: { ...role, ahead: "closing" } }, [verb(state, { verb: "closeAhead" })]];
}

export function onClosedAhead(state: State, { now }: Input): Step {
  const { role, durable } = state;
  if (role.role !== "follower" || role.follow !== "done" || role.ahead !== "closing") return unchanged(state);
  const next = deadline({ ...state, role: { ...role, ahead: "published" } }, { turn: now + SERVICE_MS });
  return [next, [{ do: "publishAhead", term: durable.term }]];
}

/** The time for that has passed. */
export function afterPublishing(state: State): State {
  const { role } = state;
  const isOurs = role.role === "follower" && role.ahead === "published";
  return deadline(isOurs ? { ...state, role: { ...role, ahead: "ready" } } : state, { turn: undefined });
}

/** The next heartbeat calls them back. */
export function withoutTurn(state: State): State {
  if (state.role.role !== "leader") return state;
  return deadline({ ...state, role: { ...state.role, turn: undefined } }, { turn: undefined });
}

/** From whom this member is to receive in the leader's stead. An abstainer's vote depends on that: never. */
export const viaOf = ({ durable }: State, { turn }: Heartbeat): MemberId | undefined =>
  turn?.members.includes(durable.memberId) === true && !durable.abstain ? turn.to : undefined;

/** As `enterTerm`; but a receiver that is connected to the leader of the new term is where I8 wants it. */
export function enterTermOf(state: State, { from, term }: Heartbeat, input: Input): Step {
  const { role, durable } = state;
  const isTurned = role.role === "follower" && role.follow === "done" && role.via === from;
  if (!isTurned || term !== durable.term + 1) return enterTerm(state, term, input);
  return chain(persist(state, { term, vote: undefined }), (now) =>
    unchanged({ ...now, role: { ...follower(from), isConnected: true } }),
  );
}
