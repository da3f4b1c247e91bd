/**
 * Plans the statements that bring an account to its desired state, each with a description. Grants come
 * before revocations, so that an application is not denied access in between.
 */
import { quoteAccount, quoteString } from "../../../api/mysql/quote";
import type { PrivilegesByScope } from "../../../api/mysql/overlappingGrants";
import { GRANT_OPTION } from "../../../api/mysql/privilegeNames";
import { scopeCoversDatabase, GLOBAL_SCOPE } from "../../../api/mysql/scopes";
import type { DeclaredStateChange } from "./change";
import {
  ACCOUNT_OWNER_ATTRIBUTE,
  SEALED_LOGIN_ATTRIBUTE,
  type MysqlAccountState,
  type ExistingMysqlAccount,
} from "./mysqlAccounts";
import { arePasswordOptionsEqual, buildPasswordOptionsClause } from "./passwordPolicy";

const buildIdentifiedClause = (hash: string): string =>
  `IDENTIFIED WITH caching_sha2_password AS ${quoteString(hash)}`;

/** Covers every property except the password, privileges and roles. */
function buildOptionClauses(
  { tls, limits, locked, passwordOptions, sealedLogin }: MysqlAccountState,
  owner: string,
): string {
  const require = { "": "NONE", ANY: "SSL", X509: "X509" }[tls] ?? `SUBJECT ${quoteString(tls)}`;
  return [
    `REQUIRE ${require}`,
    `WITH MAX_QUERIES_PER_HOUR ${limits.queriesPerHour} MAX_UPDATES_PER_HOUR ${limits.updatesPerHour}`,
    `MAX_CONNECTIONS_PER_HOUR ${limits.connectionsPerHour} MAX_USER_CONNECTIONS ${limits.connections}`,
    buildPasswordOptionsClause(passwordOptions),
    `ACCOUNT ${locked ? "LOCK" : "UNLOCK"}`,
    `ATTRIBUTE ${quoteString(JSON.stringify({ [ACCOUNT_OWNER_ATTRIBUTE]: owner, [SEALED_LOGIN_ATTRIBUTE]: sealedLogin }))}`,
  ].join(" ");
}

export function planAccountCreation(
  desired: MysqlAccountState,
  owner: string,
): readonly DeclaredStateChange[] {
  const account = quoteAccount(desired.user, desired.host);
  const [first = "", second] = desired.hashes;
  const created = `CREATE USER ${account} ${buildIdentifiedClause(second ?? first)} ${buildOptionClauses(desired, owner)}`;
  const both = `ALTER USER ${account} ${buildIdentifiedClause(first)} RETAIN CURRENT PASSWORD`;
  return [
    ...[created, ...(second === undefined ? [] : [both])].map((sql) => ({
      sql,
      description: `${account} created`,
    })),
    ...planGrants(account, desired, NO_GRANTS),
    ...planRoleChanges(account, desired, NO_GRANTS),
  ];
}

export function planAccountUpdate(
  desired: MysqlAccountState,
  actual: ExistingMysqlAccount,
  owner: string,
): readonly DeclaredStateChange[] {
  const account = quoteAccount(desired.user, desired.host);
  const hasOptions = hasSameOptions(desired, actual) && actual.owner === owner;
  const sql = `ALTER USER ${account} ${buildOptionClauses(desired, owner)}`;
  return [
    ...planPasswordChanges(account, desired.hashes, actual.hashes),
    ...(hasOptions ? [] : [{ sql, description: `account options of ${account} updated` }]),
    ...planSealedLogin(account, desired, actual),
    ...planGrants(account, desired, actual),
    ...planRevocations(account, desired, actual),
    ...planRoleChanges(account, desired, actual),
  ];
}

/** A statement of its own, because the other options reset the account's failed logins and hourly limits. */
function planSealedLogin(
  account: string,
  { sealedLogin }: MysqlAccountState,
  actual: MysqlAccountState,
): DeclaredStateChange[] {
  if (sealedLogin === undefined || sealedLogin === actual.sealedLogin) return [];
  const attribute = quoteString(JSON.stringify({ [SEALED_LOGIN_ATTRIBUTE]: sealedLogin }));
  const sql = `ALTER USER ${account} ATTRIBUTE ${attribute}`;
  return [{ sql, description: `login of ${account} stored for replica clusters` }];
}

type AccountGrants = Pick<MysqlAccountState, "privileges" | "dynamicPrivileges" | "roles" | "defaultRoles">;

const NO_GRANTS: AccountGrants = {
  privileges: new Map(),
  dynamicPrivileges: new Map(),
  roles: new Set(),
  defaultRoles: new Set(),
};

function hasSameOptions(desired: MysqlAccountState, actual: MysqlAccountState): boolean {
  const own = ({ tls, limits, locked }: MysqlAccountState): string => {
    const { connections, queriesPerHour, updatesPerHour, connectionsPerHour } = limits;
    const each = [connections, queriesPerHour, updatesPerHour, connectionsPerHour];
    return JSON.stringify([tls, each, locked]);
  };
  return (
    own(desired) === own(actual) && arePasswordOptionsEqual(desired.passwordOptions, actual.passwordOptions)
  );
}

/**
 * Every desired password that worked before keeps working after each statement. An account has at most two
 * passwords, and only the newer one can be retained when another is added.
 */
export function planPasswordChanges(
  account: string,
  desired: readonly string[],
  actual: readonly string[],
): DeclaredStateChange[] {
  const [[first = "", second], [current, former]] = [desired, actual];
  if (first === current && second === former) return [];
  const set = (hash: string): string => `ALTER USER ${account} ${buildIdentifiedClause(hash)}`;
  const add = (hash: string): string => `${set(hash)} RETAIN CURRENT PASSWORD`;
  const discard = `ALTER USER ${account} DISCARD OLD PASSWORD`;
  const statements = (): string[] => {
    if (second === undefined)
      return [...(first === current ? [] : [set(first)]), ...(former === undefined ? [] : [discard])];
    if (second === current) return [add(first)];
    return first === current ? [add(second), add(first)] : [set(second), add(first)];
  };
  return statements().map((sql) => ({ sql, description: `password of ${account} set` }));
}

function planGrants(
  account: string,
  desired: MysqlAccountState,
  actual: AccountGrants,
): DeclaredStateChange[] {
  const missing = subtractPrivileges(desired.privileges, actual.privileges).map(([scope, names]) => {
    const own = names.filter((name) => name !== GRANT_OPTION);
    const option = own.length < names.length ? " WITH GRANT OPTION" : "";
    const sql = `GRANT ${own.join(", ") || "USAGE"} ON ${scope} TO ${account}${option}`;
    return { sql, description: `${names.join(", ")} on ${scope} granted to ${account}` };
  });
  const dynamic = [...desired.dynamicPrivileges].filter(
    ([name, option]) => actual.dynamicPrivileges.get(name) !== option,
  );
  return [...missing, ...[true, false].flatMap((option) => planDynamicGrants(account, dynamic, option))];
}

function planDynamicGrants(
  account: string,
  missing: readonly (readonly [string, boolean])[],
  option: boolean,
): DeclaredStateChange[] {
  const names = missing.flatMap(([name, wants]) => (wants === option ? [name] : [])).join(", ");
  if (names === "") return [];
  const sql = `GRANT ${names} ON ${GLOBAL_SCOPE} TO ${account}${option ? " WITH GRANT OPTION" : ""}`;
  return [{ sql, description: `${names} granted to ${account}` }];
}

function planRevocations(
  account: string,
  desired: MysqlAccountState,
  actual: ExistingMysqlAccount,
): DeclaredStateChange[] {
  const surplus = subtractPrivileges(actual.privileges, desired.privileges);
  // A privilege that must lose its grant option is revoked and granted again, because GRANT alone keeps the
  // option.
  const dynamic = [...actual.dynamicPrivileges].filter(([name, option]) => {
    const wants = desired.dynamicPrivileges.get(name);
    return wants === undefined || (option && !wants);
  });
  const regranted = dynamic.flatMap(([name]) =>
    desired.dynamicPrivileges.has(name) ? [[name, false] as const] : [],
  );
  return [
    // These must precede REVOKE GRANT OPTION. MySQL 9.7.4 removes the option from dynamic privileges only in
    // its tables, and privileges that are revoked afterwards stay in effect.
    ...dynamic.map(([name]) => ({
      sql: `REVOKE ${name} ON ${GLOBAL_SCOPE} FROM ${account}`,
      description: `${name} revoked from ${account}`,
    })),
    ...planDynamicGrants(account, regranted, false),
    ...[...surplus, ...findSurplusRoutineGrants(desired, actual)].map(([scope, names]) => ({
      sql: `REVOKE ${names.join(", ")} ON ${scope} FROM ${account}`,
      description: `${names.join(", ")} on ${scope} revoked from ${account}`,
    })),
  ];
}

/** Keeps the privileges that MySQL automatically grants to the creator of a routine. */
function findSurplusRoutineGrants(
  desired: MysqlAccountState,
  { routines }: ExistingMysqlAccount,
): [string, string[]][] {
  const canCreateRoutines = (database: string): boolean =>
    [...desired.privileges].some(
      ([scope, names]) => names.has("CREATE ROUTINE") && scopeCoversDatabase(scope, database),
    );
  return routines
    .filter(({ database }) => !canCreateRoutines(database))
    .map(({ scope, privileges }) => [scope, [...privileges]]);
}

function subtractPrivileges(a: PrivilegesByScope, b: PrivilegesByScope): [string, string[]][] {
  return [...a].flatMap(([scope, names]) => {
    const more = [...names].filter((name) => b.get(scope)?.has(name) !== true);
    return more.length === 0 ? [] : [[scope, more]];
  });
}

function planRoleChanges(
  account: string,
  desired: MysqlAccountState,
  actual: AccountGrants,
): DeclaredStateChange[] {
  const missing = [...desired.roles].filter((role) => !actual.roles.has(role));
  const surplus = [...actual.roles].filter((role) => !desired.roles.has(role));
  const isActive =
    desired.defaultRoles.size === actual.defaultRoles.size &&
    [...desired.defaultRoles].every((role) => actual.defaultRoles.has(role));
  const active = [...desired.defaultRoles].join(", ") || "NONE";
  const sql = `ALTER USER ${account} DEFAULT ROLE ${active}`;
  return [
    ...missing.map((role) => ({
      sql: `GRANT ${role} TO ${account}`,
      description: `role ${role} granted to ${account}`,
    })),
    ...surplus.map((role) => ({
      sql: `REVOKE ${role} FROM ${account}`,
      description: `role ${role} revoked from ${account}`,
    })),
    ...(isActive ? [] : [{ sql, description: `default roles of ${account} set` }]),
  ];
}
