/**
 * Resets the managed accounts after a restore. A backup contains the passwords of the source cluster's
 * Secrets, which must not give access to the new cluster. lockAccounts.ts deals with the other accounts.
 */
import { quoteAccount, quoteIdentifier } from "../../../api/mysql/quote";
import { LINK_USERNAME } from "../../../api/kinds/reservedNames";
import { IS_REMOTE_ROOT_SQL } from "../../../api/mysql/initialData";
import { formatAccountList } from "./accountPolicies";
import { CLEAR_COPIED_CLAUSE } from "./lockAccounts";
import type { AccountSecrets } from "../options";
import { findReservedNamesInSecrets, omitSecretsWithReservedNames } from "./secretNames";
import type { SqlRow } from "../connections/session";
import {
  buildAppAccountSql,
  listAgentAccounts,
  getReplicationAccount,
  buildRootAccountSql,
  buildSetPasswordSql,
  listAgentUsernames,
  listRootAndAppAccounts,
} from "../sql";

/** Selects the agent and root accounts, under the names that the source cluster's Secrets gave them. */
export const SOURCE_CLUSTER_ACCOUNTS_QUERY = `SELECT user user, host host, ${IS_REMOTE_ROOT_SQL} remote, user IN (SELECT SUBSTRING(name, LOCATE(':', name) + 1) FROM porpoise.account WHERE name LIKE 'root:%' OR name LIKE 'app:%') isLogin FROM mysql.user WHERE ${IS_REMOTE_ROOT_SQL} OR user IN (SELECT SUBSTRING(name, LOCATE(':', name) + 1) FROM porpoise.account WHERE name LIKE 'root:%' OR name LIKE 'system:%')`;

/**
 * Sets the passwords from the current Secrets and discards secondary passwords. Administrators that only the
 * source cluster had are locked, not dropped, because they may be the definer of views and procedures.
 * `sourceAccounts` is the result of SOURCE_CLUSTER_ACCOUNTS_QUERY.
 *
 * With `follows`, the data is for a replica cluster. Its Secrets may have passwords that the source has replaced,
 * so the local root account and the application's account stay as the source has them.
 */
export function buildResetRestoredAccountsSql(
  secrets: AccountSecrets,
  rootHosts: readonly string[],
  sourceAccounts: readonly SqlRow[],
  { follows = false } = {},
): string[] {
  const reset = follows
    ? resetAccounts(
        { ...secrets, root: undefined, app: undefined },
        rootHosts,
        sourceAccounts.filter(({ remote, isLogin }) => Number(remote) === 1 || Number(isLogin) !== 1),
      )
    : resetAccounts(secrets, rootHosts, sourceAccounts);
  // Without the digests the primary provisions all accounts again.
  return [...reset, "DELETE FROM porpoise.account"];
}

/** Completes an in-place restore, after which all other accounts are already current. */
export function buildResetAfterPreservationSql(secrets: AccountSecrets): string[] {
  const { app } = omitSecretsWithReservedNames(secrets, findReservedNamesInSecrets(secrets));
  const database =
    app === undefined ? [] : [`CREATE DATABASE IF NOT EXISTS ${quoteIdentifier(app.database)}`];
  return [...buildResetAgentPasswordsSql(secrets), ...database];
}

/** Run this only after these accounts have been given the passwords of their Secrets. */
export function buildUnlockRootAndAppSql(secrets: AccountSecrets, rootHosts: readonly string[]): string[] {
  const own = omitSecretsWithReservedNames(secrets, findReservedNamesInSecrets(secrets));
  return listRootAndAppAccounts(own, rootHosts).accounts.map(
    ({ username, host }) =>
      `ALTER USER ${quoteAccount(username, host)} ACCOUNT UNLOCK ${CLEAR_COPIED_CLAUSE}`,
  );
}

/** Leaves the agents' accounts with only the passwords of the Secret. */
export function buildResetAgentPasswordsSql(secrets: AccountSecrets): string[] {
  const agentAccounts = listAgentAccounts(secrets).accounts.map(
    ({ username, host }) => `${quoteAccount(username, host)} DISCARD OLD PASSWORD`,
  );
  return [
    buildSetPasswordSql(secrets.system, "localhost"),
    buildSetPasswordSql(getReplicationAccount(secrets), "%"),
    `ALTER USER ${agentAccounts.join(", ")}`,
  ];
}

/**
 * The part of `buildResetRestoredAccountsSql` that one member of a running cluster can do alone. It changes
 * no replicated row. Once a primary has provisioned the accounts, their passwords and remote root are already
 * correct.
 */
export function buildRepairRestoredAccountsSql(
  secrets: AccountSecrets,
  rootHosts: readonly string[],
  {
    sourceAccounts,
    isProvisioned,
  }: { readonly sourceAccounts: readonly SqlRow[]; readonly isProvisioned: boolean },
): string[] {
  if (!isProvisioned) return resetAccounts(secrets, rootHosts, sourceAccounts);
  return lockAccounts(
    sourceAccounts.filter((account) => account["user"] !== LINK_USERNAME && !isInSecrets(account, secrets)),
  );
}

function isInSecrets({ user }: SqlRow, secrets: AccountSecrets): boolean {
  const { root, app } = omitSecretsWithReservedNames(secrets, findReservedNamesInSecrets(secrets));
  return [...listAgentUsernames(secrets), root?.username, app?.username].includes(String(user));
}

const lockAccounts = (accounts: readonly SqlRow[]): string[] =>
  accounts.length === 0 ? [] : [`ALTER USER ${formatAccountList(accounts)} ACCOUNT LOCK`];

function resetAccounts(
  secrets: AccountSecrets,
  rootHosts: readonly string[],
  sourceAccounts: readonly SqlRow[],
): string[] {
  const { root, app } = omitSecretsWithReservedNames(secrets, findReservedNamesInSecrets(secrets));
  // If this cluster also allows remote root logins, the primary unlocks that account again.
  const obsolete = sourceAccounts.filter(
    (account) => Number(account["remote"]) === 1 || !isInSecrets(account, secrets),
  );
  return [
    ...buildResetAgentPasswordsSql(secrets),
    ...lockAccounts(obsolete),
    ...(root === undefined ? [] : buildRootAccountSql(root, rootHosts)),
    ...(app === undefined ? [] : buildAppAccountSql(app)),
  ];
}
