/**
 * Reads a table's rows as SQL literals that the server formats (dump/literals.ts), and computes their
 * checksum.
 */
import { hash } from "node:crypto";
import type { Connection as Streaming } from "mysql2";
import { escapeId } from "mysql2";
import type { Connection } from "mysql2/promise";
import { formatCount } from "../../lib/formatCount";
import { buildColumnLiteralExpression, type DumpedColumn } from "../backup/dump/literals";
import { buildQuoteExpression } from "../backup/dump/quoted";
import { quoteQualifiedName, type ExternalTableDefinition } from "./schema";

/**
 * QUOTE treats bytes as text in the connection's character set, and every byte is valid in latin1. The server
 * waits up to a day for a slow reader.
 */
export const buildRowCopySessionSql = ({ isMariadb }: { readonly isMariadb: boolean }): string =>
  `SET SESSION collation_connection=latin1_bin, character_set_results=binary, time_zone='+00:00', sql_mode='STRICT_ALL_TABLES', net_write_timeout=86400, wait_timeout=86400, ${isMariadb ? "max_statement_time=0" : "max_execution_time=0, group_concat_max_len=4294967295"}`;

/** The same size as mysqldump uses. A single row may exceed it. */
const STATEMENT_BYTES = 2 ** 20;

/** A checksum that does not depend on the order of the rows. */
export class TableChecksum {
  private rows = 0;
  private total = 0n;

  add(row: Buffer): void {
    this.rows += 1;
    this.total += hash("sha1", row, "buffer").readBigUInt64LE(0);
  }

  toString(): string {
    return `${formatCount(this.rows, "row")} with checksum ${BigInt.asUintN(64, this.total).toString(16)}`;
  }
}

/** Uses only SQL that MySQL 5.7 and MariaDB support. */
function buildLegacyLiteral(column: DumpedColumn): string {
  const value = escapeId(column.name, true);
  if (column.type === "float") return `IFNULL(CONCAT('''',${value}*1e0,''''),'NULL')`;
  if (column.type !== "json") return buildColumnLiteralExpression(column);
  return `IF(${value} IS NULL,'NULL',${buildQuoteExpression(`CAST(CAST(${value} AS CHAR CHARACTER SET utf8mb4) AS BINARY)`)})`;
}

export interface RowStreamOptions {
  /** The migration source is MySQL 5.7 or MariaDB. */
  readonly isOld: boolean;
  /** Receives every row. */
  readonly sum: TableChecksum;
}

/** Yields rows such as `(1,'a')`. @throws Error for a row that the server cannot format */
export async function* streamTableRows(
  connection: Connection,
  table: ExternalTableDefinition,
  { isOld, sum }: RowStreamOptions,
): AsyncGenerator<Buffer> {
  const buildRowExpression = (columns: readonly DumpedColumn[]): string =>
    `CONCAT('(',${columns.map((column) => (isOld ? buildLegacyLiteral : buildColumnLiteralExpression)(column)).join(",',',") || "''"},')')`;
  // JSON columns are left out of the checksum, because older servers print them differently.
  const summed = table.columns.filter(({ type }) => !isOld || type !== "json");
  const fields = summed.length === table.columns.length ? [table.columns] : [table.columns, summed];
  const { connection: core } = connection as unknown as { readonly connection: Streaming };
  const sql = `SELECT ${fields.map(buildRowExpression).join(", ")} FROM ${quoteQualifiedName(table)}`;
  const query = core.query({ sql, rowsAsArray: true, typeCast: (field) => field.buffer() });
  const stream = query.stream({ highWaterMark: 16 });
  // mysql2 does not report a broken connection to a streaming query.
  const broken = (error: Error): void => void stream.destroy(error);
  core.once("error", broken);
  try {
    for await (const [row, part = row] of stream as AsyncIterable<readonly (Buffer | null)[]>) {
      if (!row || !part)
        throw new Error(
          "a row is longer than the source's max_allowed_packet. Run on the source: SET GLOBAL max_allowed_packet=1073741824",
        );
      sum.add(part);
      yield row;
    }
  } finally {
    core.off("error", broken);
  }
}

export async function* buildInsertStatements(
  { name, columns }: ExternalTableDefinition,
  rows: AsyncIterable<Buffer>,
): AsyncGenerator<Buffer> {
  const names = columns.map((column) => escapeId(column.name, true)).join(",");
  const head = Buffer.from(`INSERT INTO ${escapeId(name, true)} (${names}) VALUES `);
  const [comma, end] = [Buffer.from(",\n"), Buffer.from(";\n")];
  let [parts, bytes] = [[] as Buffer[], 0];
  for await (const row of rows) {
    parts.push(parts.length === 0 ? head : comma, row);
    bytes += row.length;
    if (bytes < STATEMENT_BYTES) continue;
    yield Buffer.concat([...parts, end]);
    [parts, bytes] = [[], 0];
  }
  if (parts.length > 0) yield Buffer.concat([...parts, end]);
}
