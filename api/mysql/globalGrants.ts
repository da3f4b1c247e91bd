/**
 * Rewrites the grants of applications that may write to all databases. A global grant would include the
 * `mysql` database, where a write can create accounts that bypass fencing or unload the semi-synchronous
 * plugin. The privileges are therefore granted on a pattern that matches every database, with a smaller grant
 * on the databases that store accounts, where MySQL prefers the exact name. The difference is visible in SHOW
 * GRANTS. Pure.
 */
import { mergeOverlappingGrants, type PrivilegesByScope } from "./overlappingGrants";
import { DATABASE_PRIVILEGES, splitPrivilegeList } from "./privilegeNames";
import {
  scopeCoversDatabase,
  formatDatabaseScope,
  formatExactDatabaseScope,
  ACCOUNT_DATABASES,
  GLOBAL_SCOPE,
} from "./scopes";

const ANY_DATABASE = formatDatabaseScope("%");

/** These privileges stay global, because tools check for them at that level. */
const KEPT_GLOBAL = splitPrivilegeList("SELECT, SHOW VIEW, PROCESS, SHOW DATABASES, REPLICATION CLIENT");
/** These privileges cannot modify a table. */
const NON_WRITING = splitPrivilegeList("SELECT, SHOW VIEW, LOCK TABLES, EXECUTE, CREATE TEMPORARY TABLES");

interface DeclaredGrants {
  readonly privileges: PrivilegesByScope;
  readonly dynamicPrivileges: ReadonlyMap<string, boolean>;
}

/**
 * Returns the privileges at the scopes where they are granted in MySQL. `databases` is passed to
 * `mergeOverlappingGrants`. Global grants are not rewritten if `usesRoles` is set: MySQL also prefers an
 * exact name across an account and its roles, and would ignore what one of them holds through the pattern.
 */
export function resolveEffectiveGrants(
  declared: DeclaredGrants,
  { databases, usesRoles }: { readonly databases: readonly string[]; readonly usesRoles: boolean },
): PrivilegesByScope {
  const spread = usesRoles ? declared.privileges : rewriteGlobalGrants(declared);
  const all = mergeOverlappingGrants(spread, databases);
  if (spread === declared.privileges) return all;
  const accountGrants = ACCOUNT_DATABASES.map(
    (name) => [formatExactDatabaseScope(name), listAccountDatabasePrivileges(name, declared)] as const,
  );
  return new Map([...all, ...accountGrants]);
}

/**
 * The grants of an administrator, who has global privileges beyond data access, are unchanged
 * (docs/security.md).
 */
export function rewriteGlobalGrants({ privileges, dynamicPrivileges }: DeclaredGrants): PrivilegesByScope {
  const server = [...(privileges.get(GLOBAL_SCOPE) ?? [])];
  const data = server.filter((name) => !KEPT_GLOBAL.includes(name));
  const isAdministrator =
    dynamicPrivileges.size > 0 || data.some((name) => !DATABASE_PRIVILEGES.includes(name));
  if (data.length === 0 || isAdministrator) return privileges;
  const rest = server.filter((name) => !data.includes(name));
  return new Map([
    ...[...privileges].filter(([scope]) => scope !== GLOBAL_SCOPE),
    ...(rest.length > 0 ? [[GLOBAL_SCOPE, new Set(rest)] as const] : []),
    [ANY_DATABASE, new Set([...(privileges.get(ANY_DATABASE) ?? []), ...data])],
  ]);
}

/** The databases that store accounts have no views, so this privilege gives no access to them. */
const PLACEHOLDER = "SHOW VIEW";

export const isPlaceholderGrant = (scope: string, name: string): boolean =>
  name === PLACEHOLDER && ACCOUNT_DATABASES.some((database) => scope === formatExactDatabaseScope(database));

/** The result is never empty, because without a grant of its own the database would match the pattern. */
function listAccountDatabasePrivileges(name: string, { privileges }: DeclaredGrants): ReadonlySet<string> {
  const names = [...privileges].flatMap(([scope, own]) =>
    scopeCoversDatabase(scope, name)
      ? [...own].filter((one) => scope !== GLOBAL_SCOPE || NON_WRITING.includes(one))
      : [],
  );
  return new Set(names.length > 0 ? names : [PLACEHOLDER]);
}
