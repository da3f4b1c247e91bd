/**
 * Bootstraps a cluster with a consistent copy of an external server's databases and, if it will replicate,
 * the matching GTIDs. Each table is read back and compared. A failed copy leaves nothing behind and starts
 * again.
 */
import { randomUUID } from "node:crypto";
import { escape } from "mysql2";
import { createConnection } from "mysql2/promise";
import { errorText } from "../../api/kinds/errorText";
import { formatGtidSet } from "../../api/mysql/gtid";
import type { MoveInConfig } from "../../api/wire/outside";
import { socketOf } from "../binlogs/source";
import { programOf, type Mysqld } from "../copy/mysqld";
import { noteOn } from "../copy/note";
import type { Progress } from "../copy/progress";
import { assertEmpty, targetOf } from "../copy/target";
import type { Reached } from "../dump/client";
import { choose, DATABASES, peoplesDatabases } from "../dump/databases";
import { ANYWHERE, grantDatabases } from "../dump/init";
import { load } from "../dump/load";
import { LOADER, makeData } from "../dump/newData";
import { readAccounts } from "./accounts";
import { check, seriesIn } from "./check";
import { withDefiner } from "./definer";
import { inserts, rowsOf, rowsSession, Sum } from "./rows";
import { errnoOf, nameOf, OutsideServer } from "./server";
import { beginSnapshot } from "./snapshot";
import { firstChange, readStructure, sqlName, type Named, type Program, type Table } from "./structure";

/** Recorded in the restore marker instead of a backup path. */
const PATH = "outside";

export interface Around {
  readonly progress: Progress;
  readonly signal: AbortSignal;
  log(text: string): void;
}

/** Fills the volume unless an earlier attempt has done so. @throws Error listing any blockers */
export async function moveIn(config: MoveInConfig, around: Around): Promise<void> {
  const { data, options, outside, destination } = config;
  const target = targetOf({ data });
  if ((await noteOn(target))?.path === PATH) return;
  await assertEmpty(data);
  const source = await OutsideServer.first(outside);
  try {
    const accounts = await readAccounts(source, config);
    const found = await check(source, config);
    const [obstacles, notes] = [
      [...found.obstacles, ...accounts.obstacles],
      [...found.notes, ...accounts.notes],
    ];
    if (obstacles.length > 0)
      throw new Error(`cannot migrate from ${nameOf(source.endpoint)}: ${obstacles.join(" ")}`);
    for (const note of notes) around.log(note);
    await source.rows(rowsSession(source));
    const who = `${escape(destination.owner)}@'%'`;
    // The agent later sets the password from the Secret. The temporary grant lets the owner's views be
    // created.
    const first = [`CREATE USER ${who} IDENTIFIED BY RANDOM PASSWORD`, `GRANT ALL ON ${ANYWHERE} TO ${who}`];
    const making = { program: programOf(config, around.signal), options, path: PATH, clusterId: "", first };
    await makeData(target, making, async (own) => {
      for (const statement of accounts.made) await own.query(statement);
      const gtids = await copy({ source, own, config, around }, accounts.granted);
      await own.query(`REVOKE ALL ON ${ANYWHERE} FROM ${who}`);
      await grantDatabases(own, destination.owner);
      if (config.isOnce !== true) await own.query(`SET GLOBAL gtid_purged='+${gtids}'`);
    });
  } finally {
    source.close();
  }
}

interface Copying {
  readonly source: OutsideServer;
  readonly own: Mysqld;
  readonly config: MoveInConfig;
  readonly around: Around;
}

/**
 * @param grants the grants of the migrated accounts
 * @returns the GTID set that matches the copied data
 */
async function copy(copying: Copying, grants: readonly string[]): Promise<string> {
  const { source, own, config, around } = copying;
  const beside = async <T>(work: (server: OutsideServer) => Promise<T>): Promise<T> => {
    const server = await OutsideServer.at(config.outside, source.endpoint);
    return work(server).finally(() => server.close());
  };
  const all = peoplesDatabases(await beside((server) => server.rows(DATABASES)));
  const sizes = choose(all, config.destination.databases, { ignoresCase: false });
  const structureNow = () => beside((server) => readStructure(server, config.destination));
  const structure = await structureNow();
  const { databases, tables, programs } = structure;
  const wanted = { tables, signal: around.signal, isOnce: config.isOnce };
  const gtids = await beside((locking) => beginSnapshot(source, locking, wanted));
  around.progress.phase(
    "copying",
    sizes.reduce((sum, { bytes }) => sum + bytes, 0),
  );
  for (const statement of databases) await own.query(statement);
  const isOld = source.isMariadb || seriesIn(source.version) === "5.7";
  await source.rows("SAVEPOINT unlocked");
  for (const [at, table] of tables.entries()) {
    around.progress.part?.(`table ${at + 1} of ${tables.length} (${table.db}.${table.name})`);
    await naming(table, copyTable(copying, table, isOld));
    // Releases the metadata lock, which would otherwise block DDL on this table, and every statement behind
    // it, until the copy ends.
    await source.rows("ROLLBACK TO SAVEPOINT unlocked");
  }
  await source.rows("ROLLBACK");
  const changed = firstChange(structure, await structureNow());
  if (changed !== undefined)
    throw new Error(
      `the definition of ${changed} changed on the source during the copy. Do not run DDL until the copy has finished.`,
    );
  // Grants run twice: a view on a view needs its definer's privileges, while a privilege on a view needs the
  // view.
  const early = await refusedOf(own, grants);
  for (const program of programs)
    await naming(program, load(reached(copying), made(program, config), program.db));
  for (const grant of await refusedOf(own, early))
    around.log(`skipped a grant on an object that does not exist: ${grant}`);
  return formatGtidSet(gtids);
}

/**
 * Returns the grants whose object does not exist. MySQL keeps privileges on dropped objects but cannot grant
 * them.
 */
async function refusedOf(own: Mysqld, grants: readonly string[]): Promise<readonly string[]> {
  const refused: string[] = [];
  for (const grant of grants)
    await own.query(grant).catch((error: unknown) => {
      if (!NO_OBJECT.has(errnoOf(error))) throw error;
      refused.push(grant);
    });
  return refused;
}

/** The errors for an unknown column, table or routine. */
const NO_OBJECT: ReadonlySet<number | undefined> = new Set([1054, 1146, 1305]);

const naming = (what: Named, work: Promise<void>): Promise<void> =>
  work.catch((cause: unknown) =>
    Promise.reject(new Error(`failed to copy ${sqlName(what)}: ${errorText(cause)}`, { cause })),
  );

const reached = ({ own, config, around }: Copying): Reached => ({
  socket: own.socket,
  user: LOADER,
  signal: around.signal,
  clients: config.clients,
});

/** Accepts any value that the source accepted. The checksum comparison detects silent changes. */
const LOADING =
  "SET time_zone='+00:00', sql_mode='NO_AUTO_VALUE_ON_ZERO,ALLOW_INVALID_DATES', foreign_key_checks=0, sql_generate_invisible_primary_key=OFF;\n";
/** The default utf8mb4 collation of MySQL 5.7 and MariaDB. */
const OLD_COLLATION = "SET default_collation_for_utf8mb4=utf8mb4_general_ci;\n";

async function copyTable(copying: Copying, table: Table, isOld: boolean): Promise<void> {
  const { source, own, around } = copying;
  const [there, here] = [new Sum(), new Sum()];
  const statements = async function* (): AsyncGenerator<Buffer> {
    yield Buffer.concat([
      Buffer.from(`${LOADING}${isOld ? OLD_COLLATION : ""}`),
      table.definition,
      Buffer.from(";\n"),
    ]);
    for await (const statement of inserts(table, rowsOf(source.connection, table, { isOld, sum: there }))) {
      around.progress.add(statement.length);
      yield statement;
    }
  };
  await load(reached(copying), statements(), table.db);
  const connection = await createConnection({ socketPath: own.socket, user: LOADER });
  connection.on("error", () => undefined);
  try {
    await connection.query(rowsSession({ isMariadb: false }));
    const rows = rowsOf(connection, table, { isOld, sum: here });
    while ((await rows.next()).done !== true) around.signal.throwIfAborted();
  } finally {
    socketOf(connection).destroy();
  }
  if (String(here) !== String(there))
    throw new Error(
      `the copy differs from the source: the source has ${String(there)}, but the copy has ${String(here)}`,
    );
  around.log(`copied and verified ${sqlName(table)}: ${String(here)} on both sides`);
}

async function* made(
  { session, definition }: Program,
  { destination }: MoveInConfig,
): AsyncGenerator<Buffer> {
  const end = `end${randomUUID().slice(0, 8)}`;
  yield Buffer.from(`SET ${session.join(", ")};\nDELIMITER ${end}\n`);
  yield withDefiner(definition, destination);
  yield Buffer.from(`\n${end}\n`);
}
