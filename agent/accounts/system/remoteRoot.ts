/**
 * With `spec.rootAccess: remote`, root logs in over the network through a separate TLS-only account,
 * `root@'%'`. Users and dumps also create accounts of that name, so an attribute marks the one that Porpoise
 * manages. No other is ever changed, dropped or disconnected.
 */
import { isIP } from "node:net";
import { quoteAccount, quoteString } from "../../../api/mysql/quote";
import { matchesAccountHost } from "../../../api/mysql/accountHosts";
import { IS_REMOTE_ROOT_SQL, REMOTE_ROOT_ATTRIBUTE } from "../../../api/mysql/initialData";
import { SECRET_ACCOUNT_POLICIES } from "../../mysqld/credentials/accountPolicies";
import type { MysqlCredentials } from "../../mysqld/options";
import type { ProcesslistRow } from "../../mysqld/clients/processlist";
import type { SqlRow } from "../../mysqld/connections/session";
import { buildAdministratorGrantsSql, buildDualPasswordClauses } from "../../mysqld/sql";

const HOST = "%";
/** Declared accounts store their owner in the same attribute, but an owner always contains a slash. */
const MARK = { porpoise: REMOTE_ROOT_ATTRIBUTE };

export interface ExistingRootAccount {
  readonly user: string;
  readonly host: string;
  readonly isManaged: boolean;
  readonly isLocked: boolean;
}

/**
 * Finds the accounts that `rootAccess` created under any name, and any account that has the desired name and
 * host.
 */
export const buildFindRemoteRootsSql = (root: MysqlCredentials | undefined): string =>
  `SELECT user user, host host, ${IS_REMOTE_ROOT_SQL} ours, account_locked locked FROM mysql.user WHERE ${IS_REMOTE_ROOT_SQL}${
    root === undefined ? "" : ` OR (user = ${quoteString(root.username)} AND host = ${quoteString(HOST)})`
  }`;

export const parseRootAccountRows = (rows: readonly SqlRow[]): ExistingRootAccount[] =>
  rows.map(({ user, host, ours, locked }) => ({
    user: String(user),
    host: String(host),
    isManaged: Number(ours) === 1,
    isLocked: locked === "Y",
  }));

export interface RemoteRootDecision {
  readonly obsoleteAccounts: readonly ExistingRootAccount[];
  /** "free" is unused, "locked" is managed but locked, and "taken" is used by an unmanaged account. */
  readonly accountState: "free" | "managed" | "locked" | "taken";
}

/** @param root the desired account, or undefined if remote access is disabled */
export function decideRemoteRoot(
  root: MysqlCredentials | undefined,
  found: readonly ExistingRootAccount[],
): RemoteRootDecision {
  const isWanted = ({ user, host }: ExistingRootAccount): boolean => user === root?.username && host === HOST;
  const obsoleteAccounts = found.filter((one) => one.isManaged && !isWanted(one));
  const existing = found.find(isWanted);
  if (existing === undefined) return { obsoleteAccounts, accountState: "free" };
  if (!existing.isManaged) return { obsoleteAccounts, accountState: "taken" };
  return { obsoleteAccounts, accountState: existing.isLocked ? "locked" : "managed" };
}

export const getRemoteRootDigestName = ({ username }: MysqlCredentials): string => `remote:${username}`;
/** Includes the digests of previous passwords (accountDigests.ts). */
export const DELETE_REMOTE_ROOT_DIGESTS_SQL =
  "DELETE FROM porpoise.account WHERE name LIKE 'remote:%' OR name LIKE 'before remote:%'";

/** If the name was free, CREATE USER fails without changes should another account have taken it since. */
export function buildRemoteRootStatements(
  root: MysqlCredentials,
  accountState: RemoteRootDecision["accountState"],
): string[] {
  const account = quoteAccount(root.username, HOST);
  const { firstClause, secondClause } = buildDualPasswordClauses(root.password);
  const accountOptions = `REQUIRE SSL ${SECRET_ACCOUNT_POLICIES} ACCOUNT UNLOCK ATTRIBUTE ${quoteString(JSON.stringify(MARK))}`;
  return [
    `${accountState === "free" ? "CREATE" : "ALTER"} USER ${account} ${firstClause} ${accountOptions}`,
    `ALTER USER ${account} ${secondClause}`,
    ...buildAdministratorGrantsSql(account),
  ];
}

/** A view, routine, trigger or event would fail without its definer. */
export function buildIsDefinerSql({ user, host }: ExistingRootAccount): string {
  const definer = quoteString(`${user}@${host}`);
  return ["views", "routines", "triggers", "events"]
    .map((table) => `(SELECT 1 FROM information_schema.${table} WHERE definer = ${definer} LIMIT 1)`)
    .join(" UNION ALL ");
}

/** A definer is locked instead of dropped, so that its objects keep working. */
export const buildDropOrLockAccountSql = ({ user, host }: ExistingRootAccount, isDefiner: boolean): string =>
  isDefiner
    ? `ALTER USER ${quoteAccount(user, host)} ACCOUNT LOCK`
    : `DROP USER IF EXISTS ${quoteAccount(user, host)}`;

export const buildSelectAccountHostsSql = (user: string): string =>
  `SELECT host host FROM mysql.user WHERE user = ${quoteString(user)} AND account_locked = 'N' AND NOT (${IS_REMOTE_ROOT_SQL})`;

/**
 * Returns the network connections of `user` that only the removed account can have authenticated.
 * @param hosts the hosts of the other accounts with that name
 */
export function findOrphanedRemoteSessions(
  sessions: readonly ProcesslistRow[],
  user: string,
  hosts: readonly string[],
): readonly ProcesslistRow[] {
  return sessions.filter(
    (one) =>
      one.user === user && isIP(one.host) !== 0 && !hosts.some((host) => matchesAccountHost(host, one.host)),
  );
}
