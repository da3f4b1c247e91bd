/**
 * Decides which declared grants are permitted. Admission rejects the others, and the controller and the agent
 * omit them, so that they are revoked from a stored resource. Pure.
 */
import { listGrants, type MySQLUserGrant } from "../kinds/mysqluser";
import { ALL_PRIVILEGES, DATABASE_PRIVILEGES, normalisePrivilegeName, USAGE } from "./privilegeNames";
import {
  ACCOUNT_DATABASES,
  getScopeDatabase,
  GLOBAL_SCOPE,
  scopeCoversDatabase,
  scopeTouchesDatabase,
} from "./scopes";

export const PLAIN_TABLE_PRIVILEGE = "TABLE_ENCRYPTION_ADMIN";

/**
 * SUPER and the privileges that it was split into can bypass or disable super_read_only or offline_mode, or
 * write without binary logging (I1, I5). Without the redo log, a crash loses acknowledged commits, and FILE
 * exposes the agents' passwords. TABLE_ENCRYPTION_ADMIN creates plain tables in an encrypted cluster.
 */
const UNSAFE_PRIVILEGES = [
  /^(SUPER|SYSTEM_USER|SHUTDOWN|FILE|INNODB_REDO_LOG_ENABLE)$/,
  /^(BINLOG|CONNECTION|CLONE|REPLICATION_SLAVE)_ADMIN$/,
  /_VARIABLES_ADMIN$/,
  /^GROUP_REPLICATION_/,
  new RegExp(`^${PLAIN_TABLE_PRIVILEGE}$`),
];

/** `name` must be normalised. */
export const isUnsafePrivilege = (name: string): boolean => UNSAFE_PRIVILEGES.some((one) => one.test(name));

/** `outOfScope` means that MySQL can grant the privilege only on the whole server, or does not know it. */
export function findPrivilegeViolation(spelling: string, scope: string): "unsafe" | "outOfScope" | undefined {
  const name = normalisePrivilegeName(spelling);
  if (isUnsafePrivilege(name)) return "unsafe";
  if (scope === GLOBAL_SCOPE) return name === ALL_PRIVILEGES ? "unsafe" : undefined;
  return [...DATABASE_PRIVILEGES, ALL_PRIVILEGES, USAGE].includes(name) ? undefined : "outOfScope";
}

const READ_PRIVILEGES = [USAGE, "SELECT", "SHOW VIEW"];
/** The privileges of an exporter (the monitor preset). */
const MONITORING_PRIVILEGES = [USAGE, "PROCESS", "REPLICATION CLIENT", "SHOW DATABASES"];
/** Anyone who can write to these databases can make administrators run their views and routines. */
const DIAGNOSTIC_DATABASES = ["sys", "performance_schema"];

/** `scope` is in GRANT syntax. */
export const reachesSystemDatabases = (scope: string): boolean =>
  [...ACCOUNT_DATABASES, ...DIAGNOSTIC_DATABASES].some(
    (name) => scopeCoversDatabase(scope, name) || getScopeDatabase(scope) === name,
  );

const hasOnly = ({ preset, privileges = [] }: MySQLUserGrant, allowed: readonly string[]): boolean =>
  preset === undefined && privileges.every((name) => allowed.includes(normalisePrivilegeName(name)));

const touchesAny = ({ scope }: MySQLUserGrant, databases: readonly string[]): boolean =>
  databases.some((name) => scopeTouchesDatabase(scope, name));

/** An account that can write to the grant tables can give itself any privilege. */
export const writesAccountDatabases = (grant: MySQLUserGrant): boolean =>
  grant.scope !== GLOBAL_SCOPE &&
  grant.preset !== "readOnly" &&
  !hasOnly(grant, READ_PRIVILEGES) &&
  touchesAny(grant, ACCOUNT_DATABASES);

/** Returns true for a grant on application databases, or one that gives no more than an exporter has. */
export function isTenantGrant(grant: MySQLUserGrant): boolean {
  const { scope, preset, grantOption = false } = grant;
  // The global grant option also applies to every other privilege of the account, at every level.
  if (scope === GLOBAL_SCOPE)
    return !grantOption && (preset === "monitor" || hasOnly(grant, MONITORING_PRIVILEGES));
  // Reading the account tables reveals password hashes.
  if (touchesAny(grant, ACCOUNT_DATABASES)) return false;
  if (preset === "monitor" || preset === "cdc" || preset === "admin") return false;
  return (
    !touchesAny(grant, DIAGNOSTIC_DATABASES) ||
    preset === "readOnly" ||
    hasOnly(grant, [...READ_PRIVILEGES, "EXECUTE"])
  );
}

/**
 * Returns the grants without the privileges that admission rejects. A tenant is a namespace that the cluster
 * allows but does not trust.
 */
export function listPermittedGrants(
  spec: { readonly grants?: readonly MySQLUserGrant[] },
  { isTenant = false }: { readonly isTenant?: boolean | undefined },
): MySQLUserGrant[] {
  return listGrants(spec).flatMap((declared) => {
    const privileges = declared.privileges?.filter((name) => !findPrivilegeViolation(name, declared.scope));
    const grant = { ...declared, ...(privileges && { privileges }) };
    if (writesAccountDatabases(grant)) return [];
    if (!isTenant) return [grant];
    const own = grant.scope === GLOBAL_SCOPE ? { ...grant, grantOption: false } : grant;
    return isTenantGrant(own) ? [own] : [];
  });
}
