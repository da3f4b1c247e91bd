/**
 * Copies rows from the scratch server into empty tables on the primary. It uses the migration's encoding, which
 * costs both servers and the Job much less CPU time than a dump that passes through two mysql clients.
 */
import { quoteQualifiedName } from "../../api/mysql/quote";
import type { TableName } from "../../api/mysql/tableName";
import { getConnectionSocket } from "../../lib/mysqlProtocol/mysql2Client";
import { buildInsertHead, STATEMENT_BYTES } from "../../lib/sqlDump/rows";
import { buildRowSettingsStatement, DEFAULT_ROW_SETTINGS } from "../../lib/sqlDump/rowSettings";
import type { DumpedTable } from "../../lib/sqlDump/table";
import { connectToJobMysqld } from "../dump/checksums";
import { InsertSession } from "../dump/insertSession";
import { streamRowBatches } from "../dump/rowBatches";
import { buildInsertSyntax, RowBatchBuilder } from "../dump/rowEncoding";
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
    await source.query(buildRowCopySessionSql({ isMariadb: false }));
    target = await InsertSession.openWith(
      (options) => connectWithRetries(address, options),
      "the primary closed the connection",
    );
    for (const table of tables) {
      const name = quoteQualifiedName(table.database, table.name);
      const fields = selectInsertedFields(table.columns, false);
      const select = `SELECT ${fields.map(({ expression }) => expression).join(",")} FROM ${name}`;
      const formats = fields.map(({ format }) => format);
      const builder = new RowBatchBuilder(
        buildInsertSyntax(buildInsertHead(name, table)),
        formats,
        STATEMENT_BYTES,
      );
      await target.execute(Buffer.from(buildRowSettingsStatement(table.rowSettings ?? DEFAULT_ROW_SETTINGS)));
      for await (const { bytes } of streamRowBatches(source, select, builder)) {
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
