/**
 * Verifies a dump by loading everything except its rows, because MySQL does not always accept the definitions
 * that it prints. Rows are plain literals, which it does accept (lib/sqlDump/literals.ts).
 */
import { join } from "node:path";
import { rm, statfs } from "node:fs/promises";
import { Readable } from "node:stream";
import type { DumpFile, DumpManifest } from "../../api/wire/backups";
import { POD_ENV } from "../../api/wire/paths";
import { describeDumpFile } from "../repository/catalog/dump";
import type { JobMysqldOptions, JobMysqldConfig } from "../job/mysqld";
import { measureDirectoryBytes } from "../../utils/diskUsage";
import { compressZstdStream, createZstdDecompressor } from "../../utils/zstd";
import type { MysqlClientConfig } from "./client";
import { splitByteLines } from "../../lib/sqlDump/lines";
import { StatementRejectedError } from "../../lib/sqlDump/client";
import { loadSqlStream } from "./load";
import { initialiseEmptyDatadir, SQL_LOADER_ACCOUNT, withInitialisedServer } from "./createDatadir";
import { LENIENT_SCHEMA_OPTIONS, loadDumpFilesInOrder } from "./restore";

/** Kept compressed, because the definitions of thousands of tables may not fit into the Job's memory. */
export interface CompressedSchemaScript {
  readonly identity: Omit<DumpFile, "parts">;
  readonly compressedChunks: readonly Buffer[];
}

export async function compressSchemaScript(
  identity: CompressedSchemaScript["identity"],
  source: AsyncIterable<Buffer>,
): Promise<CompressedSchemaScript> {
  const compressedChunks: Buffer[] = [];
  for await (const chunk of compressZstdStream(source)) compressedChunks.push(chunk);
  return { identity, compressedChunks };
}

interface VerificationOptions extends Pick<MysqlClientConfig, "clients"> {
  readonly mysqld: JobMysqldConfig;
  readonly options: JobMysqldOptions;
  /** A folder with a few hundred MiB of space for the temporary server. */
  readonly scratchFolder: string;
}

interface DumpSchema extends Pick<DumpManifest, "lostDefiners"> {
  readonly schemaScripts: readonly CompressedSchemaScript[];
}

/** With less memory, the Job runs only one mysqld at a time. */
const MEMORY_BYTES_FOR_TWO_SERVERS = 2 * 2 ** 30;

/** An empty server is no larger than the copy, which may itself grow while it is dumped. */
async function hasRoomForTwoServers(scratchFolder: string): Promise<boolean> {
  if (!(Number(process.env[POD_ENV.memory]) >= MEMORY_BYTES_FOR_TWO_SERVERS)) return false;
  const { bavail, bsize } = await statfs(scratchFolder);
  return bavail * bsize >= 2 * (await measureDirectoryBytes(scratchFolder));
}

/**
 * Initialises the empty server while `dump` runs, because that takes as long as a small dump.
 * @throws Error naming the object that MySQL rejects
 */
export async function dumpAndVerifySchema<Dump extends DumpSchema>(
  dump: () => Promise<Dump>,
  { mysqld, options, scratchFolder, clients }: VerificationOptions,
): Promise<Dump> {
  const datadir = join(scratchFolder, "proof");
  const ended = new AbortController();
  const signal = AbortSignal.any([mysqld.signal, ended.signal]);
  const empty = { mysqld: { ...mysqld, signal }, options: { ...options, ...LENIENT_SCHEMA_OPTIONS } };
  await rm(datadir, { recursive: true, force: true });
  const early = (await hasRoomForTwoServers(scratchFolder))
    ? initialiseEmptyDatadir(datadir, empty)
    : undefined;
  const settled = early?.catch(() => undefined);
  try {
    const dumped = await dump();
    await (early ?? initialiseEmptyDatadir(datadir, empty));
    await withInitialisedServer(datadir, empty, (server) => {
      const clientConfig = { socket: server.socket, user: SQL_LOADER_ACCOUNT, signal, clients };
      return loadDumpFilesInOrder(server, dumped.lostDefiners, async (...holds) => {
        for (const script of dumped.schemaScripts)
          if (holds.includes(script.identity.holds)) await loadOne(clientConfig, script);
      });
    });
    return dumped;
  } finally {
    ended.abort();
    await settled;
    await rm(datadir, { recursive: true, force: true });
  }
}

const decompressSchemaScript = ({ compressedChunks }: CompressedSchemaScript): AsyncIterable<Buffer> =>
  Readable.from(compressedChunks).pipe(createZstdDecompressor()) as AsyncIterable<Buffer>;

async function loadOne(server: MysqlClientConfig, script: CompressedSchemaScript): Promise<void> {
  try {
    await loadSqlStream(server, decompressSchemaScript(script));
  } catch (error) {
    if (!(error instanceof StatementRejectedError)) throw error;
    const object =
      (await findDumpObjectAtLine(decompressSchemaScript(script), error.line ?? 0)) ??
      describeDumpFile(script.identity);
    throw new Error(
      `the dump cannot be reloaded, because MySQL rejects its own definition of ${object}: ${error.message}. Change the definition and take another backup`,
      { cause: error },
    );
  }
}

/** Matches mysqldump's section headings, such as "Table structure for table `orders`". */
const PART = /^-- .* for (table|view|database) [`'](.+)[`']$/;
const ACCOUNT = /^(?:CREATE USER IF NOT EXISTS|GRANT .* TO) `(.*?)`@`(.*?)`/;
const USE = /^USE `(.+)`;$/;

/** Returns the object that a line belongs to, if it is known. Exported for tests. */
export async function findDumpObjectAtLine(
  source: AsyncIterable<Buffer>,
  line: number,
): Promise<string | undefined> {
  let [database, part, number]: [string, string | undefined, number] = ["", undefined, 0];
  for await (const bytes of splitByteLines(source)) {
    if (++number > line) break;
    const text = bytes.toString().trimEnd();
    database = USE.exec(text)?.[1] ?? database;
    part = parseObjectName(text, database) ?? part;
  }
  return part;
}

function parseObjectName(text: string, database: string): string | undefined {
  const [, user, host] = ACCOUNT.exec(text) ?? [];
  if (user !== undefined) return `account ${user}@${host}`;
  const [, kind, name] = PART.exec(text) ?? [];
  if (kind === undefined) return undefined;
  return kind === "database" ? `the stored programs of ${name}` : `${kind} ${database}.${name}`;
}
