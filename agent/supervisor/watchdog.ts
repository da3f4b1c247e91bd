/**
 * Decides when a writable mysqld must be killed because its agent has not renewed the lease (protocol.md,
 * Fencing; I7). Times are monotonic milliseconds.
 *
 * Write safety does not depend on the watchdog, because the voters fence the primary. It limits how long a
 * stalled or dead agent can leave the primary's endpoint serving stale reads.
 */
export interface LeaseWatchdog {
  readonly armed: boolean;
  /** When the lease expires. It has no effect while the watchdog is disarmed. */
  readonly until: number;
}

export const DISARMED_WATCHDOG: LeaseWatchdog = { armed: false, until: 0 };

/**
 * Never shortens a lease. A heartbeat also counts before arming, because the agent sends them as soon as it
 * holds a lease.
 */
export function extendWatchdogLease(watchdog: LeaseWatchdog, now: number, forMs: number): LeaseWatchdog {
  return { ...watchdog, until: Math.max(watchdog.until, now + forMs) };
}

/**
 * Keeps the remaining lease, but grants at least `graceMs`, because the first heartbeat may be in transit.
 */
export function armWatchdog(watchdog: LeaseWatchdog, now: number, graceMs: number): LeaseWatchdog {
  if (watchdog.armed) return watchdog;
  return { armed: true, until: Math.max(watchdog.until, now + graceMs) };
}

/** Returns the time until mysqld must be killed, or undefined if the watchdog is disarmed. */
export function getWatchdogRemainingMs(watchdog: LeaseWatchdog, now: number): number | undefined {
  return watchdog.armed ? Math.max(0, watchdog.until - now) : undefined;
}
