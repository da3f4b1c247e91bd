/**
 * Decides when the primary writes a nudge: a row that releases commits whose acknowledgement was lost
 * (protocol.md, Recovering from lost acknowledgements).
 *
 * An acknowledgement lost with its connection is never resent, but one for a later position releases all
 * earlier commits (mysql.md, Lost acknowledgements). MySQL first reads a new client's acknowledgements after
 * up to a second, or when another arrives, so every change of clients triggers a nudge too.
 */
import { computeBackoffMs } from "../../../utils/backoff";
import type { AcknowledgementWaits } from "../../mysqld/snapshot";

export interface SemiSyncStatus {
  readonly isEnabled: boolean;
  readonly clients: number;
  /** The number of waiting sessions. MySQL counts one per group commit. */
  readonly waitingSessions: number;
  /** Grows with each acknowledged commit. */
  readonly acknowledgedCommits: number;
  /** The number and total duration of waits since mysqld started. */
  readonly acknowledgementWaits?: AcknowledgementWaits;
}

export interface SemiSyncNudgeState {
  readonly clients: number;
  readonly acknowledgedCommits: number;
  /** Since when commits have waited without progress. Undefined if none is waiting. */
  readonly stalledAt?: number;
  readonly nudgedAt: number;
  /** The number of consecutive nudges without progress, which determines the backoff. */
  readonly nudges: number;
}

export const INITIAL_NUDGE_STATE: SemiSyncNudgeState = {
  clients: 0,
  acknowledgedCommits: 0,
  nudgedAt: -Infinity,
  nudges: 0,
};
/** More would only pile up. A primary without a quorum steps down long before it reaches this limit. */
export const MAX_PENDING_NUDGES = 8;

/**
 * Returns the next state and whether to nudge now. `nudgeMs` is how long a commit may wait without progress.
 */
export function planSemiSyncNudge(
  state: SemiSyncNudgeState,
  status: SemiSyncStatus,
  { now, nudgeMs }: { readonly now: number; readonly nudgeMs: number },
): readonly [SemiSyncNudgeState, nudge: boolean] {
  const { clients, acknowledgedCommits, waitingSessions } = status;
  const changed = clients !== state.clients;
  const progress = acknowledgedCommits !== state.acknowledgedCommits || waitingSessions === 0;
  const stalledAt = waitingSessions === 0 ? undefined : progress ? now : (state.stalledAt ?? now);
  const nudges = progress ? 0 : state.nudges;
  const next = { ...state, clients, acknowledgedCommits, stalledAt, nudges };
  if (clients === 0 || (waitingSessions === 0 && !changed)) return [next, false];
  // Nudges are repeated, because a nudge can lose its acknowledgement too.
  const wait = computeBackoffMs({ initialMs: nudgeMs, maxMs: 16 * nudgeMs }, nudges);
  const since = Math.max(stalledAt ?? now, state.nudgedAt);
  const nudge = changed || now - since >= wait;
  return [nudge ? { ...next, nudgedAt: now, nudges: nudges + 1 } : next, nudge];
}
