/** What grants mean and who may declare them, according to docs/accounts.md and docs/security.md. */
import type { Grant, Preset, Scope } from "./steps";

/** The narrowest level at which the server grants each of its privileges. It refuses those that are missing. */
export type PrivilegeLevels = ReadonlyMap<string, "table" | "database" | "server">;

/** One privilege on one scope, such as "SELECT on shop.*". */
export type Right = `${string} on ${string}.${string}`;

export const GRANT_OPTION = "GRANT OPTION";
/** An account has this privilege only through the binlog Service (docs/cdc.md). */
export const STREAM = "REPLICATION SLAVE";
export const SERVER: Scope = { database: "*", table: "*" };

export const toRight = (privilege: string, { database, table }: Scope): Right =>
  `${privilege} on ${database}.${table}`;

export function parseRight(right: Right): Scope & { readonly privilege: string } {
  const [privilege = "", database = "", table = ""] = right.split(/ on |\./);
  return { privilege, database, table };
}

const isPattern = (database: string): boolean => database.endsWith("%");

export const coversDatabase = (scope: string, database: string): boolean =>
  scope === "*" || scope === database || (isPattern(scope) && database.startsWith(scope.slice(0, -1)));

/** The restricted privileges that the manual names. It says that there are more. */
export const RESTRICTED_PRIVILEGES = [
  "SUPER",
  "SYSTEM_VARIABLES_ADMIN",
  "SESSION_VARIABLES_ADMIN",
  "CONNECTION_ADMIN",
  "SHUTDOWN",
  "CLONE_ADMIN",
  "FILE",
];
export const READ = ["SELECT", "SHOW VIEW"];
const MONITORING = ["PROCESS", "REPLICATION CLIENT", "SHOW DATABASES"];

/** Lists what ALL means on a table or a database. */
export const listAllPrivileges = (levels: PrivilegeLevels, { table }: Scope): string[] =>
  [...levels]
    .filter(([name]) => name !== GRANT_OPTION && name !== "USAGE")
    .filter(([, level]) => level === "table" || (level === "database" && table === "*"))
    .map(([name]) => name);

function expandPreset(preset: Preset, scope: Scope, levels: PrivilegeLevels): string[] {
  const aboveTables = scope.table === "*" ? ["EXECUTE", "LOCK TABLES", "CREATE TEMPORARY TABLES"] : [];
  return {
    readOnly: READ,
    readWrite: [...READ, "INSERT", "UPDATE", "DELETE", ...aboveTables],
    owner: listAllPrivileges(levels, scope),
    monitor: MONITORING,
    cdc: ["SELECT", STREAM],
    admin: [...listAllPrivileges(levels, scope), "PROCESS", "CREATE USER"],
  }[preset];
}

export function listRights(grant: Grant, levels: PrivilegeLevels): Right[] {
  const named = grant.privileges.flatMap((name) =>
    name === "ALL" ? listAllPrivileges(levels, grant) : name,
  );
  return [...named, ...(grant.preset ? expandPreset(grant.preset, grant, levels) : [])]
    .filter((name) => name !== "USAGE")
    .map((name) => toRight(name, grant));
}

/** Lists what a preset may also give, where the manual describes it without naming each privilege. */
export function listOptionalRights({ preset }: Grant, levels: PrivilegeLevels): Right[] {
  const cdc = [...MONITORING, "LOCK TABLES", "FLUSH_TABLES"];
  const admin = [...levels.keys()].filter(
    (name) => ![...RESTRICTED_PRIVILEGES, GRANT_OPTION, STREAM].includes(name),
  );
  return (preset === "cdc" ? cdc : preset === "admin" ? admin : []).map((name) => toRight(name, SERVER));
}

export function isRefusedByMysql(right: Right, levels: PrivilegeLevels): boolean {
  const { privilege, table } = parseRight(right);
  return !levels.has(privilege) || (table !== "*" && levels.get(privilege) !== "table");
}

export function isTenantRight(right: Right): boolean {
  const { privilege, database } = parseRight(right);
  return database === "*" ? MONITORING.includes(privilege) : !coversDatabase(database, "mysql");
}

/** `either` means that the manual leaves it open. */
export type AdmissionVerdict = "accept" | "reject" | "either";

/** Judges a grant regardless of its namespace. */
export function judgeGrant(grant: Grant, levels: PrivilegeLevels): AdmissionVerdict[] {
  return grant.privileges.map((name) => {
    const level = levels.get(name);
    if (RESTRICTED_PRIVILEGES.includes(name)) return "reject";
    if (name === "ALL") return grant.database === "*" ? "reject" : "accept";
    if (level === "table" || (level === "database" && grant.table === "*")) return "accept";
    if (grant.database === "*") return MONITORING.includes(name) ? "accept" : "either";
    return level === "database" ? "either" : "reject";
  });
}

/** Returns what the rights permit on each of the targets. A right on the server also applies to every table. */
export function applyRights(rights: readonly Right[], targets: readonly Scope[], levels: PrivilegeLevels) {
  const permitted = new Set<Right>();
  for (const { privilege, database, table } of rights.map(parseRight)) {
    const level = levels.get(privilege) ?? "server";
    if (database === "*" && (level === "server" || privilege === GRANT_OPTION))
      permitted.add(toRight(privilege, SERVER));
    for (const target of level === "server" ? [] : targets) {
      const isInScope = coversDatabase(database, target.database) && ["*", target.table].includes(table);
      // Whether a write privilege on *.* reaches the grant tables depends on rules that the model omits.
      const isChecked = target.database !== "mysql" || privilege === "SELECT";
      if (isInScope && isChecked && (level === "table" || target.table === "*"))
        permitted.add(toRight(privilege, target));
    }
  }
  return permitted;
}
