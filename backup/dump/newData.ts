/**
 * A data directory that a Job makes from statements: a mysqld of its own, which nobody else reaches, runs
 * them. The first member of a new cluster begins with it as with a backup: what is not whole is no data, so a
 * statement that fails leaves nothing.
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

/** It may do anything, and goes before the data are handed on. Nobody else may have such a name. */
export const LOADER = "porpoise_load";

const MIB = 2 ** 20;
/** Of the Job's memory: half is for the buffer pool, as in an instance. */
const POOL_LEAST = 64 * MIB;

/** Of an empty server. */
export interface Beginning {
  readonly program: Program;
  /** As the new cluster's mysqld will have them. */
  readonly options: Options;
  /** Statements for it, one in each. */
  readonly first?: readonly string[];
}

export interface Making extends Beginning {
  /** For the note. */
  readonly path: string;
  readonly clusterId: string;
  /** Called after `fill`, for the note. */
  readonly listAccounts?: () => readonly string[];
}

/**
 * `fill` gets the server, where LOADER may log in. @returns the one transaction that stands for all. @throws
 * what `fill` throws
 */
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

/** Makes `datadir`, and serves it while `work` runs. @throws what `work` throws */
export async function onEmptyServer<T>(
  datadir: string,
  { program, options, first = [] }: Beginning,
  work: (server: Mysqld) => Promise<T>,
): Promise<T> {
  const asLoader = { ...program, account: { user: LOADER, password: "" } };
  await initialise(asLoader, datadir, { options, first });
  // A time zone's name is known only to a server that runs.
  const { default_time_zone: zone, ...others } = options;
  const server = await Mysqld.start(asLoader, datadir, { ...MODES, ...others, ...LOADING, ...sized() });
  try {
    if (zone !== undefined) await server.query(`SET GLOBAL time_zone=${escape(zone)}`);
    return await work(server);
  } finally {
    await server.kill();
  }
}

/** As every cluster has them, unless its spec says otherwise. */
const MODES: Options = { sql_mode: SQL_MODE };
/** The run that makes the directory needs no others, and would end at some. */
const OF_DIRECTORY = /^(innodb_\w+|lower_case_table_names)$/;

const LOADING: Options = {
  ...PASSING,
  ...{ disabled_storage_engines: DISABLED_ENGINES, max_allowed_packet: "1G" },
  innodb_flush_log_at_trx_commit: "0",
  activate_all_roles_on_login: "ON",
};

/** By the memory of its container. */
function sized(): Options {
  const memory = Number(process.env[POD_ENV.memory]) || 0;
  const pool = Math.max(POOL_LEAST, Math.floor(memory / 2 / MIB) * MIB);
  return { innodb_buffer_pool_size: String(pool), innodb_redo_log_capacity: String(4 * POOL_LEAST) };
}

/** What every cluster's data begin with, but for the agents' accounts: they make these themselves. */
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
 * One transaction stands for all: members without it know that they lack the data, and copy them. Its source
 * is nobody else's, so that it is none that another cluster has.
 */
async function finish(server: Mysqld): Promise<GtidText> {
  const gtids = formatGtidSet(parseGtidSet(`${randomUUID()}:1`));
  await server.query(`SET GLOBAL gtid_purged='+${gtids}'`);
  // Also those of a server that the data were copied from.
  const [{ gtids: all = gtids } = {}] = await server.query("SELECT @@GLOBAL.gtid_executed gtids");
  await server.query(`DROP USER ${LOADER}@localhost`);
  return formatGtidSet(parseGtidSet(String(all)));
}
