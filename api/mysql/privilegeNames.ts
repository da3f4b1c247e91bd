/** MySQL's privileges, grouped by the level at which they can be granted. */

export const GRANT_OPTION = "GRANT OPTION";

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

/** Splits a list such as "SELECT, CREATE VIEW". */
export function splitPrivilegeList(text: string): string[] {
  return text.split(", ");
}
