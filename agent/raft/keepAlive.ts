/**
 * Keeps the lease alive while a member waits for its state to reach the disk (protocol.md, Slow disks).
 *
 * Heartbeats and their replies report persistent state, so they must wait for the write. Keep-alive messages
 * carry only the term, which is already on disk, and a promise that the stored state already covers.
 */
import type { KeepAlive, KeepAliveReply } from "../../api/wire/raft";
import { renewLease, startRound } from "./sendHeartbeats";
import { chain, deadline, otherVoters, send, unchanged } from "./state";
import { electionAt } from "./term";
import type { Durable, Event, Input, State, Step } from "./types";
import { computePromisedLease, promiseMs } from "./votePromise";

/** The interval at which the caller runs `stepWhileSaving`. A faster write causes no keep-alive message. */
export const SAVE_POLL_MS = 25;

/** A disk that needs longer for one write has failed, and the lease is allowed to expire. */
export const MAX_SAVE_WAIT_MS = 5_000;

export interface PendingSave {
  /** The persistent state before the step that caused the write. */
  readonly stored: Durable;
  readonly startedAt: number;
  /** The events that wait for the write. The caller still passes each of them to `step` afterwards. */
  readonly queue: readonly Event[];
  /** The number of queued events that earlier calls have already read. */
  readonly readCount: number;
}

/** These events may mean that the primary has failed, so keeping its lease would delay a failover. */
const FAILURE_EVENTS: ReadonlySet<Event["type"]> = new Set(["mysqldExited", "stalled"]);

/** Renews promises and the lease during a slow write. The only actions are `send` and `lease`. */
export function stepWhileSaving(state: State, save: PendingSave, input: Input): Step {
  if (!canKeepAlive(state, save, input)) return unchanged(state);
  const messages = save.queue
    .slice(save.readCount)
    .flatMap((event) => (event.type === "message" ? [event.message] : []))
    .filter(({ clusterId }) => clusterId === state.durable.clusterId);
  return chain(
    unchanged(state),
    ...messages.map((message) => (current: State): Step => {
      if (message.type === "heartbeat" || message.type === "keepAlive")
        return onKeepAlive(current, message, input, save.stored);
      if (message.type === "heartbeatReply" || message.type === "keepAliveReply")
        return onKeepAliveReply(current, message, input);
      return unchanged(current);
    }),
    (current) => sendKeepAlives(current, input),
  );
}

function canKeepAlive(
  { durable, role, ended }: State,
  { stored, startedAt, queue }: PendingSave,
  { now }: Input,
): boolean {
  if (ended || now - startedAt > MAX_SAVE_WAIT_MS) return false;
  // I3, I4: no message may name a term or follow a vote that is not on disk.
  if (stored.clusterId !== durable.clusterId || stored.term !== durable.term || stored.vote !== durable.vote)
    return false;
  if (role.role !== "leader") return true;
  return (
    role.phase === "open" && role.leaseUntil > now && !queue.some(({ type }) => FAILURE_EVENTS.has(type))
  );
}

function sendKeepAlives(state: State, input: Input): Step {
  const { role, durable, tuning } = state;
  if (role.role !== "leader") return unchanged(state);
  // The first round is sent immediately, because the previous round's heartbeats may be waiting for the write.
  if (input.now - (role.keepAliveAt ?? -Infinity) < tuning.heartbeatMs) return unchanged(state);
  const { round, rounds } = startRound(role, input.now);
  const next: State = { ...state, role: { ...role, round, rounds, keepAliveAt: input.now } };
  return [
    next,
    otherVoters(next).map((to) => send(next, to, { type: "keepAlive", term: durable.term, round })),
  ];
}

/** Renews a follower's promise to its current leader (I7). */
export function onKeepAlive(
  state: State,
  { from, term, round }: Omit<KeepAlive, "type">,
  input: Input,
  stored = state.durable,
): Step {
  const { role, durable } = state;
  if (role.role !== "follower" || role.leader !== from || term !== durable.term) return unchanged(state);
  if (role.heard === undefined || state.ballot !== undefined) return unchanged(state);
  // After a crash, the disk may hold either version of the state. Both must cover the promise.
  const patienceMs = Math.min(
    promiseMs(state, from, input.now),
    promiseMs({ ...state, durable: stored }, from, input.now),
  );
  const next: State = {
    ...state,
    role: { ...role, answeredAt: input.now, patienceMs },
    heartbeats: state.heartbeats && { ...state.heartbeats, heardAt: input.now },
    preVotes: [],
  };
  return [
    deadline(next, { election: electionAt(next, input) }),
    [send(next, from, { type: "keepAliveReply", term, round, patienceMs })],
  ];
}

/** Extends the lease. Everything else that the leader knows about the follower stays unchanged. */
export function onKeepAliveReply(state: State, reply: Omit<KeepAliveReply, "type">, input: Input): Step {
  const { role, durable, tuning } = state;
  if (role.role !== "leader" || reply.term !== durable.term) return unchanged(state);
  const peer = role.peers[reply.from];
  if (peer === undefined) return unchanged(state);
  const leaseUntil = Math.max(peer.leaseUntil, computePromisedLease(role, reply, tuning));
  return renewLease(
    { ...state, role: { ...role, peers: { ...role.peers, [peer.id]: { ...peer, leaseUntil } } } },
    input,
  );
}
