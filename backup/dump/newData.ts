/**
 * Builds a data directory by running SQL on a private mysqld. A new cluster's first member starts from it as
 * it would from a restored backup. If any statement fails, no data is left.
 */
import { randomUUID } from "node:crypto";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { escape } from "mysql2";
import { DISABLED_ENGINES, HASHING, OWN_TABLES, SQL_MODE } from "../../api/mysql/ownData";
import { parseGtidSet, formatGtidSet, type GtidText } from "../../api/mysql/gtid";
import { POD_ENV } from "../../api/wire/paths";
import { syncPath } from "../../api/wire/syncPath";
import { timeZoneStatements } from "../../api/mysql/timeZones";
import { entriesOf, isOfData } from "../copy/archive";
import { Mysqld, PASSING, type Options, type Program } from "../copy/mysqld";
import { conclude, partialOf } from "../copy/note";
import { removeFrom } from "../copy/opened";
import type { Target } from "../copy/target";

/**
 * A temporary account with all privileges, which is dropped before the data is used. The name is reserved.
 */
export const LOADER = "porpoise_load";

const MIB = 2 ** 20;
/** The buffer pool gets half of the Job's memory, as in an instance, but no less than this. */
const POOL_LEAST = 64 * MIB;

export interface Beginning {
  readonly program: Program;
  /** The options that the new cluster's mysqld will use. */
  readonly options: Options;
  /** Statements to run during initialisation, one per element. */
  readonly first?: readonly string[];
}

export interface Making extends Beginning {
  /** Recorded in the restore marker. */
  readonly path: string;
  readonly clusterId: string;
  /** Called after `fill`. The result is recorded in the restore marker. */
  readonly listAccounts?: () => readonly string[];
}

/** Calls `fill` with a server that accepts the loader account. @returns the GTID set of the new data */
export async function makeData(
  target: Target,
  { path, clusterId, listAccounts, ...beginning }: Making,
  fill: (server: Mysqld) => Promise<void>,
): Promise<GtidText> {
  const partial = partialOf(target);
  try {
    await rm(partial, { recursive: true, force: true });
    const gtids = await onEmptyServer(partial, beginning, async (server) => {
      await fill(server);
      const made = await finish(server);
      await server.stop();
      return made;
    });
    await removeFrom(partial, (name) => !isOfData(name));
    for (const { name } of await entriesOf(partial)) await syncPath(join(partial, name));
    await syncPath(partial);
    await conclude(target, { path, clusterId, gtids, accounts: listAccounts?.() });
    return gtids;
  } finally {
    await rm(partial, { recursive: true, force: true });
  }
}

/** Initialises `datadir` and runs a server on it for the duration of `work`. */
export async function onEmptyServer<T>(
  datadir: string,
  { program, options, first = [] }: Beginning,
  work: (server: Mysqld) => Promise<T>,
): Promise<T> {
  const asLoader = { ...program, account: { user: LOADER, password: "" } };
  await initialise(asLoader, datadir, { options, first });
  // Only a running server can resolve a named time zone.
  const { default_time_zone: zone, ...others } = options;
  const server = await Mysqld.start(asLoader, datadir, { ...MODES, ...others, ...LOADING, ...sized() });
  try {
    if (zone !== undefined) await server.query(`SET GLOBAL time_zone=${escape(zone)}`);
    return await work(server);
  } finally {
    await server.kill();
  }
}

/** The default of every cluster, which its spec may override. */
const MODES: Options = { sql_mode: SQL_MODE };
/** Initialisation needs only these options, and some others would make it fail. */
const OF_DIRECTORY = /^(innodb_\w+|lower_case_table_names)$/;

const LOADING: Options = {
  ...PASSING,
  disabled_storage_engines: DISABLED_ENGINES,
  max_allowed_packet: "1G",
  innodb_flush_log_at_trx_commit: "0",
  activate_all_roles_on_login: "ON",
};

/** Sizes InnoDB for the container's memory. */
function sized(): Options {
  const memory = Number(process.env[POD_ENV.memory]) || 0;
  const pool = Math.max(POOL_LEAST, Math.floor(memory / 2 / MIB) * MIB);
  return { innodb_buffer_pool_size: String(pool), innodb_redo_log_capacity: String(4 * POOL_LEAST) };
}

/**
 * Creates the initial contents of every cluster, except for the agents' accounts, which the agents create.
 */
async function initialise(
  program: Program,
  datadir: string,
  { options, first }: { readonly options: Options; readonly first: readonly string[] },
): Promise<void> {
  const statements = [
    ...OWN_TABLES,
    HASHING,
    ...timeZoneStatements(),
    `CREATE USER ${LOADER}@localhost`,
    `GRANT ALL ON *.* TO ${LOADER}@localhost WITH GRANT OPTION`,
    ...first,
    "DROP USER root@localhost",
  ];
  const folder = await mkdtemp(join(tmpdir(), "first-"));
  const file = join(folder, "boot.sql");
  try {
    await writeFile(file, `${statements.join(";\n")};\n`);
    const own = Object.entries(options).filter(([name]) => OF_DIRECTORY.test(name));
    await Mysqld.initialise(program, datadir, { ...Object.fromEntries(own), init_file: file });
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

/**
 * Adds one GTID that represents the whole load, so that members without it know that they must clone. Its
 * UUID is random, so no other cluster has it.
 */
async function finish(server: Mysqld): Promise<GtidText> {
  const gtids = formatGtidSet(parseGtidSet(`${randomUUID()}:1`));
  await server.query(`SET GLOBAL gtid_purged='+${gtids}'`);
  // The result also includes the GTIDs of the server that the data was copied from.
  const [{ gtids: all = gtids } = {}] = await server.query("SELECT @@GLOBAL.gtid_executed gtids");
  await server.query(`DROP USER ${LOADER}@localhost`);
  return formatGtidSet(parseGtidSet(String(all)));
}
