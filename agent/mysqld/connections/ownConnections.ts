/**
 * Budgets the agent's own connections. Each idle session uses one of mysqld's connections, and clients must
 * still get as many as the user configured.
 */

const COMMON_SESSIONS = ["control", "fence", "lift", "nudge0", "observe"] as const;

export const PERSISTENT_SESSIONS_BY_ROLE = {
  /**
   * These include the sessions for voting, promotion and following. Otherwise each would need a login during
   * a failover, just when all clients are reconnecting.
   */
  replica: [
    ...COMMON_SESSIONS,
    "stopReceiver",
    "readReceived",
    "drain",
    "stopper",
    "arm",
    "barrier",
    "open",
    "follow",
    "disarm",
  ],
  primary: [...COMMON_SESSIONS, "monitor", "probe", "scheduler"],
} as const satisfies Record<string, readonly string[]>;

/** All other sessions are closed after this idle time. */
export const SESSION_IDLE_TIMEOUT_MS = 10_000;

/**
 * Covers the agent's sessions, one connection per replica, the exporter, the archiver and root. Just after a start and
 * a promotion, the agent has about 32 sessions. Half of them then time out, which leaves room for a clone's connections.
 */
const RESERVED_CONNECTIONS = 48;
/** The largest value that MySQL accepts. */
export const MAX_CONNECTIONS = 100_000;

/**
 * Adds Porpoise's reserve to the requested max_connections. Unless the user sets max_user_connections, other
 * accounts are limited to the requested number, so that one account cannot use up the reserve. Several accounts
 * can (ADR 147). A non-numeric value is left for mysqld to reject.
 */
export function computeConnectionLimits({
  max_connections: requested,
  max_user_connections: perUser,
}: Readonly<Record<string, string | undefined>>): Readonly<Record<string, string>> {
  if (requested === undefined || !/^\d+$/.test(requested)) return {};
  const all = Math.min(MAX_CONNECTIONS, Number(requested) + RESERVED_CONNECTIONS);
  const isSet = perUser !== undefined && Number(perUser) !== 0;
  return { max_connections: String(all), ...(!isSet && { max_user_connections: requested }) };
}
