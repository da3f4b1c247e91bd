/** Selects column values in a form that identifies them, for copies and for checksums. Pure. */
import { quoteIdentifier } from "../../api/mysql/quote";
import { appendUtcOffset, buildColumnLiteralExpression, type DumpedColumn } from "../../lib/sqlDump/literals";

/**
 * `number`: valid SQL as it is. `bytes`: needs quoting. `literal`: SQL that the server has formatted, which
 * is NULL only if it is too long.
 */
export type FieldFormat = "number" | "bytes" | "literal";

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

/** A table may have only generated columns. Its rows then have one field, which adds nothing to an INSERT. */
export const selectInsertedFields = (
  columns: readonly DumpedColumn[],
  isLegacySource: boolean,
): SelectedField[] =>
  columns.length === 0
    ? [{ expression: "''", format: "literal" }]
    : columns.map((column) => selectField(column, isLegacySource));
