/**
 * Copies rows from the scratch server into empty tables on the primary. It uses the migration's encoding, which
 * costs both servers and the Job much less CPU time than a dump that passes through two mysql clients.
 */
import type { Connection } from "mysql2/promise";
import { quoteIdentifier, quoteQualifiedName } from "../../api/mysql/quote";
import type { TableName } from "../../api/mysql/tableName";
import { getConnectionSocket } from "../../lib/mysqlProtocol/mysql2Client";
import { buildInsertHead, STATEMENT_BYTES } from "../../lib/sqlDump/rows";
import { buildRowSettingsStatement, DEFAULT_ROW_SETTINGS } from "../../lib/sqlDump/rowSettings";
import type { DumpedTable } from "../../lib/sqlDump/table";
import { getErrorMessage } from "../../utils/errorMessage";
import { connectToJobMysqld } from "../dump/checksums";
import { InsertSession } from "../dump/insertSession";
import { streamRowBatches } from "../dump/rowBatches";
import { buildInsertSyntax, RowBatchBuilder, type RowBatch } from "../dump/rowEncoding";
import { buildRowCopySessionSql, selectInsertedFields } from "../dump/rowFields";
import type { JobMysqld } from "../job/mysqld";
import type { JobProgressTracker } from "../job/progress";
import type { ByteRateLimiter } from "../job/rateLimiter";
import { connectWithRetries, type PrimaryLogin } from "./primary";

export type CopiedTable = TableName & DumpedTable;

interface RowCopy {
  readonly tables: readonly CopiedTable[];
  readonly throttle: ByteRateLimiter;
  readonly progress: JobProgressTracker;
}

/** MySQL's default for max_allowed_packet. A row is held several times in the Job's memory. */
const MAX_ROW_BYTES = 64 * 2 ** 20;
const UNBOUNDED_TYPE = /^long|^json$|geom|polygon|linestring|multipoint/;

const getLongValueBytes = (type: string): number =>
  UNBOUNDED_TYPE.test(type) ? Infinity : /^medium(blob|text)$/.test(type) ? 2 ** 24 : 0;

/** @param maxPacketBytes the primary's max_allowed_packet, which limits the rows that it accepts */
export function fitsRowsInMemory({ columns }: Pick<DumpedTable, "columns">, maxPacketBytes: number): boolean {
  const rowBytes = columns.reduce((sum, { type }) => sum + getLongValueBytes(type), 0);
  return Math.min(rowBytes, maxPacketBytes) <= MAX_ROW_BYTES;
}

/** The tables must have no triggers. @throws StatementRejectedError, or the error of a lost connection */
export async function copyRowsToPrimary(
  server: JobMysqld,
  address: PrimaryLogin,
  { tables, throttle, progress }: RowCopy,
): Promise<void> {
  if (tables.length === 0) return;
  const { signal } = address;
  const source = await connectToJobMysqld(server);
  source.on("error", () => undefined); // The running query receives the same error.
  let target: InsertSession | undefined;
  const disconnect = (): void => {
    getConnectionSocket(source).destroy();
    target?.close();
  };
  signal.addEventListener("abort", disconnect);
  try {
    signal.throwIfAborted();
    await source.query(buildRowCopySessionSql({ isMariadb: false }));
    target = await InsertSession.openWith(
      (options) => connectWithRetries(address, options),
      "the primary closed the connection",
    );
    // A user variable ties the session to one server behind ProxySQL, so that a failover ends it.
    await target.execute(Buffer.from("SET @porpoise_load=1"));
    for (const table of tables) {
      await target.execute(Buffer.from(buildRowSettingsStatement(table.rowSettings ?? DEFAULT_ROW_SETTINGS)));
      for await (const { bytes } of readInserts(source, table)) {
        await throttle(bytes.length);
        await target.execute(bytes);
        progress.addBytes(bytes.length);
      }
    }
  } catch (error) {
    signal.throwIfAborted();
    throw error;
  } finally {
    signal.removeEventListener("abort", disconnect);
    disconnect();
  }
}

async function* readInserts(source: Connection, table: CopiedTable): AsyncGenerator<RowBatch> {
  const name = quoteQualifiedName(table.database, table.name);
  const fields = selectInsertedFields(table.columns, false);
  const select = `SELECT ${fields.map(({ expression }) => expression).join(",")} FROM ${name}`;
  const formats = fields.map(({ format }) => format);
  const builder = new RowBatchBuilder(
    buildInsertSyntax(buildInsertHead(name, table)),
    formats,
    STATEMENT_BYTES,
  );
  try {
    yield* streamRowBatches(source, select, builder);
  } catch (cause) {
    throw new Error(
      `failed to read the restored table ${quoteIdentifier(table.name)}: ${getErrorMessage(cause)}`,
      { cause },
    );
  }
}
