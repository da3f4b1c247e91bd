/** Reads a database's contents in a form that is comparable across MySQL and MariaDB versions. */
import { isUtf8 } from "node:buffer";
import type { Connection } from "mysql2/promise";

type Row = readonly (string | null)[];

/** Sorted rows, keyed by `rows of <table or view>` or by the name of an information_schema query. */
export type DatabaseContents = Readonly<Record<string, readonly Row[]>>;

/** Storage engines and the properties that depend on them may differ, so they are not queried. */
const SCHEMA_QUERIES: Readonly<Record<string, string>> = {
  columns: `SELECT table_name, column_name, data_type, is_nullable, REPLACE(character_set_name, 'utf8mb3', 'utf8'), column_comment
    FROM information_schema.columns WHERE table_schema = DATABASE()`,
  indexes: `SELECT table_name, index_name, seq_in_index, column_name, non_unique
    FROM information_schema.statistics WHERE table_schema = DATABASE()`,
  "foreign keys": `SELECT k.constraint_name, k.table_name, k.column_name, k.referenced_table_name, k.referenced_column_name, REPLACE(r.delete_rule, 'RESTRICT', 'NO ACTION')
    FROM information_schema.key_column_usage k JOIN information_schema.referential_constraints r
      ON r.constraint_schema = k.constraint_schema AND r.constraint_name = k.constraint_name
    WHERE k.table_schema = DATABASE() AND k.referenced_table_name IS NOT NULL`,
  triggers: `SELECT trigger_name, event_object_table, action_timing, event_manipulation, action_statement
    FROM information_schema.triggers WHERE trigger_schema = DATABASE()`,
  routines: `SELECT routine_name, routine_type, security_type, routine_definition
    FROM information_schema.routines WHERE routine_schema = DATABASE()`,
  events: `SELECT event_name, interval_value, interval_field, starts, status, event_definition
    FROM information_schema.events WHERE event_schema = DATABASE()`,
};

/** Reads the connection's default database. */
export async function readDatabaseContents(connection: Connection): Promise<DatabaseContents> {
  await connection.query("SET NAMES utf8mb4");
  await connection.query("SET time_zone='+00:00'");
  const contents: Record<string, readonly Row[]> = {};
  for (const [name] of await querySortedRows(connection, "SHOW TABLES"))
    contents[`rows of ${name}`] = await querySortedRows(connection, `SELECT * FROM \`${name}\``);
  for (const [what, query] of Object.entries(SCHEMA_QUERIES))
    contents[what] = await querySortedRows(connection, query);
  return contents;
}

/** Also reads each table's checksum, which is comparable only between servers of the same version. */
export async function readContentsWithChecksums(connection: Connection): Promise<DatabaseContents> {
  const tables = await querySortedRows(connection, "SHOW FULL TABLES WHERE table_type = 'BASE TABLE'");
  const sums: Record<string, readonly Row[]> = {};
  for (const [name] of tables)
    sums[`sum of ${name}`] = await querySortedRows(connection, `CHECKSUM TABLE \`${name}\``);
  return { ...(await readDatabaseContents(connection)), ...sums };
}

/** Creates values whose corruption only a checksum reveals. */
export const BIT_EXACT_VALUES_SQL: readonly string[] = [
  "CREATE TABLE shop.measures (id INT PRIMARY KEY, f FLOAT, d DOUBLE, s VARCHAR(9) CHARACTER SET cp932, e ENUM('?','🐬') DEFAULT '🐬', j JSON)",
  `INSERT INTO shop.measures VALUES (1, 16777216, -0e0, 0xFA4A, 1, JSON_OBJECT('price', 1.50, 'at', DATE'2020-01-01')),
    (2, 123456.789, 5e-324, 0x875F, 2, '[0.1]'), (3, 0.1, 0.1, '', 2, NULL)`,
];

/** Returns each value as the server sent it, or in hex if it is not valid UTF-8. */
async function querySortedRows(connection: Connection, sql: string): Promise<Row[]> {
  const [rows] = await connection.query({
    sql,
    rowsAsArray: true,
    typeCast: (field) => {
      const bytes = field.buffer();
      return bytes === null ? null : isUtf8(bytes) ? bytes.toString() : `0x${bytes.toString("hex")}`;
    },
  });
  const keyed = (rows as Row[]).map((row) => [JSON.stringify(row), row] as const);
  return keyed.sort(([a], [b]) => (a < b ? -1 : 1)).map(([, row]) => row);
}
