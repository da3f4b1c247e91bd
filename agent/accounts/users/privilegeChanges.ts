/**
 * Plans the GRANT and REVOKE statements of one account. Grants come before revocations, so that an application is
 * not denied access in between. The revocations follow whether or not the grants succeed.
 */
import { isPlaceholderGrant } from "../../../api/mysql/globalGrants";
import type { PrivilegesByScope } from "../../../api/mysql/overlappingGrants";
import { GRANT_OPTION } from "../../../api/mysql/privilegeNames";
import { quoteAccount } from "../../../api/mysql/quote";
import {
  formatDeclaredScope,
  GLOBAL_SCOPE,
  scopeContainsScope,
  scopeCoversDatabase,
} from "../../../api/mysql/scopes";
import type { WithdrawnAccount } from "../../mysqld/withdrawal/table";
import type { DeclaredStateChange, PrivilegeChange } from "./change";
import type { AccountName, ExistingMysqlAccount, MysqlAccountState } from "./mysqlAccounts";

type AccountGrants = Pick<
  ExistingMysqlAccount,
  "privileges" | "dynamicPrivileges" | "roles" | "defaultRoles" | "routines"
>;

const NO_GRANTS: AccountGrants = {
  privileges: new Map(),
  dynamicPrivileges: new Map(),
  roles: new Set(),
  defaultRoles: new Set(),
  routines: [],
};

export function planPrivilegeChanges(
  desired: MysqlAccountState,
  actual: AccountGrants = NO_GRANTS,
): DeclaredStateChange[] {
  return [
    ...planGrants(desired, actual),
    ...planRoleGrants(desired, actual),
    ...planDynamicRevocations(desired, actual),
    ...planRevocations(desired, actual),
    ...planRoleRevocations(desired, actual),
  ];
}

const quote = ({ user, host }: AccountName): string => quoteAccount(user, host);

export const withGrantees = ({ user, host }: AccountName): WithdrawnAccount => ({
  user,
  host,
  withGrantees: true,
});

const describePrivileges = (scope: string, names: readonly string[]): PrivilegeChange => ({
  scope,
  text: `${names.join(", ")} on ${formatDeclaredScope(scope)}`,
  ...(names.includes("CREATE") && { includesCreate: true }),
});

function planGrants(desired: MysqlAccountState, actual: AccountGrants): DeclaredStateChange[] {
  const account = quote(desired);
  const missing = subtractPrivileges(desired.privileges, actual.privileges).map(([scope, names]) => {
    const own = names.filter((name) => name !== GRANT_OPTION);
    const option = own.length < names.length ? " WITH GRANT OPTION" : "";
    return {
      sql: `GRANT ${own.join(", ") || "USAGE"} ON ${scope} TO ${account}${option}`,
      description: `${names.join(", ")} on ${scope} granted to ${account}`,
      grants: describePrivileges(scope, names),
    };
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
  const names = missing.flatMap(([name, wants]) => (wants === option ? [name] : []));
  if (names.length === 0) return [];
  return [
    {
      sql: `GRANT ${names.join(", ")} ON ${GLOBAL_SCOPE} TO ${account}${option ? " WITH GRANT OPTION" : ""}`,
      description: `${names.join(", ")} granted to ${account}`,
      grants: describePrivileges(GLOBAL_SCOPE, names),
    },
  ];
}

/**
 * These must precede REVOKE GRANT OPTION. MySQL 9.7.4 removes the option from dynamic
 * privileges only in its tables, and privileges that are revoked afterwards stay in effect.
 */
function planDynamicRevocations(desired: MysqlAccountState, actual: AccountGrants): DeclaredStateChange[] {
  const account = quote(desired);
  // A privilege that must lose its grant option is revoked and granted again, because GRANT alone keeps the
  // option.
  const surplus = [...actual.dynamicPrivileges].filter(([name, option]) => {
    const wants = desired.dynamicPrivileges.get(name);
    return wants === undefined || (option && !wants);
  });
  const regranted = surplus.flatMap(([name]) =>
    desired.dynamicPrivileges.has(name) ? [[name, false] as const] : [],
  );
  return [
    ...surplus.map(([name]) => ({
      sql: `REVOKE ${name} ON ${GLOBAL_SCOPE} FROM ${account}`,
      description: `${name} revoked from ${account}`,
      withdraws: withGrantees(desired),
    })),
    ...planDynamicGrants(account, regranted, false),
  ];
}

function planRevocations(desired: MysqlAccountState, actual: AccountGrants): DeclaredStateChange[] {
  const account = quote(desired);
  const revoke = (scope: string, names: readonly string[]): DeclaredStateChange => ({
    sql: `REVOKE ${names.join(", ")} ON ${scope} FROM ${account}`,
    description: `${names.join(", ")} on ${scope} revoked from ${account}`,
  });
  const surplus = subtractPrivileges(actual.privileges, desired.privileges).map(([scope, names]) => {
    const isLost = !names.every(
      (name) => isPlaceholderGrant(scope, name) || isGrantedElsewhere(desired, scope, name),
    );
    return {
      ...revoke(scope, names),
      withdraws: isLost ? withGrantees(desired) : undefined,
      withdrawsIfGrantFails: withGrantees(desired),
    };
  });
  // MySQL automatically grants privileges to the creator of a routine.
  const canCreateRoutines = (database: string): boolean =>
    [...desired.privileges].some(
      ([scope, names]) => names.has("CREATE ROUTINE") && scopeCoversDatabase(scope, database),
    );
  const routines = actual.routines
    .filter(({ database }) => !canCreateRoutines(database))
    .map(({ scope, privileges }) => ({
      ...revoke(scope, [...privileges]),
      withdraws: withGrantees(desired),
    }));
  return [...surplus, ...routines];
}

/** Where a database keeps a grant of its own, MySQL ignores the patterns that match it. */
const isGrantedElsewhere = ({ privileges }: MysqlAccountState, scope: string, name: string): boolean =>
  [...privileges].some(
    ([other, names]) =>
      names.has(name) &&
      scopeContainsScope(other, scope) &&
      (other === GLOBAL_SCOPE || !scope.endsWith(".*") || !privileges.has(scope)),
  );

function subtractPrivileges(a: PrivilegesByScope, b: PrivilegesByScope): [string, string[]][] {
  return [...a].flatMap(([scope, names]) => {
    const more = [...names].filter((name) => b.get(scope)?.has(name) !== true);
    return more.length === 0 ? [] : [[scope, more]];
  });
}

/** Every granted role is a default role. Revoking a role also removes it from the default roles. */
function planRoleGrants(desired: MysqlAccountState, actual: AccountGrants): DeclaredStateChange[] {
  const account = quote(desired);
  const activate = `ALTER USER ${account} DEFAULT ROLE ALL`;
  const isActive =
    actual.roles.size === actual.defaultRoles.size &&
    [...actual.roles].every((role) => actual.defaultRoles.has(role));
  const missing = [...desired.roles].filter((role) => !actual.roles.has(role));
  return [
    ...(isActive ? [] : [{ sql: activate, description: `default roles of ${account} set` }]),
    ...missing.map((role) => ({
      sql: `GRANT ${role} TO ${account}`,
      followUpSql: activate,
      description: `role ${role} granted to ${account}`,
      grants: { scope: GLOBAL_SCOPE, text: `role ${role}` },
    })),
  ];
}

function planRoleRevocations(desired: MysqlAccountState, actual: AccountGrants): DeclaredStateChange[] {
  return [...actual.roles]
    .filter((role) => !desired.roles.has(role))
    .map((role) => planRoleRevocation(role, desired));
}

/** `role` is quoted. */
export const planRoleRevocation = (role: string, grantee: AccountName): DeclaredStateChange => ({
  sql: `REVOKE ${role} FROM ${quote(grantee)}`,
  description: `role ${role} revoked from ${quote(grantee)}`,
  withdraws: withGrantees(grantee),
});
