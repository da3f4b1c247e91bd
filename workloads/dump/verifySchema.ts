/**
 * Verifies a dump by loading everything except its rows, because MySQL does not always accept the definitions
 * that it prints. Rows are plain literals, which it does accept (lib/sqlDump/literals.ts).
 */
import { join } from "node:path";
import { rm } from "node:fs/promises";
import { Readable } from "node:stream";
import type { DumpFile, DumpManifest } from "../../api/wire/backups";
import { describeDumpFile } from "../repository/catalog/dump";
import type { JobMysqldOptions, JobMysqldConfig } from "../job/mysqld";
import { compressZstdStream, createZstdDecompressor } from "../../utils/zstd";
import type { MysqlClientConfig } from "./client";
import { splitByteLines } from "../../lib/sqlDump/lines";
import { StatementRejectedError } from "../../lib/sqlDump/client";
import { loadSqlStream } from "./load";
import { SQL_LOADER_ACCOUNT, withEmptyServer } from "./createDatadir";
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

interface VerificationOptions
  extends Pick<DumpManifest, "lostDefiners">, Pick<MysqlClientConfig, "clients" | "signal"> {
  readonly mysqld: JobMysqldConfig;
  readonly options: JobMysqldOptions;
  /** A folder with a few hundred MiB of space for the temporary server. */
  readonly scratchFolder: string;
}

/** @throws Error naming the object that MySQL rejects */
export async function verifyDumpSchema(
  scripts: readonly CompressedSchemaScript[],
  verification: VerificationOptions,
): Promise<void> {
  const { mysqld, options, scratchFolder, lostDefiners, clients, signal } = verification;
  const datadir = join(scratchFolder, "proof");
  try {
    await rm(datadir, { recursive: true, force: true });
    await withEmptyServer(
      datadir,
      { mysqld, options: { ...options, ...LENIENT_SCHEMA_OPTIONS } },
      (server) => {
        const clientConfig: MysqlClientConfig = {
          socket: server.socket,
          user: SQL_LOADER_ACCOUNT,
          signal,
          clients,
        };
        return loadDumpFilesInOrder(server, lostDefiners, async (...holds) => {
          for (const script of scripts)
            if (holds.includes(script.identity.holds)) await loadOne(clientConfig, script);
        });
      },
    );
  } finally {
    await rm(datadir, { recursive: true, force: true });
  }
}

const decompressScript = ({ compressedChunks }: CompressedSchemaScript): AsyncIterable<Buffer> =>
  Readable.from(compressedChunks).pipe(createZstdDecompressor()) as AsyncIterable<Buffer>;

async function loadOne(server: MysqlClientConfig, script: CompressedSchemaScript): Promise<void> {
  try {
    await loadSqlStream(server, decompressScript(script));
  } catch (error) {
    if (!(error instanceof StatementRejectedError)) throw error;
    const object =
      (await findDumpObjectAtLine(decompressScript(script), error.line ?? 0)) ??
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
