/**
 * Rules for clusters whose commits do not wait for replicas (protocol.md, Asynchronous clusters). The last
 * commits may exist only on a failed primary. A switchover therefore waits for a replica that has everything
 * or is abandoned, the replica with the most transactions is elected, and the replicas may wait for the
 * primary to return.
 */
import { listVoters } from "./state";
import type { CandidateRole, RaftStepInput, RaftState } from "./types";

export const isAsyncCluster = ({ durable }: RaftState): boolean => durable.config?.lossy === true;

/** Returns how long the replicas wait for a failed primary (`spec.failover.wait`). */
const getFailoverWaitMs = (state: RaftState): number =>
  isAsyncCluster(state) ? (state.intent?.lossy?.waitMs ?? 0) : 0;

/**
 * Returns the time before which this member must not be a candidate, because the primary may return with its
 * data (`spec.failover.wait`). The last leader does not wait, since it has that data.
 */
export function getFailoverWaitDeadline(state: RaftState): number {
  const { durable, role, startedAt } = state;
  const waitMs = getFailoverWaitMs(state);
  if (waitMs === 0 || durable.mayHaveTail || durable.term === 0) return -Infinity;
  return Math.max(startedAt, role.role === "follower" ? role.lastReplyAt : -Infinity) + waitMs;
}

/** If true, a leader whose mysqld died waits for its own data instead of transferring leadership. */
export const hasFailoverWait = (state: RaftState): boolean => getFailoverWaitMs(state) > 0;

/**
 * A majority may not include the replica with the most transactions. The candidate therefore gives all voters
 * time to respond, and a voter that has more becomes a candidate itself.
 */
export const shouldAwaitRemainingVoters = (
  state: RaftState,
  { votes, startedAt }: CandidateRole,
  { now }: RaftStepInput,
): boolean =>
  isAsyncCluster(state) &&
  votes.length < listVoters(state).length - 1 &&
  now - startedAt < 2 * state.tuning.heartbeatMs;
