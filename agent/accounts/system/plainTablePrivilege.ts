/** Keeps clients from creating plain tables in an encrypted cluster, as any dump with ENCRYPTION='N' would. */
import { PLAIN_TABLE_PRIVILEGE } from "../../../api/mysql/grantRules";
import { quoteStringList } from "../../../api/mysql/quote";
import { formatAccountList } from "../../mysqld/credentials/accountPolicies";
import type { StatementRunner } from "./rootAccess";

/** Root had this privilege before 0.8.0, and could pass it on. Restored and replicated accounts may have it too. */
export async function revokePlainTablePrivilege(
  agentUsernames: readonly string[],
  { read, change }: StatementRunner,
): Promise<void> {
  const holders = await read(
    `SELECT user user, host host FROM mysql.global_grants JOIN mysql.user USING (user, host) WHERE priv = '${PLAIN_TABLE_PRIVILEGE}' AND user NOT IN (${quoteStringList(agentUsernames)})`,
  );
  if (holders.length > 0)
    await change(`REVOKE ${PLAIN_TABLE_PRIVILEGE} ON *.* FROM ${formatAccountList(holders)}`);
}
