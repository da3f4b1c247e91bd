/**
 * Dumps one database of a running cluster in the same way as a logical backup: mysqldump writes a skeleton, and
 * the table definitions and rows are read exactly and inserted into it.
 */
import { createWriteStream, existsSync } from "node:fs";
import { rename, rm } from "node:fs/promises";
import { PassThrough, Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { pipeline } from "node:stream/promises";
import { createGzip } from "node:zlib";
import { getErrorMessage } from "../../../utils/errorMessage";
import { filterDump } from "../../../lib/sqlDump/importFilter";
import { dumpTableRows, ROW_CLIENT_FLAGS, ROW_SESSION_SQL, type RowClient } from "../../../lib/sqlDump/rows";
import { fillDumpSkeleton } from "../../../lib/sqlDump/skeleton";
import { formatSqlPiece } from "../../../lib/sqlDump/statements";
import { readTableDefinition } from "../../../lib/sqlDump/table";
import { CliError, createUsageError, toCliError } from "../framework/errors";
import { type TransferRequest, QUERY_CLIENT_FLAGS, QueryClient, type PodClient } from "./podClient";
import { formatBytes } from "./progress";

export interface ExportResult {
  readonly database: string;
  readonly tables: number;
  /** The size before compression. */
  readonly bytes: number;
}

const SKELETON_FLAGS = [
  ...["--single-transaction", "--set-gtid-purged=OFF", "--no-tablespaces", "--loose-skip-masking-policies"],
  ...["--routines", "--events", "--triggers", "--where=FALSE"],
];
/** Overrides the limits that a cluster may set for its application. */
const SESSION_SQL =
  "SET SESSION net_write_timeout=600, max_execution_time=0, sql_select_limit=18446744073709551615, transaction_isolation='REPEATABLE-READ'";
/** If the user's machine disappears, its snapshot blocks changes to the tables until this much time has passed. */
const SNAPSHOT_IDLE_SECONDS = 1_800;
const HEADER = "-- MySQL dump written by kubectl porpoise export\n\n";
const TRAILER = "\n-- Dump completed\n";

/** @throws CliError if the dump cannot be written to that path */
export function assertExportPath(file: string): void {
  if (existsSync(file)) throw createUsageError(`${file} already exists; choose another name, or remove it`);
  if (file === "-" || /\.(zst|xz|bz2|zip|7z|tar|tgz|tar\.gz)$/i.test(file))
    throw createUsageError(`cannot write ${file}; choose a name that ends in .sql, or in .sql.gz for gzip`);
}

/** The file gets its name only when it is complete. @throws CliError */
export async function exportDump(request: TransferRequest): Promise<ExportResult> {
  const { file, signal } = request;
  const partial = `${file}.${process.pid}.partial`;
  const result = { database: "", tables: 0, bytes: 0 };
  const output = createWriteStream(partial, { flags: "wx", mode: 0o600, flush: true });
  const closed = new Promise<void>((resolve) => output.once("close", resolve));
  try {
    await pipeline(
      streamDump(request, result),
      /\.gz$/i.test(file) ? createGzip() : new PassThrough(),
      output,
      { signal },
    );
    await closed;
    assertExportPath(file);
    await rename(partial, file);
    return result;
  } catch (error) {
    // Windows cannot remove an open file.
    await closed;
    await rm(partial, { force: true });
    const { message, exitCode } = toCliError(error);
    throw new CliError(`${message.replace(/\.?$/, ".")} ${file} was not written.`, exitCode);
  }
}

async function* streamDump(
  { database: requested, startClient, progress }: TransferRequest,
  result: { -readonly [Key in keyof ExportResult]: ExportResult[Key] },
): AsyncGenerator<Buffer> {
  const definitions = new QueryClient(await startClient("mysql", [...QUERY_CLIENT_FLAGS, "--binary-mode"]));
  const [session] = await definitions.query(`${SESSION_SQL}, wait_timeout=31536000; SELECT DATABASE() own`);
  const database = requested ?? session?.["own"] ?? undefined;
  if (database === undefined)
    throw createUsageError("root has no default database; choose one with --database");
  result.database = database;
  progress.show(`Exporting ${database}`);
  // The snapshot comes first, so that MySQL reports a table that is created or rebuilt later.
  const rowClient = await startClient("mysql", ROW_CLIENT_FLAGS);
  const rows = await openSnapshot(rowClient);
  const skeleton = await readSkeleton(await startClient("mysqldump", [...SKELETON_FLAGS, "--", database]));
  let table = "";
  const dump = fillDumpSkeleton(Readable.from([skeleton]), {
    table(_, name) {
      [table, result.tables] = [`, table ${name}`, result.tables + 1];
      return readTableDefinition((sql) => definitions.query(sql), database, name);
    },
    rows: (_, name, dumped) => dumpTableRows(rows, database, name, dumped),
  });
  for await (const chunk of dump) {
    result.bytes += chunk.length;
    progress.show(`Exporting ${database}`, formatBytes(result.bytes) + table);
    yield chunk;
  }
  for (const client of [rowClient, definitions.client]) client.end();
}

async function openSnapshot(client: PodClient): Promise<RowClient> {
  const rows: RowClient = {
    send: (sql) => void client.send(sql),
    async read() {
      const { value, done } = await client.output.next();
      if (done === true) throw new Error("the mysql client in the pod exited unexpectedly");
      return value;
    },
  };
  rows.send(
    `${ROW_SESSION_SQL}${SESSION_SQL}, wait_timeout=${SNAPSHOT_IDLE_SECONDS}; START TRANSACTION WITH CONSISTENT SNAPSHOT, READ ONLY; SELECT '';\n`,
  );
  await rows.read();
  return rows;
}

/** Removes the definers and the database's name, so that any account can load the dump into any database. */
async function readSkeleton(client: PodClient): Promise<Buffer> {
  client.end();
  const dumped = await buffer(client.output).catch((error: unknown) => {
    const isDenied =
      /insufficient privileges|denied/.test(getErrorMessage(error)) && !(error instanceof CliError);
    throw isDenied ? new Error(`${getErrorMessage(error)}. Check the name, or use --account=root`) : error;
  });
  if (!/\n-- Dump completed.*\n$/.test(dumped.toString("latin1", Math.max(0, dumped.length - 100))))
    throw new Error("the output of mysqldump is incomplete");
  let sql = HEADER;
  for await (const pieces of filterDump(Readable.from([dumped]), { isMinimal: true }))
    for (const piece of pieces) {
      if (piece.kind === "statement" && !piece.isComplete)
        throw new Error("a definition is too long to export");
      if (piece.kind === "command" || (piece.kind === "statement" && piece.target?.kind !== "DATABASE"))
        sql += `${formatSqlPiece(piece)}\n`;
    }
  return Buffer.from(sql + TRAILER, "latin1");
}
