/**
 * Turns table rows into INSERT statements. The server formats the rows (literals.ts), and this module only
 * groups them.
 */
import { escapeId } from "mysql2";
import { getErrorMessage } from "../../../lib/errorMessage";
import { spawnMysqlClient, type MysqlClientProcess, type MysqlClientConfig } from "./client";
import { buildColumnLiteralExpression, type DumpedColumn } from "./literals";

/** The same size as mysqldump uses. A single row may exceed it. */
const STATEMENT_BYTES = 2 ** 20;
/** The line after the last row, which also terminates the statement. */
const END = ";\n";
/** The server returns NULL for a row that exceeds max_allowed_packet. */
const TOO_LONG = "\nNULL\n";

/** QUOTE treats bytes as text in the connection's character set, and every byte is valid in latin1. */
const SESSION = `SET NAMES utf8mb4;
SET SESSION collation_connection=latin1_bin, character_set_results=binary, time_zone='+00:00', sql_mode='STRICT_ALL_TABLES', group_concat_max_len=4294967295;
`;

export interface TableRowDumper {
  /** @throws Error naming the table */
  dumpTable(db: string, name: string, columns: readonly DumpedColumn[]): AsyncGenerator<Buffer>;
  close(): void;
}

/** Uses one mysql client session for any number of tables, one at a time. */
export function createTableRowDumper(server: MysqlClientConfig): TableRowDumper {
  const flags = ["--batch", "--raw", "--skip-column-names", "--quick", "--unbuffered", "--binary-mode"];
  const client = spawnMysqlClient(server, "mysql", flags);
  const chunks = (client.stdout as AsyncIterable<Buffer>)[Symbol.asyncIterator]();
  client.stdin.write(SESSION);
  return {
    async *dumpTable(db, name, columns) {
      const row = columns.map((column) => buildColumnLiteralExpression(column)).join(",',',");
      const table = `${escapeId(db, true)}.${escapeId(name, true)}`;
      client.stdin.write(`SELECT CONCAT(',(',${row},')') FROM ${table};\nSELECT ';';\n`);
      const names = columns.map((column) => escapeId(column.name, true)).join(",");
      try {
        yield* groupRowsIntoInserts(`INSERT INTO ${escapeId(name, true)} (${names}) VALUES `, () =>
          readChunk(client, chunks),
        );
      } catch (error) {
        throw new Error(`failed to dump table ${db}.${name}: ${getErrorMessage(error)}`, { cause: error });
      }
    },
    close: () => client.kill(),
  };
}

async function readChunk(client: MysqlClientProcess, chunks: AsyncIterator<Buffer>): Promise<Buffer> {
  const { value, done } = await chunks.next();
  if (done !== true) return value;
  const { code, complaints } = await client.ended;
  throw new Error(complaints || `the mysql client exited with code ${code}`);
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
    const all = Buffer.concat([before, chunk]);
    if (all.includes(TOO_LONG)) throw new Error("a row is longer than the maximum statement size of 1 GiB");
    const end = bytes + rest.length > STATEMENT_BYTES ? rest.indexOf("\n,") : -1;
    if (end >= 0) {
      yield Buffer.concat([rest.subarray(0, end + 1), Buffer.from(END + head)]);
      rest = rest.subarray(end + 2);
      bytes = 0;
    }
    yield rest;
    bytes += rest.length;
    if (all.subarray(-3).toString("latin1") === `\n${END}`) return;
    before = all.subarray(-TOO_LONG.length);
  }
}
