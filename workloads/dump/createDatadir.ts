/**
 * Builds a data directory by running SQL on a private mysqld. A new cluster's first member starts from it as
 * it would from a restored backup. If any statement fails, no data is left.
 */
import { randomUUID } from "node:crypto";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  DISABLED_STORAGE_ENGINES,
  REGISTER_HASHING_COMPONENT,
  CREATE_INTERNAL_TABLES,
} from "../../api/mysql/initialData";
import { parseGtidSet, formatGtidSet, type GtidText } from "../../api/mysql/gtid";
import type { RestoredAccounts } from "../../api/wire/backups";
import { POD_ENV } from "../../api/wire/paths";
import { fsyncPath } from "../../utils/fsyncPath";
import { buildTimeZoneStatements } from "../../api/mysql/timeZones";
import { listDataDirectory, isIncludedInBackup } from "../repository/backups/tar";
import {
  JobMysqld,
  NON_DURABLE_MYSQLD_OPTIONS,
  type JobMysqldOptions,
  type JobMysqldConfig,
} from "../job/mysqld";
import { commitRestoredDatadir, getPartialDatadir } from "../dataDirectory/restoreMarker";
import { removeDatadirEntries } from "../dataDirectory/inspectData";
import type { RestoreDestination } from "../dataDirectory/target";
import { MAX_LOAD_SESSIONS } from "./sessionPool";

/**
 * A temporary account with all privileges, which is dropped before the data is used. The name is reserved.
 */
export const SQL_LOADER_ACCOUNT = "porpoise_load";

const MIB = 2 ** 20;
/** The buffer pool gets half of the Job's memory, as in an instance, but no less than this. */
const MIN_BUFFER_POOL_BYTES = 64 * MIB;

export interface EmptyServerOptions {
  readonly mysqld: JobMysqldConfig;
  /** The options that the new cluster's mysqld will use. */
  readonly options: JobMysqldOptions;
  /** Statements to run during initialisation, one per element. */
  readonly initStatements?: readonly string[];
}

export interface CreateDatadirOptions extends EmptyServerOptions {
  /** Recorded in the restore marker. */
  readonly path: string;
  readonly clusterId: string;
  /** Called after `fill`. The result is recorded in the restore marker. */
  readonly listAccounts?: () => RestoredAccounts;
}

/** Calls `fill` with a server that accepts the loader account. @returns the GTID set of the new data */
export async function createDatadirFromSql(
  target: RestoreDestination,
  { path, clusterId, listAccounts, ...serverOptions }: CreateDatadirOptions,
  fill: (server: JobMysqld) => Promise<void>,
): Promise<GtidText> {
  const partial = getPartialDatadir(target);
  try {
    await rm(partial, { recursive: true, force: true });
    const gtids = await withEmptyServer(partial, serverOptions, async (server) => {
      // Data that is discarded after any failure needs no crash recovery. The setting is stored with the data.
      await server.query("ALTER INSTANCE DISABLE INNODB REDO_LOG");
      // This tablespace receives accounts and histograms. The agent encrypts its own tables at the first start.
      if (serverOptions.mysqld.encryption) await server.query("ALTER TABLESPACE mysql ENCRYPTION='Y'");
      await fill(server);
      await server.query("ALTER INSTANCE ENABLE INNODB REDO_LOG");
      const executed = await finish(server);
      await server.stop();
      return executed;
    });
    await removeDatadirEntries(partial, (name) => !isIncludedInBackup(name));
    for (const { name } of await listDataDirectory(partial)) await fsyncPath(join(partial, name));
    await fsyncPath(partial);
    await commitRestoredDatadir(target, {
      path,
      clusterId,
      gtids,
      ...listAccounts?.(),
      warnings: serverOptions.mysqld.progress?.warnings,
    });
    return gtids;
  } finally {
    await rm(partial, { recursive: true, force: true });
  }
}

/** Initialises `datadir` and runs a server on it for the duration of `work`. */
export async function withEmptyServer<T>(
  datadir: string,
  serverOptions: EmptyServerOptions,
  work: (server: JobMysqld) => Promise<T>,
): Promise<T> {
  await initialiseEmptyDatadir(datadir, serverOptions);
  return withInitialisedServer(datadir, serverOptions, work);
}

/** Runs a server on the result of `initialiseEmptyDatadir` for the duration of `work`. */
export async function withInitialisedServer<T>(
  datadir: string,
  { mysqld, options }: EmptyServerOptions,
  work: (server: JobMysqld) => Promise<T>,
): Promise<T> {
  const asLoader = { ...mysqld, account: { user: SQL_LOADER_ACCOUNT, password: "" } };
  const server = await JobMysqld.start(asLoader, datadir, {
    ...options,
    ...BULK_LOAD_OPTIONS,
    ...buildMemoryOptions(),
  });
  try {
    return await work(server);
  } finally {
    await server.kill();
  }
}

/** Initialisation needs only these options, and some others would make it fail. */
const INITIALISATION_OPTIONS = /^(innodb_\w+|lower_case_table_names)$/;

const BULK_LOAD_OPTIONS: JobMysqldOptions = {
  ...NON_DURABLE_MYSQLD_OPTIONS,
  disabled_storage_engines: DISABLED_STORAGE_ENGINES,
  max_allowed_packet: "1G",
  innodb_flush_log_at_trx_commit: "0",
  activate_all_roles_on_login: "ON",
};

/** A load may use two connections for each session, and needs the memory of the Performance Schema. */
export const PARALLEL_LOAD_OPTIONS: JobMysqldOptions = {
  max_connections: String(10 + 2 * MAX_LOAD_SESSIONS),
  performance_schema: "OFF",
};

function buildMemoryOptions(): JobMysqldOptions {
  const memory = Number(process.env[POD_ENV.memory]) || 0;
  const pool = Math.max(MIN_BUFFER_POOL_BYTES, Math.floor(memory / 2 / MIB) * MIB);
  return {
    innodb_buffer_pool_size: String(pool),
    innodb_redo_log_capacity: String(4 * MIN_BUFFER_POOL_BYTES),
  };
}

/**
 * Creates the initial contents of every cluster, except for the agents' accounts, which the agents create.
 */
export async function initialiseEmptyDatadir(
  datadir: string,
  { mysqld, options, initStatements = [] }: EmptyServerOptions,
): Promise<void> {
  const statements = [
    ...CREATE_INTERNAL_TABLES,
    REGISTER_HASHING_COMPONENT,
    ...buildTimeZoneStatements(),
    `CREATE USER ${SQL_LOADER_ACCOUNT}@localhost`,
    `GRANT ALL ON *.* TO ${SQL_LOADER_ACCOUNT}@localhost WITH GRANT OPTION`,
    ...initStatements,
    "DROP USER root@localhost",
  ];
  const folder = await mkdtemp(join(tmpdir(), "first-"));
  const file = join(folder, "boot.sql");
  try {
    await writeFile(file, `${statements.join(";\n")};\n`);
    const layoutOptions = Object.entries(options).filter(([name]) => INITIALISATION_OPTIONS.test(name));
    await JobMysqld.initialise(mysqld, datadir, { ...Object.fromEntries(layoutOptions), init_file: file });
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

/**
 * Adds one GTID that represents the whole load, so that members without it know that they must clone. Its
 * UUID is random, so no other cluster has it.
 */
async function finish(server: JobMysqld): Promise<GtidText> {
  const gtids = formatGtidSet(parseGtidSet(`${randomUUID()}:1`));
  await server.query(`SET GLOBAL gtid_purged='+${gtids}'`);
  // The result also includes the GTIDs of the server that the data was copied from.
  const [{ gtids: all = gtids } = {}] = await server.query("SELECT @@GLOBAL.gtid_executed gtids");
  await server.query(`DROP USER ${SQL_LOADER_ACCOUNT}@localhost`);
  return formatGtidSet(parseGtidSet(String(all)));
}
