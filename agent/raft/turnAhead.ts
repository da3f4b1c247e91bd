/**
 * Before a planned hand-over, while clients still write: the voters that commits can do without turn their
 * receivers to the successor (protocol.md, Handing over). Its first commit then waits for no new connection.
 */
import { isAlive } from "./eligibleMembers";
import { chain, dataVoters, deadline, follower, otherVoters, persist, unchanged } from "./state";
import { sendHeartbeats } from "./sendHeartbeats";
import { enterTerm } from "./term";
import type { Heartbeat, Input, Leader, MemberId, Peer, State, Step, Turn } from "./types";

/** For the others to turn, and again for the gate to close. Meanwhile every commit needs the successor. */
export const TURN_MS = 700;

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

export const haveTurned = ({ turn, peers }: Leader): boolean =>
  turn?.members.every((id) => peers[id]?.via === turn.to) ?? false;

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
