/**
 * Rewrites the grants of applications that may write to all databases. A global grant would include the
 * `mysql` database, where a write can create accounts that bypass fencing or unload the semi-synchronous
 * plugin. The privileges are therefore granted on a pattern that matches every database, with a smaller grant
 * on the databases that store accounts, where MySQL prefers the exact name. The difference is visible in SHOW
 * GRANTS. Pure.
 */
import { addedUp, type Privileges } from "./overlaps";
import { DATABASE_LEVEL, list } from "./privilegeNames";
import { covers, databaseScope, exactScope, OF_ACCOUNTS, SERVER } from "./scopes";

const EVERY_NAME = databaseScope("%");

/** These privileges stay global, because tools check for them at that level. */
const OF_SERVER = list("SELECT, SHOW VIEW, PROCESS, SHOW DATABASES, REPLICATION CLIENT");
/** These privileges cannot modify a table. */
const HARMLESS = list("SELECT, SHOW VIEW, LOCK TABLES, EXECUTE, CREATE TEMPORARY TABLES");

interface Written {
  readonly privileges: Privileges;
  readonly dynamic: ReadonlyMap<string, boolean>;
}

/**
 * Returns the privileges at the scopes where they are granted in MySQL. `databases` is passed to
 * `mergeOverlappingGrants`. Global grants are not rewritten if `withRoles` is set: MySQL also prefers an
 * exact name across an account and its roles, and would ignore what one of them holds through the pattern.
 */
export function settled(
  written: Written,
  { databases, withRoles }: { readonly databases: readonly string[]; readonly withRoles: boolean },
): Privileges {
  const spread = withRoles ? written.privileges : everywhere(written);
  const all = addedUp(spread, databases);
  if (spread === written.privileges) return all;
  const ofAccounts = OF_ACCOUNTS.map((name) => [exactScope(name), inAccounts(name, written)] as const);
  return new Map([...all, ...ofAccounts]);
}

/**
 * The grants of an administrator, who has global privileges beyond data access, are unchanged
 * (docs/security.md).
 */
export function everywhere({ privileges, dynamic }: Written): Privileges {
  const server = [...(privileges.get(SERVER) ?? [])];
  const data = server.filter((name) => !OF_SERVER.includes(name));
  const isAdministrator = dynamic.size > 0 || data.some((name) => !DATABASE_LEVEL.includes(name));
  if (data.length === 0 || isAdministrator) return privileges;
  const rest = server.filter((name) => !data.includes(name));
  return new Map([
    ...[...privileges].filter(([place]) => place !== SERVER),
    ...(rest.length > 0 ? [[SERVER, new Set(rest)] as const] : []),
    [EVERY_NAME, new Set([...(privileges.get(EVERY_NAME) ?? []), ...data])],
  ]);
}

/** The result is never empty, because without a grant of its own the database would match the pattern. */
function inAccounts(name: string, { privileges }: Written): ReadonlySet<string> {
  const names = [...privileges].flatMap(([place, own]) =>
    covers(place, name) ? [...own].filter((one) => place !== SERVER || HARMLESS.includes(one)) : [],
  );
  return new Set(names.length > 0 ? names : ["SHOW VIEW"]);
}
