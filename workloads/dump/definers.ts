/**
 * MySQL creates a view on another view only if that view's definer can read the underlying tables. A dump
 * grants table privileges after it creates the tables, so all accounts get broad privileges while it loads.
 * No user can log in during that time.
 */
import { quoteAccount, quoteAccountText } from "../../api/mysql/quote";
import type { JobMysqld, SqlResultRow, SqlQueryFunction } from "../job/mysqld";

const ACCOUNTS =
  "SELECT user user, host host FROM mysql.user WHERE user NOT LIKE 'mysql.%' AND super_priv = 'N'";
/** The privileges that a view, routine, trigger or event may need. */
const DEFINER_GRANTS =
  "SELECT, INSERT, UPDATE, DELETE, CREATE, DROP, REFERENCES, INDEX, ALTER, CREATE TEMPORARY TABLES, EXECUTE, SHOW VIEW, TRIGGER, EVENT";

/** Lists the definers of views and stored programs. */
const DEFINERS = ["views", "routines", "triggers", "events"]
  .map((kind) => `SELECT definer definer FROM information_schema.${kind} WHERE definer NOT LIKE 'mysql.%'`)
  .join(" UNION ");

/** Returns the definers that are not among these accounts, as user@host. */
export async function findMissingDefiners(
  query: SqlQueryFunction,
  accounts: readonly SqlResultRow[],
): Promise<string[]> {
  const existing = new Set(accounts.map(({ user, host }) => `${String(user)}@${String(host)}`));
  return (await query(DEFINERS)).map(({ definer }) => String(definer)).filter((one) => !existing.has(one));
}

/** Runs `load` with the broad privileges, and with temporary accounts for definers that no longer exist. */
export async function withTemporaryDefinerPrivileges(
  server: Pick<JobMysqld, "query">,
  missingDefiners: readonly string[],
  load: () => Promise<void>,
): Promise<void> {
  const temporaryAccounts = missingDefiners.map(quoteAccountText);
  for (const account of temporaryAccounts)
    await server.query(`CREATE USER IF NOT EXISTS ${account} ACCOUNT LOCK`);
  const rows = await server.query(ACCOUNTS);
  const accounts = rows.map(({ user, host }) => quoteAccount(String(user), String(host)));
  for (const account of accounts) await server.query(`GRANT ${DEFINER_GRANTS} ON *.* TO ${account}`);
  await load();
  // Everything can be revoked, because the dump contains the accounts' real privileges.
  for (const account of accounts) await server.query(`REVOKE ALL PRIVILEGES, GRANT OPTION FROM ${account}`);
  for (const account of temporaryAccounts) await server.query(`DROP USER ${account}`);
}
