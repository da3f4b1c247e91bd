/**
 * Takes a logical backup: one SQL file per database, which MySQL of the same or a newer series can load. The
 * dump is taken from a clone of one instance (docs/adr/0015-dumps-from-a-copy.md), so it is consistent and
 * puts no more load on the instance than a physical backup.
 */
import { PassThrough } from "node:stream";
import { rm } from "node:fs/promises";
import type { BackupPart, DumpJobConfig, DumpFile, DumpManifest } from "../../api/wire/backups";
import { formatDumpPartName, parseDumpManifest } from "../repository/catalog/dump";
import {
  storeBackupManifest,
  cloneBackupSource,
  runBackupOnce,
  type ClonedBackupSource,
  type BackupAttempt,
  identifyBackup,
} from "../backup/physical";
import { uploadBackupStream } from "../repository/transfer/upload";
import { readManifestText } from "../repository/backups/storedBackups";
import { NON_DURABLE_MYSQLD_OPTIONS, type JobMysqld, type SqlResultRow } from "../job/mysqld";
import { createByteRateLimiter, type ByteRateLimiter } from "../job/rateLimiter";
import type { BackupObjectStore } from "../store/store";
import { dumpAccounts } from "./accounts";
import { readAgentRows } from "./agentRows";
import { readSourceChecksums } from "./checksums";
import { selectDatabases, DATABASE_SIZES_QUERY, filterUserDatabases, ignoresNameCase } from "./databases";
import { reviewRestoredEvents } from "../dataDirectory/restoredEvents";
import { restoreEventStatuses } from "./events";
import { compressSchemaScript, dumpAndVerifySchema, type CompressedSchemaScript } from "./verifySchema";
import {
  LARGE_TABLE_BYTES,
  ParallelSectionWriter,
  chooseDumpSessionCount,
  type SeparateRows,
} from "./parallelDump";
import { streamDatabaseDump, type DumpSourceServer } from "./read";
import { startDumpSourceServer } from "./sourceServer";
import type { BackupJobDependencies } from "../job/dependencies";

/** Takes the backup unless an earlier attempt completed it. A failure leaves nothing behind. */
export const takeLogicalBackup = (
  config: DumpJobConfig,
  dependencies: BackupJobDependencies,
): Promise<DumpManifest> =>
  runBackupOnce(config, dependencies, { read: readDumpManifest, create: copyAndDump });

/**
 * @returns undefined if there is no backup at the path
 * @throws InvalidManifestError
 */
export async function readDumpManifest(
  store: BackupObjectStore,
  path: string,
): Promise<DumpManifest | undefined> {
  const text = await readManifestText(store, path);
  return text === undefined ? undefined : parseDumpManifest(path, text);
}

async function copyAndDump(work: BackupAttempt<DumpJobConfig>): Promise<DumpManifest> {
  const { config, dependencies, datadir } = work;
  const { mysqld, begunAt, dataAt, version, options, dataOptions } = await cloneBackupSource(work);
  const dump = async () => {
    const contents = await dumpCopy(work, { mysqld, options: dataOptions });
    dependencies.progress.startPhase("checking");
    await rm(datadir, { recursive: true, force: true });
    return contents;
  };
  const { gtids, files, administrators, owners, lostDefiners, dualPasswordAccounts, checksums, agentRows } =
    await dumpAndVerifySchema(dump, {
      mysqld,
      options: dataOptions,
      scratchFolder: config.scratch,
      clients: config.clients,
    });
  const parts = files.flatMap((file) => file.sections.flat());
  const manifest: DumpManifest = {
    format: 2,
    ...identifyBackup(config),
    gtids,
    version,
    source: config.source.instance,
    begunAt,
    dataAt,
    endedAt: new Date().toISOString(),
    dataBytes: files.reduce((sum, { bytes }) => sum + bytes, 0),
    storedBytes: parts.reduce((sum, { bytes }) => sum + bytes, 0),
    options,
    dataOptions,
    parts,
    administrators,
    owners,
    lostDefiners,
    dualPasswordAccounts,
    checksums,
    agentRows,
    files: files.map(({ identity, sections }) => ({
      ...identity,
      parts: sections.flat().map(({ name }) => name),
    })),
  };
  return storeBackupManifest(manifest, work);
}

async function dumpCopy(
  work: BackupAttempt<DumpJobConfig>,
  { mysqld, options }: Pick<ClonedBackupSource, "mysqld" | "options">,
): Promise<DumpContents & Pick<DumpManifest, "gtids">> {
  const serving = {
    ...options,
    ...NON_DURABLE_MYSQLD_OPTIONS,
    max_allowed_packet: "1G",
    max_connections: "20",
  };
  const { server, gtids } = await startDumpSourceServer(mysqld, work.datadir, serving);
  const { config, dependencies } = work;
  const ended = new AbortController();
  const signal = AbortSignal.any([dependencies.signal, ended.signal]);
  const writer = new ParallelSectionWriter(chooseDumpSessionCount(config.parallel));
  const throttle = createByteRateLimiter(config.bytesPerSecond, signal);
  try {
    return {
      gtids,
      ...(await storeFiles(server, { ...work, dependencies: { ...dependencies, signal }, writer, throttle })),
    };
  } finally {
    // After a failure, the other uploads must end before the backup's objects are deleted.
    ended.abort();
    await writer.settle();
    await server.kill();
  }
}

type DumpFileIdentity = Omit<DumpFile, "parts">;

interface DumpUpload extends BackupAttempt<DumpJobConfig> {
  readonly writer: ParallelSectionWriter;
  /** All sections share the rate limit. */
  readonly throttle: ByteRateLimiter;
}

/** Complete only once the writer has been drained. */
interface StoredDumpFile {
  readonly identity: DumpFileIdentity;
  /** The parts of each section. */
  readonly sections: (readonly BackupPart[])[];
  /** The uncompressed size. */
  bytes: number;
}

const LARGE_TABLES_QUERY = `SELECT table_schema db, table_name name FROM information_schema.tables WHERE data_length >= ${LARGE_TABLE_BYTES}`;

interface DumpContents extends Pick<
  DumpManifest,
  "administrators" | "owners" | "lostDefiners" | "dualPasswordAccounts" | "checksums" | "agentRows"
> {
  readonly files: readonly StoredDumpFile[];
  /** The same files without rows, for verification. */
  readonly schemaScripts: readonly CompressedSchemaScript[];
}

/** Returns the files in the order in which they must be loaded. */
async function storeFiles(server: JobMysqld, work: DumpUpload): Promise<DumpContents> {
  const { config, dependencies } = work;
  const ignoresCase = await ignoresNameCase((sql) => server.query(sql));
  const all = filterUserDatabases(await server.query(DATABASE_SIZES_QUERY));
  const selected = selectDatabases(all, config.databases, { ignoresCase });
  // A dump has no record of holds, so held events are dumped as enabled, and a restore holds them again.
  await server.inOneSession((query) => reviewRestoredEvents(query, {}));
  await server.inOneSession(restoreEventStatuses);
  const source: DumpSourceServer = { server, signal: dependencies.signal, clients: config.clients };
  const total = selected.reduce((sum, { bytes }) => sum + bytes, 0);
  dependencies.progress.startPhase("storing", total);
  const files: StoredDumpFile[] = [];
  const schemaScripts: CompressedSchemaScript[] = [];
  const store = async ({ identity, read }: PendingFile): Promise<void> => {
    const schema = new PassThrough();
    const script = compressSchemaScript(identity, schema);
    script.catch(() => undefined); // It is awaited after the file.
    const file = read((bytes) => void schema.write(bytes));
    files.push(await storeFile(identity, file, work).finally(() => schema.end()));
    schemaScripts.push(await script);
  };
  const names = selected.map(({ name }) => name);
  const largeTables = await server.query(LARGE_TABLES_QUERY);
  const count = chooseDumpSessionCount(config.parallel);
  const pendingChecksums = readSourceChecksums(server, names, { count, signal: dependencies.signal });
  pendingChecksums.catch(() => undefined); // It is awaited after the files.
  for (const pendingFile of planFiles(source, names, largeTables)) await store(pendingFile);
  await work.writer.drain();
  const checksums = await pendingChecksums;
  const agentRows = await readAgentRows((sql) => server.query(sql));
  // Accounts are dumped last, because the server accepts no new connections afterwards.
  const { accountsSql, grantsSql, ...named } = await server.inOneSession((query) =>
    dumpAccounts(query, { databases: names, mustLoadGrantTables: true }),
  );
  await store({ identity: { holds: "grants" }, read: streamText(grantsSql) });
  await store({ identity: { holds: "accounts" }, read: streamText(accountsSql) });
  return {
    files: [...files.slice(-1), ...files.slice(0, -1)],
    schemaScripts,
    checksums,
    agentRows,
    ...named,
  };
}

interface PendingFile {
  readonly identity: DumpFileIdentity;
  /** Reads the file, and passes everything except its rows to `onSchema` too. */
  readonly read: (onSchema: (bytes: Buffer) => void) => AsyncIterable<Buffer | SeparateRows>;
}

function planFiles(
  source: DumpSourceServer,
  names: readonly string[],
  largeTables: readonly SqlResultRow[],
): PendingFile[] {
  if (names.length === 0) return [];
  const databases = names.map((name): PendingFile => ({
    identity: { holds: "database", database: name },
    read: (onSchema) =>
      streamDatabaseDump({ ...source, onSchema }, [name], "rows", ({ name: table }, readRows) =>
        largeTables.some((one) => one["db"] === name && one["name"] === table) ? readRows : undefined,
      ),
  }));
  return [
    {
      identity: { holds: "structure" },
      read: (onSchema) => streamDatabaseDump({ ...source, onSchema }, names, "structure"),
    },
    ...databases,
  ];
}

const streamText = (text: string): PendingFile["read"] =>
  async function* (onSchema) {
    onSchema(Buffer.from(text));
    yield Buffer.from(text);
  };

async function storeFile(
  identity: DumpFileIdentity,
  file: AsyncIterable<Buffer | SeparateRows>,
  work: DumpUpload,
): Promise<StoredDumpFile> {
  const stored: StoredDumpFile = { identity, sections: [], bytes: 0 };
  async function* countBytes(data: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
    for await (const chunk of data) {
      stored.bytes += chunk.length;
      yield chunk;
    }
  }
  await work.writer.write(file, async (data, section) => {
    stored.sections[section] = await uploadBackupStream(countBytes(data), {
      ...work,
      formatName: (number) => formatDumpPartName(identity, number, section),
    });
  });
  return stored;
}
