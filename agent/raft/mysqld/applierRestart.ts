/**
 * Restarts an applier that stopped with an error. A full disk, a lock or a missing table may have been fixed
 * meanwhile, and failing again is harmless. MySQL itself retries only lock waits and deadlocks
 * (replica_transaction_retries).
 */
import { computeBackoffMs } from "../../../utils/backoff";

export const APPLIER_RESTART_BACKOFF = { initialMs: 1_000, maxMs: 60_000 } as const;

export interface ApplierRestartState {
  /** The number of consecutive restarts. */
  readonly restartCount: number;
  /** When the next restart is due, in monotonic milliseconds. Undefined while the applier is running. */
  readonly dueAt?: number;
  /** Since when the applier has been running, in monotonic milliseconds. */
  readonly runningSince?: number;
}

export const NO_APPLIER_RESTARTS: ApplierRestartState = { restartCount: 0 };

export interface ApplierObservation {
  /** Monotonic milliseconds. */
  readonly now: number;
  /** The applier was stopped by an error, not by a statement. */
  readonly failed: boolean;
}

const computeDelayMs = (tries: number): number => computeBackoffMs(APPLIER_RESTART_BACKOFF, tries);

/** Returns the next state, and whether to restart the applier now. */
export function planApplierRestart(
  state: ApplierRestartState,
  { now, failed }: ApplierObservation,
): [ApplierRestartState, boolean] {
  const { restartCount, dueAt, runningSince = now } = state;
  if (!failed) {
    // The count is reset only once the applier has run for as long as its next delay would be.
    const isFixed = now - runningSince >= computeDelayMs(restartCount);
    return [isFixed ? NO_APPLIER_RESTARTS : { restartCount, runningSince }, false];
  }
  if (dueAt === undefined) return [{ restartCount, dueAt: now + computeDelayMs(restartCount) }, false];
  if (now < dueAt) return [state, false];
  return [{ restartCount: restartCount + 1 }, true];
}
