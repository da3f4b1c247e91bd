/**
 * Budgets the agent's own connections. Each idle session uses one of mysqld's connections, and clients must
 * still get as many as the user configured.
 */

const ALWAYS = ["control", "fence", "nudge0", "observe"] as const;

export const KEPT_SESSIONS = {
  /**
   * These include the sessions for voting, promotion and following. Otherwise each would need a login during
   * a failover, just when all clients are reconnecting.
   */
  replica: [
    ...ALWAYS,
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
  primary: [...ALWAYS, "monitor", "probe", "scheduler"],
} as const satisfies Record<string, readonly string[]>;

/** All other sessions are closed after this idle time. */
export const IDLE_MS = 10_000;

/** Covers up to 14 agent sessions, one connection per replica, and the connections of a clone. */
const OWN_CONNECTIONS = 24;
/** The largest value that MySQL accepts. */
const CONNECTIONS_MAX = 100_000;

/**
 * Adds Porpoise's reserve to the requested max_connections. Unless the user sets max_user_connections, other
 * accounts are limited to the requested number. Otherwise clients could lock out root, who can kill them, and
 * the replicas that acknowledge commits. A non-numeric value is left for mysqld to reject.
 */
export function connectionOptions({
  max_connections: asked,
  max_user_connections: each,
}: Readonly<Record<string, string | undefined>>): Readonly<Record<string, string>> {
  if (asked === undefined || !/^\d+$/.test(asked)) return {};
  const all = Math.min(CONNECTIONS_MAX, Number(asked) + OWN_CONNECTIONS);
  const isSet = each !== undefined && Number(each) !== 0;
  return { max_connections: String(all), ...(!isSet && { max_user_connections: asked }) };
}
