/**
 * Resets the managed accounts after a restore. A backup contains the passwords of the source cluster's
 * Secrets, which must not give access to the new cluster. Accounts that users created are left unchanged.
 */
import { escape } from "mysql2";
import { LINK_USERNAME } from "../../api/kinds/reservedNames";
import { IS_REMOTE_ROOT } from "../../api/mysql/ownData";
import { namesOf } from "./accountPolicies";
import type { Secrets } from "./options";
import { reservedNames, without } from "./secretNames";
import type { Row } from "./session";
import { appAccount, ownAccounts, replicationAccount, rootAccount, setPassword, usernamesOf } from "./sql";

/** Selects the agent and root accounts, under the names that the source cluster's Secrets gave them. */
export const READ_FORMER = `SELECT user user, host host, ${IS_REMOTE_ROOT} remote FROM mysql.user WHERE ${IS_REMOTE_ROOT} OR user IN (SELECT SUBSTRING(name, LOCATE(':', name) + 1) FROM porpoise.account WHERE name LIKE 'root:%' OR name LIKE 'system:%')`;

/**
 * Sets the passwords from the current Secrets and discards secondary passwords. Administrators that only the
 * source cluster had are locked, not dropped, because they may be the definer of views and procedures.
 * `former` is the result of SOURCE_CLUSTER_ACCOUNTS_QUERY.
 */
export function presentAccounts(
  secrets: Secrets,
  rootHosts: readonly string[],
  former: readonly Row[],
): string[] {
  // Without the digests the primary provisions all accounts again.
  return [...resetAccounts(secrets, rootHosts, former), "DELETE FROM porpoise.account"];
}

/**
 * The part of `buildResetRestoredAccountsSql` that one member of a running cluster can do alone. It changes
 * no replicated row. Once a primary has provisioned the accounts, their passwords and remote root are already
 * correct.
 */
export function repairAccounts(
  secrets: Secrets,
  rootHosts: readonly string[],
  { former, isProvisioned }: { readonly former: readonly Row[]; readonly isProvisioned: boolean },
): string[] {
  if (!isProvisioned) return resetAccounts(secrets, rootHosts, former);
  return lockAccounts(
    former.filter((account) => account["user"] !== LINK_USERNAME && !isInSecrets(account, secrets)),
  );
}

function isInSecrets({ user }: Row, secrets: Secrets): boolean {
  const { root, app } = without(secrets, reservedNames(secrets));
  return [...usernamesOf(secrets), root?.username, app?.username].includes(String(user));
}

const lockAccounts = (accounts: readonly Row[]): string[] =>
  accounts.length === 0 ? [] : [`ALTER USER ${namesOf(accounts)} ACCOUNT LOCK`];

function resetAccounts(secrets: Secrets, rootHosts: readonly string[], former: readonly Row[]): string[] {
  const { root, app } = without(secrets, reservedNames(secrets));
  // If this cluster also allows remote root logins, the primary unlocks that account again.
  const gone = former.filter((account) => Number(account["remote"]) === 1 || !isInSecrets(account, secrets));
  const own = ownAccounts(secrets).accounts.map(
    ({ username, host }) => `${escape(username)}@${escape(host)} DISCARD OLD PASSWORD`,
  );
  return [
    setPassword(secrets.system, "localhost"),
    setPassword(replicationAccount(secrets), "%"),
    `ALTER USER ${own.join(", ")}`,
    ...lockAccounts(gone),
    ...(root === undefined ? [] : rootAccount(root, rootHosts)),
    ...(app === undefined ? [] : appAccount(app)),
  ];
}
