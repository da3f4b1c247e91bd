/**
 * Lifts max_connections for a moment, so that mysqld accepts a connection although it is full (ADR 147). mysqld
 * checks the limit when it accepts a connection, and again after the login unless the account has
 * SERVICE_CONNECTION_ADMIN. A privileged account can therefore finish its login after the limit has returned.
 */
import { quoteAccount, quoteString } from "../../../api/mysql/quote";
import { MYSQL_ADMIN_PORT } from "../../../api/wire/agent";
import { withTimeout } from "../../runtime/timeout";
import type { ManagedMysqldOptions, MysqlCredentials } from "../options";
import { MYSQL_CONNECT_TIMEOUT_MS } from "./connect";
import { connectAsReplicationAccount } from "./replicationLogin";
import { parseProcesslistRow, selectClientSessions } from "../clients/processlist";
import { MAX_CONNECTIONS } from "./ownConnections";
import { killMysqlConnection, type MysqlSession } from "./session";

/** Long enough for a busy agent to connect to the socket. */
const LIFT_SECONDS = 0.02;

/**
 * mysqld restores the limits itself, so an agent that dies cannot leave them lifted. Meanwhile,
 * max_user_connections rejects clients that already have a connection. A value that was changed in between is kept.
 */
const LIFT_STATEMENTS = [
  "SET @total = @@global.max_connections, @each = @@global.max_user_connections, " +
    `GLOBAL max_user_connections = 1, GLOBAL max_connections = ${MAX_CONNECTIONS}`,
  `DO SLEEP(${LIFT_SECONDS})`,
  `SET GLOBAL max_connections = IF(@@global.max_connections = ${MAX_CONNECTIONS}, @total, @@global.max_connections), ` +
    "GLOBAL max_user_connections = IF(@@global.max_user_connections = 1, @each, @@global.max_user_connections)",
];

/** An SQL condition that is true during a lift, when the server is full and the variables do not show its limits. */
export const IS_LIMIT_LIFTED_SQL = `(@@global.max_connections = ${MAX_CONNECTIONS} AND @@global.max_user_connections = 1)`;

/**
 * Also disconnects the clients that got in, such as those with their own MAX_USER_CONNECTIONS. Otherwise each lift
 * would take the server further beyond its limit. There is no timeout, because a KILL would leave the limits lifted.
 * @throws the server's error
 */
export async function liftConnectionLimit(
  session: Pick<MysqlSession, "batch" | "query">,
  agentUsers: readonly string[],
): Promise<void> {
  const results = await session.batch(["SHOW PROCESSLIST", ...LIFT_STATEMENTS, "SHOW PROCESSLIST"]);
  const newestId = (results[0] ?? []).reduce((newest, { Id }) => Math.max(newest, Number(Id)), 0);
  // Scheduled events and sessions on the socket have no port.
  const remote = (results.at(-1) ?? []).filter(({ Host }) => /:\d+$/.test(String(Host)));
  for (const { id } of selectClientSessions(remote.map(parseProcesslistRow), agentUsers))
    if (id > newestId) await killMysqlConnection((sql) => session.query(sql), id);
}

const PROCEDURE = "porpoise.lift_connection_limit";

/**
 * A new agent has no session yet, and its own account exists only on the socket. The replication account can use the
 * administrative interface, which has no connection limit.
 * @throws the connection's or the server's error; Error on a timeout
 */
export async function liftThroughAdminInterface(
  options: ManagedMysqldOptions,
  account: MysqlCredentials,
): Promise<void> {
  const { address: host, adminPort: port = MYSQL_ADMIN_PORT } = options;
  const { connection } = await connectAsReplicationAccount(options, { host, port }, account);
  const createTimeoutError = (): Error => new Error(`${PROCEDURE} did not return`);
  try {
    await withTimeout(connection.query(`CALL ${PROCEDURE}()`), MYSQL_CONNECT_TIMEOUT_MS, createTimeoutError);
  } finally {
    connection.destroy();
  }
}

export function buildLiftProcedure(replicationUser: string): { name: string; statements: string[] } {
  const guard = `IF SUBSTRING_INDEX(USER(), '@', 1) <> ${quoteString(replicationUser)} THEN SIGNAL SQLSTATE '45000' SET MESSAGE_TEXT = 'Only the agent may call this procedure'; END IF`;
  return {
    name: PROCEDURE,
    statements: [
      `DROP PROCEDURE IF EXISTS ${PROCEDURE}`,
      `CREATE PROCEDURE ${PROCEDURE}() SQL SECURITY DEFINER BEGIN ${[guard, ...LIFT_STATEMENTS].join("; ")}; END`,
      // A grant on the procedure itself would stop a replica cluster that does not have it.
      `GRANT EXECUTE ON porpoise.* TO ${quoteAccount(replicationUser, "%")}`,
    ],
  };
}
