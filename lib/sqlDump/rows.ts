/**
 * Turns table rows into INSERT statements. The server formats the rows (literals.ts), and this module only
 * groups them.
 */
import { quoteDumpString, quoteIdentifier, quoteQualifiedName } from "../../api/mysql/quote";
import { getErrorMessage } from "../../utils/errorMessage";
import { buildColumnLiteralExpression } from "./literals";
import type { DumpedTable } from "./table";

/** The same size as mysqldump uses. A single row may exceed it. */
export const STATEMENT_BYTES = 2 ** 20;
/** The line after the last row, which also terminates the statement. */
const END = ";\n";
/** The server returns NULL for a row that exceeds max_allowed_packet. */
const TOO_LONG = "\nNULL\n";
/** Either marker may span two chunks, so this much is examined on each side of their boundary. */
const SEAM_BYTES = TOO_LONG.length;

/** QUOTE treats bytes as text in the connection's character set, and every byte is valid in latin1. */
export const ROW_SESSION_SQL = `SET NAMES utf8mb4;
SET SESSION collation_connection=latin1_bin, character_set_results=binary, time_zone='+00:00', sql_mode='STRICT_ALL_TABLES', group_concat_max_len=4294967295;
`;

export const ROW_CLIENT_FLAGS = [
  "--batch",
  "--raw",
  "--skip-column-names",
  "--quick",
  "--unbuffered",
  "--binary-mode",
];

/** A mysql client that was started with ROW_CLIENT_FLAGS and has been sent ROW_SESSION_SQL. */
export interface RowClient {
  send(sql: string): void;
  /** Returns the next chunk of output. @throws Error if the client has exited */
  read(): Promise<Buffer>;
}

/** Returns the statement up to and including VALUES. @param table the quoted name */
export function buildInsertHead(table: string, { columns, rowSettings }: DumpedTable): string {
  const names = columns.map((column) => quoteIdentifier(column.name)).join(",");
  // Replicas evaluate the expressions too. Without the hint, the binary log has the time zone only if the
  // statement's first row has used it, which a NULL does not.
  const hint = rowSettings ? `/*+ SET_VAR(time_zone=${quoteDumpString(rowSettings.timeZone)}) */ ` : "";
  return `INSERT ${hint}INTO ${table} (${names}) VALUES`;
}

/** @throws Error naming the table */
export async function* dumpTableRows(
  client: RowClient,
  db: string,
  name: string,
  dumped: DumpedTable,
): AsyncGenerator<Buffer> {
  // A table may have only generated columns.
  const row = dumped.columns.map(buildColumnLiteralExpression).join(",',',") || "''";
  const table = quoteQualifiedName(db, name);
  client.send(`SELECT CONCAT(',(',${row},')') FROM ${table};\nSELECT ';';\n`);
  try {
    yield* groupRowsIntoInserts(`${buildInsertHead(quoteIdentifier(name), dumped)} `, () => client.read());
  } catch (error) {
    throw new Error(`failed to dump table ${db}.${name}: ${getErrorMessage(error)}`, { cause: error });
  }
}

/**
 * Turns lines of the form `,(…)`, followed by a final `;`, into statements that start with `head`.
 * @throws Error for a row that the server could not format
 */
export async function* groupRowsIntoInserts(
  head: string,
  read: () => Promise<Buffer>,
): AsyncGenerator<Buffer> {
  let chunk = await read();
  while (chunk.length < END.length) chunk = Buffer.concat([chunk, await read()]);
  if (chunk.toString("latin1") === END) return;
  let before = Buffer.from("\n");
  let bytes = 0;
  yield Buffer.from(head);
  for (let rest = chunk.subarray(1); ; rest = chunk = await read()) {
    if (chunk.includes(TOO_LONG) || Buffer.concat([before, chunk.subarray(0, SEAM_BYTES)]).includes(TOO_LONG))
      throw new Error("a row is longer than max_allowed_packet, which can be at most 1 GiB");
    const end = bytes + rest.length > STATEMENT_BYTES ? rest.indexOf("\n,") : -1;
    if (end >= 0) {
      yield Buffer.concat([rest.subarray(0, end + 1), Buffer.from(END + head)]);
      rest = rest.subarray(end + 2);
      bytes = 0;
    }
    yield rest;
    bytes += rest.length;
    before = Buffer.concat([before, chunk.subarray(-SEAM_BYTES)]).subarray(-SEAM_BYTES);
    if (before.subarray(-3).toString("latin1") === `\n${END}`) return;
  }
}
