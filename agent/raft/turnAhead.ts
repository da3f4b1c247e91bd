/**
 * Prepares a switchover while clients are still writing (protocol.md, Preparing a switchover). The voters
 * that commits do not need re-point their receivers to the target, and then the primary Service is pointed
 * there. The target's first commit then waits for no new connection, and its clients wait for no proxy.
 */
import { isAlive } from "./eligibleMembers";
import { chain, dataVoters, deadline, follower, otherVoters, persist, unchanged, verb } from "./state";
import { sendHeartbeats } from "./sendHeartbeats";
import { enterTerm } from "./term";
import type { Heartbeat, Input, Leader, MemberId, Peer, State, Step, Turn } from "./types";
import { canStand } from "./vote";

/**
 * The limit for each step: re-pointing the replicas, updating the Service, and closing the gate. Meanwhile
 * every commit depends on the target.
 */
export const TURN_MS = 700;

/**
 * The time that the API server and the node proxies need on busy CPUs. Waiting longer would not shorten the
 * outage, and new connections would be held long before the existing ones are closed (adr/0036).
 */
const SERVICE_MS = 200;

/** The re-pointed replicas receive everything through the target's applier, so its lag must be low. */
const LAG_MS = 250;

/**
 * Returns undefined if no replica can be spared or the cluster is not steady. The switchover then proceeds
 * without preparation.
 */
export function turnTo(state: State, role: Leader, successor: Peer, now: number): Turn | undefined {
  const { config, memberId } = state.durable;
  if (config === undefined || !isOrdinary(state, role, now)) return undefined;
  if ((successor.health?.lagMs ?? 0) > LAG_MS) return undefined;
  const others = dataVoters(config).filter((id) => id !== memberId && id !== successor.id);
  const members = others.slice(config.k - 1);
  return config.k > 0 && members.length > 0 ? { to: successor.id, members } : undefined;
}

/**
 * Checks that every voter is available and has the current configuration, that no zone rule applies, and that
 * no change is in progress.
 */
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

/** Notifies the target once the other replicas have re-pointed to it. */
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

/**
 * Called on each heartbeat. The target closes mysqld before the Service points to it, so that writers do not
 * get read-only connections.
 */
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

/** Called when the Service has had enough time to point to this member. */
export function afterPublishing(state: State): State {
  const { role } = state;
  const isOurs = role.role === "follower" && role.ahead === "published";
  return deadline(isOurs ? { ...state, role: { ...role, ahead: "ready" } } : state, { turn: undefined });
}

/** The next heartbeat makes the replicas re-point back to the leader. */
export function withoutTurn(state: State): State {
  if (state.role.role !== "leader") return state;
  return deadline({ ...state, role: { ...state.role, turn: undefined } }, { turn: undefined });
}

/**
 * Returns the member to receive from instead of the leader. An abstaining member never re-points early,
 * because its vote depends on which leader it received from.
 */
export const viaOf = ({ durable }: State, { turn }: Heartbeat): MemberId | undefined =>
  turn?.members.includes(durable.memberId) === true && !durable.abstain ? turn.to : undefined;

/**
 * Like `enterTerm`, but keeps a receiver that is already connected to the new term's leader, which satisfies
 * I8.
 */
export function enterTermOf(state: State, { from, term }: Heartbeat, input: Input): Step {
  const { role, durable } = state;
  const isTurned = role.role === "follower" && role.follow === "done" && role.via === from;
  if (!isTurned || term !== durable.term + 1) return enterTerm(state, term, input);
  return chain(persist(state, { term, vote: undefined }), (current) =>
    unchanged({ ...current, role: { ...follower(from), isConnected: true } }),
  );
}
