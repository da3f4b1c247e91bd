/** MySQL's privileges, grouped by the level at which they can be granted. */

export const GRANT_OPTION = "GRANT OPTION";
export const ALL_PRIVILEGES = "ALL";
export const USAGE = "USAGE";

export const TABLE_PRIVILEGES = splitPrivilegeList(
  "SELECT, INSERT, UPDATE, DELETE, CREATE, DROP, REFERENCES, INDEX, ALTER, CREATE VIEW, SHOW VIEW, TRIGGER",
);
export const DATABASE_PRIVILEGES = [
  ...TABLE_PRIVILEGES,
  ...splitPrivilegeList(
    "CREATE TEMPORARY TABLES, LOCK TABLES, EXECUTE, CREATE ROUTINE, ALTER ROUTINE, EVENT",
  ),
];
/** Every other privilege is dynamic. Components and new releases add dynamic privileges. */
export const STATIC_PRIVILEGES = new Set([
  ...DATABASE_PRIVILEGES,
  ...splitPrivilegeList(
    "RELOAD, SHUTDOWN, PROCESS, FILE, SHOW DATABASES, SUPER, REPLICATION SLAVE, REPLICATION CLIENT",
  ),
  ...splitPrivilegeList("CREATE USER, CREATE TABLESPACE, CREATE ROLE, DROP ROLE"),
]);

/**
 * Converts spellings such as CREATE_VIEW and "backup admin" to the names that MySQL lists. Every rule and every
 * statement must use this result, because a name that two of them read differently escapes the rule.
 */
export function normalisePrivilegeName(spelling: string): string {
  const words = spelling.toUpperCase().split(/[\s_]+/);
  const name = words.filter((word) => word !== "").join(" ");
  if (name === "ALL PRIVILEGES") return ALL_PRIVILEGES;
  return STATIC_PRIVILEGES.has(name) || name === GRANT_OPTION ? name : name.replaceAll(" ", "_");
}

/** Splits a list such as "SELECT, CREATE VIEW". */
export function splitPrivilegeList(text: string): string[] {
  return text.split(", ");
}
