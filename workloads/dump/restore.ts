/** Restores a logical backup into the data directory of a new cluster's first instance. */
import { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { quoteString } from "../../api/mysql/quote";
import type { DumpFile, DumpManifest, RestoredAccounts, RestoreJobConfig } from "../../api/wire/backups";
import type { GtidText } from "../../api/mysql/gtid";
import { CREATE_EVENT_TABLE } from "../../api/mysql/initialData";
import {
  describeDumpFile,
  isDumpManifest,
  parseDumpManifest,
  getDumpFileParts,
} from "../repository/catalog/dump";
import { authenticateManifest, readBackupKeys } from "../repository/catalog/backupKeys";
import { joinObjectKey } from "../repository/catalog/layout";
import { readManifestText, assertBackupPartsStored } from "../repository/backups/storedBackups";
import { buildJobMysqldConfig, type JobMysqld, type JobMysqldOptions } from "../job/mysqld";
import { readRestoreMarker } from "../dataDirectory/restoreMarker";
import { createByteRateLimiter, throttleStream } from "../job/rateLimiter";
import { readBackupParts } from "../repository/backups/parts";
import { assertVolumeEmpty, resolveRestoreDestination } from "../dataDirectory/target";
import { decideAccountLocks } from "../../api/plan/copiedAccounts";
import { listRestoredUserAccounts } from "../dataDirectory/restoredAccounts";
import { chooseApplication, listDatabaseGrants } from "../dataDirectory/restoredApplication";
import { createZstdDecompressor } from "../../utils/zstd";
import type { TableName } from "../../api/mysql/tableName";
import { deriveRowSettings, UTC } from "../../lib/sqlDump/rowSettings";
import { buildAgentRowStatements } from "./agentRows";
import { connectToJobMysqld, findChecksumDifferences } from "./checksums";
import { describeDifferences, NO_CHECKSUMS_WARNING, type TableDifference } from "./differences";
import { loadTables } from "./loadTables";
import { chooseLoadSessionCount } from "./sessionPool";
import { withTemporaryDefinerPrivileges } from "./definers";
import { StatementRejectedError } from "../../lib/sqlDump/client";
import { loadDumpInParallel, type LocalMysqlClientConfig } from "./parallelLoad";
import { PARALLEL_LOAD_OPTIONS, SQL_LOADER_ACCOUNT, createDatadirFromSql } from "./createDatadir";
import type { BackupJobDependencies } from "../job/dependencies";
import { getBackupDataOptions } from "../repository/catalog/options";
import {
  DATA_FORMAT_DEFAULTS,
  FULL_TEXT_OPTION_DEFAULTS,
  type DataOptions,
} from "../../api/mysql/dataOptions";
import { findOptionDifferences, reviewRestoredData } from "../dataDirectory/reviewData";
import { reportFindings } from "../job/differences";

export interface StoredLogicalBackup {
  readonly path: string;
  readonly manifest: DumpManifest;
}

export interface LogicalRestoreResult extends RestoredAccounts {
  readonly gtids: GtidText;
  /** The options with which the data was loaded. */
  readonly dataOptions: DataOptions;
}

/** Returns undefined if the path does not hold a logical backup. @throws InvalidManifestError */
export async function findLogicalBackup(
  { path = "" }: Pick<RestoreJobConfig, "path">,
  { store }: BackupJobDependencies,
): Promise<StoredLogicalBackup | undefined> {
  if (path === "") return undefined;
  const text = await readManifestText(store, path);
  return text !== undefined && isDumpManifest(text)
    ? { path, manifest: parseDumpManifest(path, text) }
    : undefined;
}

/**
 * Fills the volume unless an earlier attempt has done so. After a failure the volume is empty.
 * @param isChecked selects the tables whose differences are reported
 */
export async function restoreLogicalBackup(
  { path, manifest }: StoredLogicalBackup,
  config: RestoreJobConfig,
  dependencies: BackupJobDependencies,
  isChecked: (table: TableName) => boolean = () => true,
): Promise<LogicalRestoreResult> {
  assertRestoreSupported(path, config);
  const key = authenticateManifest(path, manifest, await readBackupKeys(config));
  const target = resolveRestoreDestination(config);
  const dataOptions = selectLoadOptions(manifest, config.options);
  const done = await readRestoreMarker(target, dependencies.progress);
  if (done?.path === path)
    return {
      gtids: done.gtids,
      accounts: done.accounts,
      locks: done.locks,
      application: done.application,
      dataOptions,
    };
  const replicaStatements = config.follows === true ? buildReplicaStatements(path, manifest) : [];
  await assertVolumeEmpty(config.data);
  await assertBackupPartsStored(dependencies.store, path, manifest);
  const sourceOptions = getBackupDataOptions(manifest, config.options);
  reportFindings(findOptionDifferences(sourceOptions, config), config, dependencies.progress);
  const mysqld = buildJobMysqldConfig(config, dependencies.signal, dependencies.progress);
  const options = {
    ...dataOptions,
    ...LENIENT_SCHEMA_OPTIONS,
    ...PARALLEL_LOAD_OPTIONS,
  };
  const { clusterId } = manifest;
  dependencies.progress.startPhase("loading", manifest.storedBytes);
  let accounts: RestoredAccounts = {};
  const datadirOptions = { mysqld, options, path, clusterId, listAccounts: () => accounts };
  const gtids = await createDatadirFromSql(target, datadirOptions, async (server) => {
    await loadAndCompare(
      server,
      { backup: { path, manifest }, config, dependencies, key, dataOptions },
      isChecked,
    );
    // These rows tell the agent which accounts to lock or give new passwords
    // (agent/mysqld/credentials/restoredAccounts.ts).
    const { administrators, owners = [] } = manifest;
    for (const name of [...administrators.map((one) => `root:${one}`), ...owners.map((one) => `app:${one}`)])
      await server.query(
        `REPLACE INTO porpoise.account (name, salt, digest) VALUES (${quoteString(name)}, '', '')`,
      );
    await reviewRestoredData(server, { ...config, isFromDump: true }, sourceOptions, dependencies.progress);
    const { dualPasswordAccounts = [] } = manifest;
    if (dualPasswordAccounts.length > 0 && config.isScratch !== true)
      dependencies.progress.warn?.(
        `A dump has no secondary passwords, so clients of these accounts need the primary one: ${dualPasswordAccounts.join(", ")}.`,
      );
    accounts = {
      ...decideAccountLocks(config, { accounts: await listRestoredUserAccounts(server) }),
      application: chooseApplication(await listDatabaseGrants(server), config.sourceApplication),
    };
    for (const one of replicaStatements) await server.query(one);
  });
  return { gtids, ...accounts, dataOptions };
}

/**
 * Generated values and grants keep their meaning only under the source's options. The file format, the
 * full-text indexes and generated primary keys must suit the cluster that will use them.
 */
function selectLoadOptions(manifest: DumpManifest, target: DataOptions | undefined): DataOptions {
  const source = getBackupDataOptions(manifest, target);
  if (target === undefined) return source;
  const isFromTarget = (name: string): boolean =>
    name in DATA_FORMAT_DEFAULTS ||
    name in FULL_TEXT_OPTION_DEFAULTS ||
    name === "sql_generate_invisible_primary_key";
  return Object.fromEntries([
    ...Object.entries(source).filter(([name]) => !isFromTarget(name)),
    ...Object.entries(target).filter(([name]) => isFromTarget(name)),
  ]);
}

/**
 * The source cluster's agents keep updating `porpoise.event`, which a dump does not contain, so a replica
 * needs it recreated.
 */
const buildReplicaStatements = (path: string, { gtids, agentRows }: DumpManifest): readonly string[] => [
  ...buildAgentRowStatements(path, agentRows),
  CREATE_EVENT_TABLE,
  "INSERT INTO porpoise.event SELECT event_schema, event_name, status = 'ENABLED', UNIX_TIMESTAMP(last_altered) FROM information_schema.events",
  `SET GLOBAL gtid_purged=${quoteString(`+${gtids}`)}`,
];

/** Accepts any table that the source server had, even if it predates a stricter rule of the cluster. */
export const LENIENT_SCHEMA_OPTIONS: JobMysqldOptions = {
  innodb_strict_mode: "OFF",
  // A dump states every default, and MySQL would otherwise add its own.
  explicit_defaults_for_timestamp: "ON",
  // The `loose` prefix is needed because a series without this rule would exit on the unknown option.
  loose_restrict_fk_on_non_standard_key: "OFF",
  sql_require_primary_key: "OFF",
};

/** @param loadAll loads all files of the given kinds */
export async function loadDumpFilesInOrder(
  server: JobMysqld,
  lostDefiners: readonly string[],
  loadAll: (...holds: readonly DumpFile["holds"][]) => Promise<void>,
): Promise<void> {
  await loadAll("accounts");
  await withTemporaryDefinerPrivileges(server, lostDefiners, () => loadAll("structure", "database"));
  await loadAll("accounts", "grants");
}

/**
 * A logical backup may contain only some databases and has no transaction history. @throws Error if the
 * restore needs either
 */
function assertRestoreSupported(path: string, { to, beside, joins }: RestoreJobConfig): void {
  if (to !== undefined)
    throw new Error(
      `${path} is a logical backup, which does not support point-in-time recovery. Remove "to"`,
    );
  if (beside === true || joins === true)
    throw new Error(
      `${path} is a logical backup, but only a physical backup can replace an instance's data. Restore it into a new cluster, or load it manually`,
    );
}

interface LoadContext {
  readonly backup: StoredLogicalBackup;
  readonly config: Pick<RestoreJobConfig, "bytesPerSecond" | "clients" | "options" | "acceptDifferences">;
  readonly dataOptions: DataOptions;
  readonly dependencies: BackupJobDependencies;
  readonly key: Buffer | undefined;
}

async function loadAndCompare(
  server: JobMysqld,
  context: LoadContext,
  isChecked: (table: TableName) => boolean,
): Promise<void> {
  const { files, lostDefiners, checksums } = context.backup.manifest;
  const { signal, progress } = context.dependencies;
  const client = { socket: server.socket, user: SQL_LOADER_ACCOUNT, signal, clients: context.config.clients };
  // A full-text index reads the stopword table when it is created, so that database is also loaded in advance.
  const [stopwordDatabase] = (context.dataOptions["innodb_ft_server_stopword_table"] ?? "").split("/");
  const stopwordFile = files.find(({ database }) => database === stopwordDatabase);
  const differences: TableDifference[][] = [];
  await loadDumpFilesInOrder(server, lostDefiners, async (...holds) => {
    for (const file of files.filter((one) => holds.includes(one.holds))) {
      const found = await loadDumpFile(client, file, context);
      if (file.holds === "database") differences.push(found.filter(({ table }) => isChecked(table)));
      if (file.holds === "structure" && stopwordFile) await loadDumpFile(client, stopwordFile, context);
    }
  });
  const sessions = {
    connect: () => connectToJobMysqld(server),
    count: chooseLoadSessionCount(),
    signal,
    progress,
  };
  if (checksums) differences.push(await findChecksumDifferences(checksums.filter(isChecked), sessions));
  else progress.warn?.(NO_CHECKSUMS_WARNING);
  reportFindings(describeDifferences(differences.flat()), context.config, progress);
}

/** @throws Error naming the file and the line */
async function loadDumpFile(
  server: LocalMysqlClientConfig,
  file: DumpFile,
  context: LoadContext,
): Promise<TableDifference[]> {
  const { default_time_zone: timeZone = UTC, sql_mode: sqlMode = "" } =
    context.config.options ?? context.dataOptions;
  try {
    return await loadTables({
      read: () => downloadStatements(file, context),
      load: (statements) => loadDumpInParallel(server, statements),
      serverSettings: deriveRowSettings(timeZone, sqlMode),
      lacksSettings: context.backup.manifest.checksums === undefined,
    });
  } catch (error) {
    if (!(error instanceof StatementRejectedError)) throw error;
    const at = error.line === undefined ? "" : `, line ${error.line}`;
    throw new Error(`failed to load ${describeDumpFile(file)}${at}: ${error.message}`, { cause: error });
  }
}

async function* downloadStatements(
  file: DumpFile,
  { backup: { path, manifest }, config, dependencies, key }: LoadContext,
): AsyncGenerator<Buffer> {
  const { store, progress, signal } = dependencies;
  const throttle = createByteRateLimiter(config.bytesPerSecond, signal);
  const get = (name: string): Promise<Readable> => store.get(joinObjectKey(path, name));
  const parts = readBackupParts(getDumpFileParts(manifest, file), { get, key });
  const stored = throttleStream(parts, throttle, progress);
  const unpacked = createZstdDecompressor();
  const feeding = pipeline(Readable.from(stored, { objectMode: false }), unpacked, { signal });
  feeding.catch(() => undefined);
  yield* unpacked as AsyncIterable<Buffer>;
  await feeding;
}
