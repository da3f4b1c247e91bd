/**
 * Force-loading another server's all-databases dump replaces the cluster's accounts with that server's, or
 * removes them. The agents' accounts are restored when mysqld starts (serve.ts). These statements make the
 * primary recreate the root and application accounts, by deleting the digests that mark them as provisioned.
 */
import { quoteString, quoteStringList } from "../../../api/mysql/quote";
import type { MysqlCredentials } from "../../mysqld/options";
import { quoteAccountRows } from "../../mysqld/credentials/accountPolicies";

/**
 * Finds accounts with root's name that the cluster did not create. The cluster's root never has SUPER, which
 * bypasses fencing. `own` lists the agents' accounts, which do have SUPER and are excluded even if a Secret
 * gives root the same name.
 */
export const buildFindForeignRootSql = ({ username }: MysqlCredentials, own: readonly string[]): string =>
  `SELECT user user, host host FROM mysql.user WHERE user = ${quoteString(username)} AND super_priv = 'Y' AND user NOT LIKE 'mysql.%' AND user NOT IN (${quoteStringList(own)})`;

/** Leftover rows in other tables, such as global_grants, are harmless. */
const GRANT_TABLES = ["db", "tables_priv", "columns_priv", "procs_priv", "proxies_priv"];

/**
 * Finds those of the accounts that no longer exist but still have grants. Until the grants are removed,
 * mysqld reports that such an account exists, and neither creates nor alters it (9.7.4).
 */
export function buildFindOrphanedGrantsSql(
  accounts: readonly { readonly username: string; readonly host: string }[],
): string {
  const names = quoteAccountRows(accounts);
  const grantees = GRANT_TABLES.map((table) => `SELECT user, host FROM mysql.${table}`).join(" UNION ");
  return `SELECT rights.user user, rights.host host FROM (${grantees}) rights LEFT JOIN mysql.user there USING (user, host)
    WHERE there.user IS NULL AND (rights.user, rights.host) IN (${names})`;
}

/** Deletes the digests of root and application accounts that no longer exist. */
export const DELETE_STALE_ACCOUNT_DIGESTS_SQL =
  "DELETE FROM porpoise.account WHERE (name LIKE 'root:%' OR name LIKE 'app:%') AND SUBSTRING(name, LOCATE(':', name) + 1) NOT IN (SELECT user FROM mysql.user)";
