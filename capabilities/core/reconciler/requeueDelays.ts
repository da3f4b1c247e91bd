/** Delays before the next reconcile, for changes that no watch would report. */

/** The reconcile changed its own inputs, and the next one continues the work. */
export const REQUEUE_SOON_MS = 100;
/** A change is in progress. Idle clusters rely on the resync every 30 s. */
export const REQUEUE_BUSY_MS = 1_000;
/** Long enough for a switchover to finish. Reconciles would compete with it for CPU and the API server. */
export const SWITCHOVER_PAUSE_MS = 2_000;
export const REQUEUE_DEGRADED_MS = 2_000;
/** A cluster is waiting for an administrator, or an operation is waiting for its cluster. */
export const REQUEUE_BLOCKED_MS = 10_000;
