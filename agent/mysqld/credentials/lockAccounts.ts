/**
 * Locks the accounts that came with restored or cloned data (docs/adr/0117). They keep their privileges, so that
 * they still work as definers and roles. Pure.
 */
import { COPIED_ATTRIBUTE, IS_REMOTE_ROOT_SQL } from "../../../api/mysql/initialData";
import { UNUSABLE_PASSWORD_HASH } from "../../../api/mysql/passwordHash";
import { quoteString, quoteStringList } from "../../../api/mysql/quote";
import type { AccountLockScope } from "../../../api/wire/backups";
import type { AccountSecrets } from "../options";
import { listAgentAccounts } from "../sql";

const MYSQL_ACCOUNTS = ["mysql.infoschema@localhost", "mysql.session@localhost", "mysql.sys@localhost"];

export const isAccountIn = ([user, host]: readonly string[], accounts: readonly string[]): string =>
  accounts.length === 0 ? "FALSE" : `CONCAT(${user}, '@', ${host}) IN (${quoteStringList(accounts)})`;

/** MySQL's and the agents' accounts, which every data directory has. */
export const listBuiltInAccounts = (secrets: AccountSecrets): string[] => [
  ...MYSQL_ACCOUNTS,
  ...listAgentAccounts(secrets).accounts.map(({ username, host }) => `${username}@${host}`),
];

const buildAttributesClause = (attributes: object): string =>
  `User_attributes = JSON_MERGE_PATCH(COALESCE(User_attributes, '{}'), ${quoteString(JSON.stringify(attributes))})`;

/** No password matches the new hash. The secondary password, other factors and the copy for replica clusters go too. */
export function buildVoidPasswordClause(metadata: object = {}): string {
  const attributes = {
    additional_password: null,
    multi_factor_authentication: null,
    metadata: { porpoise_login: null, ...metadata },
  };
  return `plugin = 'caching_sha2_password', authentication_string = ${quoteString(UNUSABLE_PASSWORD_HASH)}, ${buildAttributesClause(attributes)}`;
}

/** Selects the accounts with a name that one of these Secrets of the source cluster had. */
const isNamedInSecret = (kinds: string): string =>
  `CONVERT(User USING utf8mb4) COLLATE utf8mb4_bin IN (SELECT CONVERT(SUBSTRING(name, LOCATE(':', name) + 1) USING utf8mb4) FROM porpoise.account WHERE name REGEXP '^(${kinds}):')`;

const IS_DECLARED = `(User_attributes->'$.metadata.porpoise' IS NOT NULL AND NOT (${IS_REMOTE_ROOT_SQL}))`;
/** Each cluster provides these itself: remote root, and the accounts of its agents and links. */
const IS_INTERNAL = `(${IS_REMOTE_ROOT_SQL} OR ${isNamedInSecret("system")})`;
const IS_MANAGED = `(${IS_DECLARED} OR ${IS_INTERNAL} OR ${isNamedInSecret("root|app")})`;

/**
 * The accounts that Porpoise manages also lose their passwords, which then come from this cluster's Secrets. The
 * others keep theirs, for an administrator to review. The statements can be repeated, and each has one line.
 *
 * With `isLogged`, the accounts of agents and links are left to the caller, because a replica cluster has its own.
 */
export function buildLockCopiedAccountsSql(
  secrets: AccountSecrets,
  scope: AccountLockScope,
  { isLogged = false } = {},
): string[] {
  const spared = `${isAccountIn(["User", "Host"], listBuiltInAccounts(secrets))} OR ${isLogged ? isNamedInSecret("system") : "FALSE"}`;
  const update = (assignments: string, condition: string): string =>
    `UPDATE mysql.user SET ${assignments} WHERE NOT (${spared}) AND (${condition})`;
  const isInScope = scope === "all" ? "TRUE" : IS_MANAGED;
  return [
    // A role, or an account that an administrator had locked, is not waiting to be unlocked.
    update(
      buildAttributesClause({ metadata: { [COPIED_ATTRIBUTE]: true } }),
      `${IS_DECLARED} OR account_locked = 'N' AND ${isInScope} AND NOT ${IS_INTERNAL}`,
    ),
    update("account_locked = 'Y'", isInScope),
    update(buildVoidPasswordClause(), IS_MANAGED),
    "FLUSH PRIVILEGES",
  ];
}

/**
 * Revokes the two privileges that exempt an account from `offline_mode` and `init_connect`, so that no copied account gets
 * past the refusal of logins. Porpoise grants them to no user, so they are not given back. This includes roles.
 */
export function buildRevokeBypassSql(secrets: AccountSecrets, condition = "TRUE"): string[] {
  const isAffected = `NOT ${isAccountIn(["User", "Host"], listBuiltInAccounts(secrets))} AND ${condition}`;
  return [
    `UPDATE mysql.user SET Super_priv = 'N' WHERE ${isAffected}`,
    `DELETE FROM mysql.global_grants WHERE Priv = 'CONNECTION_ADMIN' AND ${isAffected}`,
    "FLUSH PRIVILEGES",
  ];
}

/** The clause of ALTER USER after which an account no longer counts as copied. */
export const CLEAR_COPIED_CLAUSE = `ATTRIBUTE ${quoteString(JSON.stringify({ [COPIED_ATTRIBUTE]: null }))}`;
