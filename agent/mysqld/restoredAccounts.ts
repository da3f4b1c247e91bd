/**
 * A backup has the accounts of its cluster, with the passwords of that cluster's Secrets. These must not open
 * the new cluster. Accounts that users have created stay as they are in the backup. Pure.
 */
import { escape } from "mysql2";
import { LINK_USERNAME } from "../../api/kinds/reservedNames";
import { IS_REMOTE_ROOT } from "../../api/mysql/ownData";
import { namesOf } from "./accountPolicies";
import type { Secrets } from "./options";
import { reservedNames, without } from "./secretNames";
import type { Row } from "./session";
import { appAccount, ownAccounts, replicationAccount, rootAccount, setPassword, usernamesOf } from "./sql";

/** The agents' accounts and the administrator's, as the Secrets of that cluster named them. */
export const READ_FORMER = `SELECT user user, host host, ${IS_REMOTE_ROOT} remote FROM mysql.user WHERE ${IS_REMOTE_ROOT} OR user IN (SELECT SUBSTRING(name, LOCATE(':', name) + 1) FROM porpoise.account WHERE name LIKE 'root:%' OR name LIKE 'system:%')`;

/**
 * Gives the accounts of the present Secrets their passwords, and removes any second password. Administrators
 * that only the former cluster had are locked, not dropped: views and procedures may have them as definer.
 * `former`: the answer to READ_FORMER.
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
 * The part of `presentAccounts` that one member of a running cluster can do alone. It changes no replicated
 * row. Once a primary has provisioned the accounts, their passwords and remote root are already correct.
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
  // Where root may log in from the network here, too, the primary opens its account again.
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
