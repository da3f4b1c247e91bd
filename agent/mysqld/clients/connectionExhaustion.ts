/** Detects that clients are being rejected because a connection limit has been reached. */
import { resolveSessionUser } from "../../../api/mysql/binlogAccount";
import { quoteStringList } from "../../../api/mysql/quote";
import { NON_CLIENT_USERNAMES } from "./processlist";
import { IS_LIMIT_LIFTED_SQL } from "../connections/connectionLimitLift";
import type { SqlRow } from "../connections/session";

/**
 * Selects each account that has reached max_user_connections (ownConnections.ts), and a row with an empty
 * name if the server has reached max_connections. The table `users` would omit the users for which it has no room.
 */
export const buildConnectionExhaustionQuery = (
  agentUsers: readonly string[],
): string => `SELECT processlist_user who, COUNT(*) used
  FROM performance_schema.threads WHERE processlist_user NOT IN (${quoteStringList([...agentUsers, ...NON_CLIENT_USERNAMES])})
    AND @@global.max_user_connections > 0 AND NOT ${IS_LIMIT_LIFTED_SQL}
  GROUP BY who HAVING used >= @@global.max_user_connections
  UNION ALL SELECT '' who, variable_value used FROM performance_schema.global_status
  WHERE variable_name = 'Threads_connected' AND (variable_value >= @@global.max_connections OR ${IS_LIMIT_LIFTED_SQL})`;

/** Returns undefined if connections are still available. */
export function describeConnectionExhaustion(rows: readonly SqlRow[]): string | undefined {
  if (rows.length === 0) return undefined;
  const each = rows.map(
    ({ who, used }) =>
      `${String(used)} in use${who === "" ? " in total" : ` by user ${resolveSessionUser(String(who))}`}`,
  );
  return `the connection limit has been reached (${each.join(", ")}), so new connections are rejected`;
}
