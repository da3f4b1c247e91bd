/** Divides tables into ranges of their primary key. */
import type { Connection, RowDataPacket } from "mysql2/promise";
import { quoteIdentifier, quoteQualifiedName } from "../../api/mysql/quote";
import type { DumpedColumn } from "../../lib/sqlDump/literals";
import { isExactNumberType } from "../dump/rowFields";
import type { CopiedTable } from "./rows";
import { quoteObjectName } from "./schema";
import type { ExternalServerSession } from "./server";

/** A range is small enough to be still in the buffer pool when it is read back. */
const RANGE_BYTES = 16 * 2 ** 20;
/** Also applies to a table without statistics. */
const MAX_RANGE_ROWS = 200_000;
/** Each session holds a few rows in memory, so only one session copies a table with longer rows. */
const MAX_SPLIT_ROW_BYTES = 2 ** 20;

const SIZES =
  "SELECT table_schema db, table_name name, data_length bytes, avg_row_length row_bytes FROM information_schema.tables WHERE table_type = 'BASE TABLE'";
/** An index on a column's prefix, or in descending order, does not return the rows in ascending order. */
const KEY_PARTS =
  "SELECT table_schema db, table_name name, IF(sub_part IS NULL AND IFNULL(collation, 'A') = 'A', column_name, '') field FROM information_schema.statistics WHERE index_name = 'PRIMARY' ORDER BY seq_in_index";

export interface TableCopyPlan {
  readonly table: CopiedTable;
  /** The leading columns of the primary key that ranges use. It is empty if the table cannot be split. */
  readonly keyColumns: readonly DumpedColumn[];
  readonly rowsPerRange: number;
  readonly estimatedBytes: number;
}

/** An SQL literal for each column of the key. */
export type KeyBoundary = readonly string[];

/** Tables that cannot be split come first, largest first, so that the others are copied meanwhile. */
export async function planTableCopies(
  source: ExternalServerSession,
  tables: readonly CopiedTable[],
  rangeBytes = RANGE_BYTES,
): Promise<TableCopyPlan[]> {
  const sizes = new Map<string, { readonly bytes: number; readonly rowBytes: number }>();
  for (const { db = "", name = "", bytes = 0, row_bytes: rowBytes = 0 } of await source.queryTextRows(SIZES))
    sizes.set(quoteQualifiedName(db, name), { bytes: Number(bytes), rowBytes: Number(rowBytes) });
  const keys = new Map<string, readonly string[]>();
  for (const { db = "", name = "", field = "" } of await source.queryTextRows(KEY_PARTS)) {
    const table = quoteQualifiedName(db, name);
    keys.set(table, [...(keys.get(table) ?? []), field]);
  }
  const plans = tables.map((table) => {
    const name = quoteObjectName(table);
    const { bytes = 0, rowBytes = 0 } = sizes.get(name) ?? {};
    return {
      table,
      keyColumns: rowBytes > MAX_SPLIT_ROW_BYTES ? [] : selectRangeKey(table, keys.get(name) ?? []),
      rowsPerRange: Math.min(MAX_RANGE_ROWS, Math.ceil(rangeBytes / rowBytes)),
      estimatedBytes: bytes,
    };
  });
  return plans.sort(
    (one, other) =>
      Math.sign(one.keyColumns.length) - Math.sign(other.keyColumns.length) ||
      other.estimatedBytes - one.estimatedBytes,
  );
}

const isStringType = (type: string): boolean => /^(var)?(char|binary)$/.test(type);
/** Other types, such as ENUM and FLOAT, do not compare with their own text in the order of the index. */
const isRangeType = (type: string): boolean =>
  isExactNumberType(type) || isStringType(type) || type === "date" || type === "datetime";

function selectRangeKey({ columns }: CopiedTable, primaryKey: readonly string[]): DumpedColumn[] {
  // InnoDB requires full-text document IDs to be inserted in ascending order.
  if (columns.some(({ name }) => name === "FTS_DOC_ID")) return [];
  const key: DumpedColumn[] = [];
  for (const part of primaryKey) {
    const column = columns.find(({ name }) => name === part);
    if (column === undefined || !isRangeType(column.type)) break;
    key.push(column);
  }
  return key;
}

/**
 * Spells out a comparison such as `(a, b) > (1, 2)`. MySQL does not limit its index scan for that form, or
 * for a negated comparison.
 */
const buildKeyComparison = (
  key: readonly DumpedColumn[],
  operator: ">" | "<=",
  boundary: KeyBoundary,
): string =>
  key.reduceRight((rest, { name }, at) => {
    const [column, value] = [quoteIdentifier(name), boundary[at]];
    if (rest === "") return `${column} ${operator} ${value}`;
    return `(${column} ${operator === ">" ? ">" : "<"} ${value} OR ${column} = ${value} AND ${rest})`;
  }, "");

/**
 * Returns the clauses that follow the table's name. Adjacent ranges use opposite comparisons with the same
 * key, and the first and last are open-ended, so each row is in exactly one range.
 */
export function buildRangeClauses(
  { keyColumns }: TableCopyPlan,
  after?: KeyBoundary,
  through?: KeyBoundary,
): string {
  const conditions = [
    ...(after ? [buildKeyComparison(keyColumns, ">", after)] : []),
    ...(through ? [buildKeyComparison(keyColumns, "<=", through)] : []),
  ];
  return conditions.length === 0 ? "" : ` FORCE INDEX (PRIMARY) WHERE ${conditions.join(" AND ")}`;
}

/**
 * Counts rows along the index, so gaps between keys do not make the ranges uneven.
 * @returns the last key of the range that follows `after`, or undefined if that range is the last
 */
export async function findRangeEnd(
  connection: Connection,
  plan: TableCopyPlan,
  after: KeyBoundary | undefined,
): Promise<KeyBoundary | undefined> {
  const { table, keyColumns, rowsPerRange } = plan;
  if (keyColumns.length === 0) return undefined;
  const names = keyColumns.map(({ name }) => quoteIdentifier(name)).join(",");
  const [[row]] = await connection.query<RowDataPacket[]>({
    sql: `SELECT ${names} FROM ${quoteObjectName(table)}${buildRangeClauses(plan, after)} ORDER BY ${names} LIMIT ${rowsPerRange - 1}, 1`,
    rowsAsArray: true,
    typeCast: (field) => field.buffer(),
  });
  return row && keyColumns.map((column, at) => formatKeyLiteral(column, row[at] as Buffer));
}

/** A string literal in the column's character set is compared in the column's collation. */
function formatKeyLiteral({ type, charset = "binary" }: DumpedColumn, value: Buffer): string {
  if (isStringType(type)) return `_${charset} X'${value.toString("hex")}'`;
  return isExactNumberType(type) ? value.toString() : `'${value.toString()}'`;
}
