/**
 * What is different where commits wait for no replica (protocol.md, Asynchronous clusters): the last of them may be
 * on the dead primary alone. So a planned hand-over waits for a replica that has everything or is given up,
 * the replica that holds most is elected, and the others may wait for the primary's return.
 */
import { votersOf } from "./state";
import type { Candidate, Input, State } from "./types";

export const isLossy = ({ durable }: State): boolean => durable.config?.lossy === true;

/** How long the others wait for a dead primary's data (`spec.failover.wait`). */
const waitMsOf = (state: State): number => (isLossy(state) ? (state.intent?.lossy?.waitMs ?? 0) : 0);

/**
 * Until when this member does not stand, since the primary may come back with its data
 * (`spec.failover.wait`). One that led last stands at once: it has them.
 */
export function awaitsPrimaryUntil(state: State): number {
  const { durable, role, startedAt } = state;
  const waitMs = waitMsOf(state);
  if (waitMs === 0 || durable.tail || durable.term === 0) return -Infinity;
  return Math.max(startedAt, role.role === "follower" ? role.answeredAt : -Infinity) + waitMs;
}

/** Whether a dead mysqld's data are waited for, and no replica is asked to take over. */
export const awaitsOwnData = (state: State): boolean => waitMsOf(state) > 0;

/**
 * A majority may do without the replica that holds most. So all get the time to say that they hold more: one
 * that does stands itself.
 */
export const awaitsFuller = (state: State, { votes, since }: Candidate, { now }: Input): boolean =>
  isLossy(state) && votes.length < votersOf(state).length - 1 && now - since < 2 * state.tuning.heartbeatMs;
