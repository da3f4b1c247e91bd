/** Lists the accounts of restored or cloned data that Porpoise does not manage. */
import type { JobMysqld } from "../job/mysqld";

/** `porpoise.account` lists the accounts that came from the source cluster's Secrets. */
const ACCOUNTS = `SELECT CONCAT(user, '@', host) account FROM mysql.user
  WHERE account_locked = 'N' AND authentication_string <> '' AND user <> 'root' AND user NOT LIKE 'mysql.%' AND user NOT LIKE 'porpoise%'
    AND User_attributes->'$.metadata.porpoise' IS NULL
    AND user NOT IN (SELECT SUBSTRING(name, LOCATE(':', name) + 1) FROM porpoise.account) ORDER BY 1`;

/**
 * Returns the unlocked accounts that were created in SQL, as user@host. A failed query does not make the data
 * invalid, so it yields an empty list.
 */
export async function listRestoredUserAccounts(server: Pick<JobMysqld, "query">): Promise<readonly string[]> {
  const rows = await server.query(ACCOUNTS).catch(() => []);
  return rows.map(({ account }) => String(account));
}
