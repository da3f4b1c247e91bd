/**
 * Exempts the accounts whose passwords are in Secrets from server-wide policies such as
 * default_password_lifetime, password_history and max_user_connections. If the agents' own accounts expired,
 * no member could become primary and no replica could log in (error 1862).
 */
import { quoteAccount, quoteString, quoteStringList } from "../../../api/mysql/quote";
import type { SqlRow } from "../connections/session";

/** Overrides every policy that the agents' accounts would otherwise inherit from the server. */
export const AGENT_ACCOUNT_POLICIES =
  "WITH MAX_USER_CONNECTIONS 100000 PASSWORD EXPIRE NEVER PASSWORD HISTORY 0 PASSWORD REUSE INTERVAL 0 DAY PASSWORD REQUIRE CURRENT OPTIONAL FAILED_LOGIN_ATTEMPTS 0 PASSWORD_LOCK_TIME 0 ACCOUNT UNLOCK";
/** For the root and application accounts. Policies that a user has set on the account itself are kept. */
export const SECRET_ACCOUNT_POLICIES =
  "PASSWORD EXPIRE NEVER PASSWORD HISTORY 0 PASSWORD REUSE INTERVAL 0 DAY";

const OWN_NOT_EXEMPT =
  "account_locked = 'Y' OR max_user_connections = 0 OR NOT (password_lifetime <=> 0 AND password_reuse_history <=> 0 AND password_reuse_time <=> 0 AND password_require_current <=> 'N')";
const SECRET_NOT_EXEMPT =
  "password_lifetime IS NULL OR password_reuse_history IS NULL OR password_reuse_time IS NULL";

export interface PolicyExemptAccounts {
  readonly accounts: readonly { readonly username: string; readonly host: string }[];
  readonly areAgentAccounts: boolean;
}

export function buildNonExemptAccountsQuery({ accounts, areAgentAccounts }: PolicyExemptAccounts): string {
  const names = quoteAccountRows(accounts);
  return `SELECT user user, host host FROM mysql.user WHERE (user, host) IN (${names}) AND (${areAgentAccounts ? OWN_NOT_EXEMPT : SECRET_NOT_EXEMPT})`;
}

/** `rows` is the result of `buildNonExemptAccountsQuery` and must not be empty. */
export const buildPolicyExemptionSql = (
  { areAgentAccounts }: Pick<PolicyExemptAccounts, "areAgentAccounts">,
  rows: readonly SqlRow[],
): string =>
  `ALTER USER ${formatAccountList(rows)} ${areAgentAccounts ? AGENT_ACCOUNT_POLICIES : SECRET_ACCOUNT_POLICIES}`;

export const formatAccountList = (rows: readonly SqlRow[]): string =>
  rows.map(({ user, host }) => quoteAccount(String(user), String(host))).join(", ");

/** Allows an account to log in when all connections but one are in use. It does not bypass the fence. */
export const RESERVED_CONNECTION_PRIVILEGE = "SERVICE_CONNECTION_ADMIN";
/**
 * Users without this privilege can neither alter an account that has it nor kill its connections, even with
 * CREATE USER.
 */
export const PROTECTED_ACCOUNT_PRIVILEGE = "SYSTEM_USER";

/**
 * Selects accounts that are missing a privilege because 0.1.0 created them. `host` restricts the query to the
 * account that all members have; exclude.ts creates others on the primary only.
 */
export function buildMissingPrivilegeQuery(
  privilege: string,
  { username, host }: { readonly username: string; readonly host?: string },
): string {
  const hostFilter = host === undefined ? "" : ` AND host = ${quoteString(host)}`;
  return `SELECT user user, host host FROM mysql.user u WHERE user = ${quoteString(username)}${hostFilter} AND NOT EXISTS (SELECT 1 FROM mysql.global_grants g WHERE g.user = u.user AND g.host = u.host AND g.priv = '${privilege}')`;
}

/**
 * `rows` is the non-empty result of `buildMissingPrivilegeQuery`. Root may grant its privileges to others.
 */
export const buildGrantMissingPrivilegeSql = (privilege: string, rows: readonly SqlRow[]): string =>
  `GRANT ${privilege} ON *.* TO ${formatAccountList(rows)}${privilege === RESERVED_CONNECTION_PRIVILEGE ? " WITH GRANT OPTION" : ""}`;

/** Returns the items of `(user, host) IN (...)`. */
export const quoteAccountRows = (accounts: readonly { username: string; host: string }[]): string =>
  accounts.map(({ username, host }) => `(${quoteStringList([username, host])})`).join(", ");
