/**
 * The only way in which agents connect to a mysqld, their own or another member's.
 *
 * A new session starts with what the user set for clients, in my.cnf or online. With `autocommit` off a
 * barrier would see an open transaction, and no member could lead; with `sql_safe_updates` or `max_join_size`
 * mysqld refuses statements of ours. So each session first sets all that the agents rely on.
 */
import { createConnection, type Connection, type ConnectionOptions } from "mysql2/promise";
import { withTimeout } from "../timeout";

/** For the connection, and again for its first answer. */
export const CONNECT_MS = 5_000;
/** The most that MySQL takes for a wait. */
const YEAR_S = 31_536_000;

/** Mostly MySQL's defaults. Only what an account without any privilege for variables may set. */
const SESSION_OPTIONS: Readonly<Record<string, string | number>> = {
  // What `escape` relies on: with NO_BACKSLASH_ESCAPES a value could end its own string.
  sql_mode: "''",
  autocommit: 1,
  completion_type: "'NO_CHAIN'",
  transaction_isolation: "'REPEATABLE-READ'",
  transaction_read_only: 0,
  // Times are compared with what an agent in another zone noted.
  time_zone: "'+00:00'",
  // Agents read errors and states, and show them to people.
  lc_messages: "'en_US'",
  terminology_use_previous: "'NONE'",
  sql_safe_updates: 0,
  sql_big_selects: 1,
  sql_select_limit: "18446744073709551615",
  group_concat_max_len: 1_048_576,
  // Statements that need a limit have their own, which also ends them.
  max_execution_time: 0,
  lock_wait_timeout: YEAR_S,
  innodb_lock_wait_timeout: 50,
  // Some sessions wait for the next failover, which may be months away.
  wait_timeout: YEAR_S,
  net_read_timeout: 30,
  net_write_timeout: 60,
};

/** One statement: it adds a round trip to each login. */
export const SET_SESSION_OPTIONS = `SET SESSION ${Object.entries(SESSION_OPTIONS)
  .map(([name, value]) => `${name}=${value}`)
  .join(", ")}`;

/**
 * A connection whose session does not depend on the user's options. `letIn`: mysqld has accepted it, under
 * this id.
 * @throws the server's error; Error when it does not answer in time
 */
export async function connect(
  options: ConnectionOptions,
  letIn: (id: number) => void = () => undefined,
): Promise<Connection> {
  // `trace`: the library would take a stack trace for each statement, in case it fails.
  const connection = await createConnection({ ...options, connectTimeout: CONNECT_MS, trace: false });
  connection.on("error", () => undefined); // What breaks it also refuses the question below.
  letIn(connection.threadId);
  const late = (): Error => new Error("mysqld let this agent in and does not answer");
  try {
    await withTimeout(connection.query(SET_SESSION_OPTIONS), CONNECT_MS, late);
  } catch (error) {
    connection.destroy();
    throw error;
  }
  return connection;
}
