/**
 * Builds SQL expressions that print column values as literals that reload bit for bit. mysqldump prints a
 * FLOAT with six digits, and loses the sign of zero, the types inside JSON documents, and the difference
 * between characters that map to the same Unicode code point.
 */
import { quoteIdentifier } from "../../api/mysql/quote";
import { buildJsonLiteralExpression } from "./jsonLiteral";
import { buildQuoteExpression } from "./quoted";
import { UTC, type RowSettings } from "./rowSettings";

export interface DumpedColumn {
  readonly name: string;
  /** The data type as information_schema reports it, such as `float`. */
  readonly type: string;
  /** The type including its length or members. */
  readonly fullType: string;
  /** Set for text columns. */
  readonly charset: string | undefined;
  /** Set for a TIMESTAMP column that is read in UTC, but loaded in another time zone. */
  readonly needsOffset?: true;
}

export const markOffsetColumns = (
  columns: readonly DumpedColumn[],
  settings: RowSettings | undefined,
): readonly DumpedColumn[] =>
  (settings?.timeZone ?? UTC) === UTC
    ? columns
    : columns.map((column) => (column.type === "timestamp" ? { ...column, needsOffset: true } : column));

/**
 * A local time would be ambiguous in the hour that repeats when the clocks go back. MySQL rejects an offset on
 * the zero value.
 */
export const appendUtcOffset = (value: string): string => `CONCAT(${value},IF(${value}+0=0,'','${UTC}'))`;

/** Character sets that convert to utf8mb4 and back without loss. */
const LOSSLESS_CHARSETS = new Set(["utf8mb4", "utf8mb3", "ascii", "latin1"]);

const asBinary = (value: string): string =>
  `CONCAT('_binary ',${buildQuoteExpression(`CAST(${value} AS BINARY)`)})`;
/** Quoting a number preserves negative zero. */
const inQuotes = (value: string): string => `CONCAT('''',${value},'''')`;
const asText = (value: string): string =>
  buildQuoteExpression(`CAST(CONVERT(${value} USING utf8mb4) AS BINARY)`);
const asNumber = (value: string): string => `CAST(${value} AS UNSIGNED)`;

const FORMATTERS_BY_TYPE: Readonly<Record<string, (value: string) => string>> = {
  float: (value) => inQuotes(`CAST(${value} AS DOUBLE)`),
  // CAST would limit the text to 22 characters.
  double: inQuotes,
  bit: asNumber,
  json: buildJsonLiteralExpression,
  ...Object.fromEntries(["date", "datetime", "timestamp", "time"].map((type) => [type, inQuotes])),
  ...Object.fromEntries(
    ["tinyint", "smallint", "mediumint", "int", "bigint", "decimal", "year"].map((type) => [
      type,
      (value: string) => value,
    ]),
  ),
};

/** Returns an expression that evaluates to the column's value as an SQL literal. */
export function buildColumnLiteralExpression(column: DumpedColumn): string {
  const value = quoteIdentifier(column.name);
  const format = FORMATTERS_BY_TYPE[column.type] ?? selectStringFormatter(column);
  return `IF(${value} IS NULL,'NULL',${format(column.needsOffset ? appendUtcOffset(value) : value)})`;
}

function selectStringFormatter({ type, fullType, charset }: DumpedColumn): (value: string) => string {
  const isReadable = charset !== undefined && LOSSLESS_CHARSETS.has(charset);
  if (type !== "enum" && type !== "set") return isReadable ? asText : asBinary;
  // With an empty member the index is used, because its text is the same as that of an invalid value.
  return isReadable && !/[(,]''[,)]/.test(fullType) ? asText : asNumber;
}
