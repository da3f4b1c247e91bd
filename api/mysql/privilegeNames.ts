/** MySQL's privileges, grouped by the level at which they can be granted. */

export const GRANT_OPTION = "GRANT OPTION";

export const TABLE_LEVEL = list(
  "SELECT, INSERT, UPDATE, DELETE, CREATE, DROP, REFERENCES, INDEX, ALTER, CREATE VIEW, SHOW VIEW, TRIGGER",
);
export const DATABASE_LEVEL = [
  ...TABLE_LEVEL,
  ...list("CREATE TEMPORARY TABLES, LOCK TABLES, EXECUTE, CREATE ROUTINE, ALTER ROUTINE, EVENT"),
];
/** Every other privilege is dynamic. Components and new releases add dynamic privileges. */
export const STATIC = new Set([
  ...DATABASE_LEVEL,
  ...list("RELOAD, SHUTDOWN, PROCESS, FILE, SHOW DATABASES, SUPER, REPLICATION SLAVE, REPLICATION CLIENT"),
  ...list("CREATE USER, CREATE TABLESPACE, CREATE ROLE, DROP ROLE"),
]);

/** Splits a list such as "SELECT, CREATE VIEW". */
export function list(text: string): string[] {
  return text.split(", ");
}
