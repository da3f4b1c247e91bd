/**
 * Every connection from an agent to a mysqld, local or remote, is opened here.
 *
 * A new session inherits the defaults that the user set for clients. With `autocommit` off, the barrier would
 * see an open transaction and no member could become primary. With `sql_safe_updates` or `max_join_size`,
 * mysqld would reject the agent's statements. So each session first sets every variable that agents rely on.
 */
import { createConnection, type Connection, type ConnectionOptions } from "mysql2/promise";
import { withTimeout } from "../../runtime/timeout";
import { EXPRESSION_SQL_MODES } from "../../../api/mysql/dataOptions";
import { quoteString } from "../../../api/mysql/quote";
import { isServerFullError } from "../../../api/wire/fullServer";
import { getAdminSocketPath } from "./adminSocket";

/** Applies once to connecting and once to the first statement. */
export const MYSQL_CONNECT_TIMEOUT_MS = 5_000;
/** The longest timeout that MySQL accepts. */
const YEAR_S = 31_536_000;

/** Most of these are MySQL's defaults. None requires a privilege to set. */
const SESSION_OPTIONS: Readonly<Record<string, string | number>> = {
  // `quoteString` relies on this: with NO_BACKSLASH_ESCAPES, a value could terminate its own string.
  sql_mode: "''",
  autocommit: 1,
  completion_type: "'NO_CHAIN'",
  transaction_isolation: "'REPEATABLE-READ'",
  transaction_read_only: 0,
  // Timestamps are compared with those recorded by agents in other time zones.
  time_zone: "'+00:00'",
  // Agents parse errors and thread states, and show them to users.
  lc_messages: "'en_US'",
  terminology_use_previous: "'NONE'",
  sql_safe_updates: 0,
  sql_big_selects: 1,
  sql_select_limit: "18446744073709551615",
  group_concat_max_len: 1_048_576,
  // Statements that need a timeout have their own, which also kills them.
  max_execution_time: 0,
  lock_wait_timeout: YEAR_S,
  innodb_lock_wait_timeout: 50,
  // Some sessions wait for the next failover, which may be months away.
  wait_timeout: YEAR_S,
  net_read_timeout: 30,
  net_write_timeout: 60,
};

/** This is a single statement because each one adds a round trip to every login. */
export const SET_SESSION_OPTIONS_SQL = `SET SESSION ${Object.entries(SESSION_OPTIONS)
  .map(([name, value]) => `${name}=${value}`)
  .join(", ")}`;

/**
 * Makes a session compute users' generated values as a client with the server's defaults does. It inherits the
 * other options that affect expressions anyway. SET_SESSION_OPTIONS_SQL reverses this.
 */
export function buildUserDataSessionSql(...sqlModes: readonly string[]): string {
  const inherited = EXPRESSION_SQL_MODES.map(
    (mode) => `IF(FIND_IN_SET('${mode}', @@global.sql_mode), '${mode}', NULL)`,
  );
  return `SET SESSION time_zone=DEFAULT, sql_mode=CONCAT_WS(',', ${[...sqlModes.map(quoteString), ...inherited].join(", ")})`;
}

/** With `trace`, the library would capture a stack trace for every statement. */
const logIn = (options: ConnectionOptions): Promise<Connection> =>
  createConnection({ ...options, connectTimeout: MYSQL_CONNECT_TIMEOUT_MS, trace: false });

/**
 * Opens a connection whose session does not depend on the user's options. `onAccepted` receives the
 * connection id as soon as the login succeeds. A full local mysqld is reached through the administrative socket.
 * @throws the server's error; Error on a timeout
 */
export async function connectToMysqld(
  options: ConnectionOptions,
  onAccepted: (id: number) => void = () => undefined,
): Promise<Connection> {
  const connection = await logIn(options).catch((error: unknown) => {
    const { socketPath } = options;
    if (socketPath === undefined || !isServerFullError(error)) throw error;
    return logIn({ ...options, socketPath: getAdminSocketPath(socketPath) });
  });
  connection.on("error", () => undefined); // A connection error also rejects the query below.
  onAccepted(connection.threadId);
  const createError = (): Error => new Error("mysqld accepted the agent's login but is not responding");
  try {
    await withTimeout(connection.query(SET_SESSION_OPTIONS_SQL), MYSQL_CONNECT_TIMEOUT_MS, createError);
  } catch (error) {
    connection.destroy();
    throw error;
  }
  return connection;
}
