/** Parses privileges from the rows of the grant tables. */
import { GRANT_OPTION } from "../../../api/mysql/privilegeNames";

/** The columns whose names differ from their privileges. */
const COLUMNS: Readonly<Record<string, string>> = {
  Grant: GRANT_OPTION,
  Show_db: "SHOW DATABASES",
  Create_tmp_table: "CREATE TEMPORARY TABLES",
  Repl_slave: "REPLICATION SLAVE",
  Repl_client: "REPLICATION CLIENT",
};

/** `row` comes from mysql.user or mysql.db. */
export function parsePrivilegeColumns(row: Readonly<Record<string, unknown>>): Set<string> {
  const columns = Object.entries(row).flatMap(([column, value]) =>
    value === "Y" && column.endsWith("_priv") ? [column.slice(0, -"_priv".length)] : [],
  );
  return new Set(columns.map((column) => COLUMNS[column] ?? column.replaceAll("_", " ").toUpperCase()));
}

/** `value` is a SET column, such as those of mysql.tables_priv. */
export function parsePrivilegeSet(value: unknown): string[] {
  const names = String(value ?? "").split(",");
  return names.filter((name) => name !== "").map((name) => COLUMNS[name] ?? name.toUpperCase());
}
