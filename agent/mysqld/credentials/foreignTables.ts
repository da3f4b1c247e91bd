/**
 * Loading another server's dump of all databases while ignoring errors replaces the grant tables, and so
 * removes the agents' accounts. mysqld keeps using its cached accounts until a restart recreates them
 * (serve.ts). Creating or dropping an account before that would reload the tables and lock everyone out.
 */
import { UNKNOWN_ACCOUNT_ERRORS } from "../../../api/mysql/loginErrors";
import type { MysqldServer } from "../server";
import { getMysqlErrorNumber, type MysqlSession } from "../connections/session";
import { listAgentAccounts } from "../sql";
import { quoteAccountRows } from "./accountPolicies";

const NO_SUCH_TABLE = 1146;
const QUERY_TIMEOUT_MS = 5_000;

/** Whether the grant tables came from another server. @throws Error if the query fails */
export async function hasForeignGrantTables(server: MysqldServer, session: MysqlSession): Promise<boolean> {
  const { accounts } = listAgentAccounts(await server.options.secrets());
  const names = quoteAccountRows(accounts);
  const find = `SELECT user FROM mysql.user WHERE (user, host) IN (${names})`;
  try {
    return (await session.query(find, QUERY_TIMEOUT_MS)).length === 0;
  } catch (error) {
    if (getMysqlErrorNumber(error) === NO_SUCH_TABLE) return true;
    throw error;
  }
}

/**
 * Whether only a restart can repair a replica's accounts. A replicated account change may already have
 * reloaded the foreign tables, in which case the agent cannot log in to inspect them.
 * @throws Error if the query fails for another reason
 */
export const needsAccountRepair = (server: MysqldServer, session: MysqlSession): Promise<boolean> =>
  hasForeignGrantTables(server, session).catch((error: unknown) => {
    if (UNKNOWN_ACCOUNT_ERRORS.includes(getMysqlErrorNumber(error))) return true;
    throw error;
  });
