/**
 * Decides when a writable mysqld must be suspended or killed because its agent has not renewed the lease
 * (protocol.md, Fencing; I7). Times are monotonic milliseconds.
 *
 * Write safety does not depend on the watchdog, because the voters fence the primary. It limits how long a
 * stalled or dead agent can leave the primary's endpoint serving stale reads.
 */
export interface LeaseWatchdog {
  readonly armed: boolean;
  /** When the lease expires. It has no effect while the watchdog is disarmed. */
  readonly expiresAt: number;
  /** How long after `expiresAt` mysqld may stay suspended before it is killed. Defaults to 0. */
  readonly maxSuspendMs?: number;
}

export const DISARMED_WATCHDOG: LeaseWatchdog = { armed: false, expiresAt: 0 };

/**
 * Never shortens a lease. A heartbeat also counts before arming, because the agent sends them as soon as it
 * holds a lease.
 */
export function extendWatchdogLease(watchdog: LeaseWatchdog, now: number, forMs: number): LeaseWatchdog {
  return { ...watchdog, expiresAt: Math.max(watchdog.expiresAt, now + forMs) };
}

/**
 * Keeps the remaining lease, but grants at least `graceMs`, because the first heartbeat may be in transit.
 */
export function armWatchdog(watchdog: LeaseWatchdog, now: number, graceMs: number): LeaseWatchdog {
  if (watchdog.armed) return watchdog;
  return { ...watchdog, armed: true, expiresAt: Math.max(watchdog.expiresAt, now + graceMs) };
}

/** What mysqld may do now, and for how long. A disarmed watchdog sets no limit. */
export type WatchdogVerdict =
  | { readonly action: "run"; readonly recheckAfterMs?: number }
  | { readonly action: "suspend"; readonly recheckAfterMs: number }
  | { readonly action: "kill" };

export function evaluateLease(
  { armed, expiresAt, maxSuspendMs = 0 }: LeaseWatchdog,
  now: number,
): WatchdogVerdict {
  if (!armed) return { action: "run" };
  if (now < expiresAt) return { action: "run", recheckAfterMs: expiresAt - now };
  return now < expiresAt + maxSuspendMs
    ? { action: "suspend", recheckAfterMs: expiresAt + maxSuspendMs - now }
    : { action: "kill" };
}
