/**
 * Keeps the lease alive while a member waits for its state to reach the disk (protocol.md, Slow disks).
 *
 * Heartbeats and their replies report persistent state, so they must wait for the write. Keep-alive messages
 * carry only the term, which is already on disk, and a promise that the stored state already covers.
 */
import type { KeepAlive, KeepAliveReply } from "../../../api/wire/raft";
import { replyNotLeader, scheduleLeaderProbe } from "./leaderStall";
import { renewLease, startRound } from "./sendHeartbeats";
import { chainSteps, withDeadlines, listOtherVoters, buildSendAction, withoutActions } from "./state";
import { computeElectionDeadline } from "./term";
import type { DurableRaftState, RaftEvent, RaftStepInput, RaftState, RaftStepResult } from "./types";
import { computePromisedLease, computeVotePromiseMs, getResumeDeadline } from "./votePromise";

/** The interval at which the caller runs `stepWhileSaving`. A faster write causes no keep-alive message. */
export const SAVE_POLL_MS = 25;

/** A disk that needs longer for one write has failed, and the lease is allowed to expire. */
export const MAX_SAVE_WAIT_MS = 5_000;

export interface PendingSave {
  /** The persistent state before the step that caused the write. */
  readonly previousState: DurableRaftState;
  readonly startedAt: number;
  /** The events that wait for the write. The caller still passes each of them to `step` afterwards. */
  readonly queue: readonly RaftEvent[];
  /** The number of queued events that earlier calls have already read. */
  readonly readEventCount: number;
}

/** These events may mean that the primary has failed, so keeping its lease would delay a failover. */
const FAILURE_EVENTS: ReadonlySet<RaftEvent["type"]> = new Set(["mysqldExited", "stalled"]);

/** Renews promises and the lease during a slow write. The only actions are `send` and `lease`. */
export function stepWhileSaving(state: RaftState, save: PendingSave, input: RaftStepInput): RaftStepResult {
  const messages = save.queue
    .slice(save.readEventCount)
    .flatMap((event) => (event.type === "message" ? [event.message] : []))
    .filter(({ clusterId }) => clusterId === state.durable.clusterId);
  // The followers must not wait for a leader that has given up.
  if (!canKeepAlive(state, save, input))
    return chainSteps(
      withoutActions(state),
      ...messages
        .filter(({ type }) => type === "leaderQuery")
        .map(
          ({ from }) =>
            (current: RaftState) =>
              replyNotLeader(current, from),
        ),
    );
  return chainSteps(
    withoutActions(state),
    ...messages.map((message) => (current: RaftState): RaftStepResult => {
      if (message.type === "heartbeat" || message.type === "keepAlive")
        return onKeepAlive(current, message, input, save.previousState);
      if (message.type === "heartbeatReply" || message.type === "keepAliveReply")
        return onKeepAliveReply(current, message, input);
      return withoutActions(current);
    }),
    (current) => sendKeepAlives(current, input),
  );
}

function canKeepAlive(
  state: RaftState,
  { previousState, startedAt, queue }: PendingSave,
  { now }: RaftStepInput,
): boolean {
  const { durable, role, isExiting } = state;
  if (isExiting || now - startedAt > MAX_SAVE_WAIT_MS) return false;
  // I3, I4: no message may name a term or follow a vote that is not on disk.
  if (
    previousState.clusterId !== durable.clusterId ||
    previousState.term !== durable.term ||
    previousState.vote !== durable.vote
  )
    return false;
  if (role.role !== "leader") return true;
  return (
    role.phase === "open" &&
    getResumeDeadline(state, role) > now &&
    !queue.some(({ type }) => FAILURE_EVENTS.has(type))
  );
}

function sendKeepAlives(state: RaftState, input: RaftStepInput): RaftStepResult {
  const { role, durable, tuning } = state;
  if (role.role !== "leader") return withoutActions(state);
  // The first round is sent immediately, because the previous round's heartbeats may be waiting for the write.
  if (input.now - (role.keepAliveAt ?? -Infinity) < tuning.heartbeatMs) return withoutActions(state);
  const { round, rounds } = startRound(role, input.now);
  const next: RaftState = { ...state, role: { ...role, round, rounds, keepAliveAt: input.now } };
  return [
    next,
    listOtherVoters(next).map((to) =>
      buildSendAction(next, to, { type: "keepAlive", term: durable.term, round }),
    ),
  ];
}

/** Renews a follower's promise to its current leader (I7). */
export function onKeepAlive(
  state: RaftState,
  { from, term, round }: Omit<KeepAlive, "type">,
  input: RaftStepInput,
  stored = state.durable,
): RaftStepResult {
  const { role, durable } = state;
  if (role.role !== "follower" || role.leader !== from || term !== durable.term) return withoutActions(state);
  if (role.lastHeartbeat === undefined || state.pendingVote !== undefined) return withoutActions(state);
  // After a crash, the disk may hold either version of the state. Both must cover the promise.
  const votePromiseMs = Math.min(
    computeVotePromiseMs(state, from, input.now),
    computeVotePromiseMs({ ...state, durable: stored }, from, input.now),
  );
  const next: RaftState = {
    ...state,
    role: { ...role, lastReplyAt: input.now, votePromiseMs },
    heartbeats: state.heartbeats && { ...state.heartbeats, lastHeartbeatAt: input.now },
    preVotes: [],
  };
  return [
    scheduleLeaderProbe(withDeadlines(next, { election: computeElectionDeadline(next, input) }), input),
    [buildSendAction(next, from, { type: "keepAliveReply", term, round, patienceMs: votePromiseMs })],
  ];
}

/** Extends the lease. Everything else that the leader knows about the follower stays unchanged. */
export function onKeepAliveReply(
  state: RaftState,
  reply: Omit<KeepAliveReply, "type">,
  input: RaftStepInput,
): RaftStepResult {
  const { role, durable, tuning } = state;
  if (role.role !== "leader" || reply.term !== durable.term) return withoutActions(state);
  const peer = role.peers[reply.from];
  if (peer === undefined) return withoutActions(state);
  const leaseUntil = Math.max(peer.leaseUntil, computePromisedLease(role, reply, tuning));
  return renewLease(
    { ...state, role: { ...role, peers: { ...role.peers, [peer.id]: { ...peer, leaseUntil } } } },
    input,
  );
}
