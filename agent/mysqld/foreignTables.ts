/**
 * Loading another server's dump of all databases while ignoring errors replaces the grant tables, and so
 * removes the agents' accounts. mysqld keeps using its cached accounts until a restart recreates them
 * (serve.ts). Creating or dropping an account before that would reload the tables and lock everyone out.
 */
import { escape } from "mysql2";
import type { Server } from "./server";
import { errorNumber, type Session } from "./session";
import { ownAccounts } from "./sql";

const NO_SUCH_TABLE = 1146;
const LIMIT_MS = 5_000;

/** Whether the grant tables came from another server. @throws Error if the query fails */
export async function hasForeignTables(server: Server, session: Session): Promise<boolean> {
  const { accounts } = ownAccounts(await server.options.secrets());
  const names = accounts.map(({ username, host }) => `(${escape(username)}, ${escape(host)})`).join(", ");
  const find = `SELECT user FROM mysql.user WHERE (user, host) IN (${names})`;
  try {
    return (await session.query(find, LIMIT_MS)).length === 0;
  } catch (error) {
    if (errorNumber(error) === NO_SUCH_TABLE) return true;
    throw error;
  }
}
