/** Reads a table's rows in a form that reloads bit for bit, and that is the same on the source and the copy. */
import { Readable } from "node:stream";
import type { Connection } from "mysql2/promise";
import { quoteIdentifier } from "../../api/mysql/quote";
import {
  appendUtcOffset,
  buildColumnLiteralExpression,
  markOffsetColumns,
  type DumpedColumn,
} from "../../lib/sqlDump/literals";
import type { RowSettings } from "../../lib/sqlDump/rowSettings";
import { getConnectionSocket, visitRows } from "../../lib/mysqlProtocol/mysql2Client";
import {
  buildInsertSyntax,
  LOAD_DATA_SYNTAX,
  RowBatchBuilder,
  type RowBatch,
  type RowSyntax,
  type FieldFormat,
  type GeneratedFields,
  type TableChecksum,
} from "./rowEncoding";
import { quoteObjectName, type ExternalTableDefinition } from "./schema";

export type CopiedTable = Pick<
  ExternalTableDefinition,
  "db" | "name" | "columns" | "storedColumns" | "definition"
>;

/**
 * QUOTE treats bytes as text in the connection's character set, and every byte is valid in latin1. A range
 * may end at an invalid date. The server waits up to a day for a slow reader, and a session may be idle for
 * weeks while another one copies a table that cannot be split.
 */
export const buildRowCopySessionSql = ({ isMariadb }: { readonly isMariadb: boolean }): string =>
  `SET SESSION collation_connection=latin1_bin, character_set_results=binary, time_zone='+00:00', sql_mode='STRICT_ALL_TABLES,ALLOW_INVALID_DATES', sql_select_limit=18446744073709551615, net_write_timeout=86400, wait_timeout=2000000, ${isMariadb ? "max_statement_time=0" : "max_execution_time=0, group_concat_max_len=4294967295"}`;

export const isExactNumberType = (type: string): boolean =>
  /^((tiny|small|medium|big)?int|decimal)$/.test(type);

/** Whether a value's usual text may not identify it (lib/sqlDump/literals.ts). */
function needsLiteral({ type, fullType, charset = "" }: DumpedColumn): boolean {
  if (type !== "enum" && type !== "set") return type === "json";
  return !/^(utf8|latin1|ascii)/.test(charset) || /[(,]''[,)]/.test(fullType);
}

interface SelectedField {
  readonly expression: string;
  readonly format: FieldFormat;
}

export function selectField(column: DumpedColumn, isLegacySource: boolean): SelectedField {
  const { type } = column;
  const value = quoteIdentifier(column.name);
  if (isExactNumberType(type) || type === "year") return { expression: value, format: "number" };
  if (column.needsOffset) return { expression: appendUtcOffset(value), format: "bytes" };
  // MySQL 5.7 cannot cast to DOUBLE.
  if (type === "float") return { expression: `CONCAT(${value}*1e0)`, format: "bytes" };
  if (type === "double") return { expression: `CONCAT(${value})`, format: "bytes" };
  if (type === "json" && isLegacySource)
    return {
      expression: `IF(${value} IS NULL,'NULL',QUOTE(CAST(CAST(${value} AS CHAR CHARACTER SET utf8mb4) AS BINARY)))`,
      format: "literal",
    };
  return needsLiteral(column)
    ? { expression: buildColumnLiteralExpression(column), format: "literal" }
    : { expression: value, format: "bytes" };
}

export interface RowLayout {
  readonly selectSql: string;
  /** The LOAD DATA statement for a batch. If it is undefined, a batch is a whole INSERT, which is slower. */
  readonly loadDataSql: string | undefined;
  readonly syntax: RowSyntax;
  readonly formats: readonly FieldFormat[];
  readonly uncheckedFields: number;
  /** These fields are compared, but not loaded. */
  readonly generatedFields: GeneratedFields;
  readonly settings: RowSettings | undefined;
}

/** @param isLegacySource whether the source is MySQL 5.7 or MariaDB, which print JSON documents differently */
export function buildRowLayout(
  table: CopiedTable,
  isLegacySource: boolean,
  settings?: RowSettings,
): RowLayout {
  const isUnchecked = ({ type }: DumpedColumn): boolean => isLegacySource && type === "json";
  const unchecked = table.columns.filter(isUnchecked);
  const columns = markOffsetColumns([...new Set([...unchecked, ...table.columns])], settings);
  const stored = table.storedColumns?.filter((column) => !isUnchecked(column)) ?? [];
  const fields = columns.map((column) => selectField(column, isLegacySource));
  // A table may have only generated columns.
  if (fields.length === 0) fields.push({ expression: "''", format: "literal" });
  const names = columns.map((column) => quoteIdentifier(column.name)).join(",");
  const name = quoteObjectName(table);
  const hasLiterals = fields.some(({ format }) => format === "literal");
  const selected = [...fields, ...stored.map((column) => selectField(column, isLegacySource))];
  return {
    selectSql: `SELECT ${selected.map(({ expression }) => expression).join(",")} FROM ${name}`,
    loadDataSql: hasLiterals
      ? undefined
      : `LOAD DATA LOCAL INFILE 'rows' INTO TABLE ${name} CHARACTER SET binary (${names})`,
    syntax: hasLiterals ? buildInsertSyntax(`INSERT INTO ${name} (${names}) VALUES`) : LOAD_DATA_SYNTAX,
    formats: fields.map(({ format }) => format),
    uncheckedFields: unchecked.length,
    generatedFields: { firstField: fields.length, names: stored.map((column) => column.name) },
    settings,
  };
}

/**
 * Reads about one batch ahead of the consumer. A consumer that stops early must close the connection.
 * @param range the clauses that follow the table's name
 */
export function streamRowBatches(
  connection: Connection,
  layout: RowLayout,
  range: string,
  checksum: TableChecksum,
): AsyncIterable<RowBatch> {
  const socket = getConnectionSocket(connection);
  const builder = new RowBatchBuilder(layout.syntax, layout.formats);
  const batches = new Readable({ objectMode: true, highWaterMark: 1, read: () => void socket.resume() });
  visitRows(connection, layout.selectSql + range, (row) => {
    checksum.add(row);
    builder.add(row);
    if (builder.isFull && !batches.push(builder.take())) socket.pause();
  }).then(
    () => {
      const last = builder.take();
      if (last) batches.push(last);
      batches.push(null);
      socket.resume();
    },
    (error: Error) => batches.destroy(error),
  );
  return batches;
}
