/**
 * Swaps live databases with staged ones by renaming all tables in one statement under a write lock. Clients
 * wait briefly and see either all the old tables or all the new ones. If a Job is killed, the next Job
 * finishes its work.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { asideName, type Aside } from "../../api/wire/setAside";
import { assertClosed } from "./checks";
import { movesOf, otherOf, tablesIn, type Exchange } from "./moves";
import type { Ask } from "./primary";
import {
  isRefusal,
  isServerError,
  listed,
  makePrograms,
  named,
  programsIn,
  removalOf,
  SESSION,
  type Program,
} from "./programs";
import {
  readRecord,
  recordTable,
  writeRecord,
  type FoundRecord,
  type SchemaObjects,
  type ExchangeState,
} from "./record";
import { optionsText, schemaObjectsOf } from "./schemaObjects";

/** Kept short because client statements queue behind a waiting lock. */
const LOCK_S = 3;
const PAUSE_MS = 5_000;
const TRIES = 12;
const LOCK_WAIT_TIMEOUT = 1205;

/**
 * Swaps in the restored or the previous databases, resuming an interrupted swap if there is one.
 * @returns a message for each view or stored program that MySQL refuses to recreate
 */
export async function exchange(ask: Ask, wanted: Exchange): Promise<readonly string[]> {
  const { id, take } = wanted;
  await ask(SESSION);
  const to: ExchangeState = take === "restored" ? "served" : "ready";
  const found = await recordOf(ask, id);
  if (found.standing !== to) await moveWhenFree(ask, wanted, found.record.names);
  const now = await recordOf(ask, id);
  return now.record.unsettled ? settle(ask, wanted, now, otherOf(take)) : (now.record.refused ?? []);
}

/** Repairs the live databases after a swap that was interrupted before their tables moved. */
export async function abandonExchange(ask: Ask, id: string, found: FoundRecord): Promise<void> {
  await ask(SESSION);
  await settle(ask, { id, take: "former" }, found, "former");
}

async function recordOf(ask: Ask, id: string): Promise<FoundRecord> {
  const found = await readRecord(ask, id);
  if (!found)
    throw new Error("the restored databases no longer exist: they were deleted outside this restore");
  return found;
}

async function moveWhenFree(ask: Ask, wanted: Exchange, names: readonly string[]): Promise<void> {
  // The record is read for each attempt, because an interrupted attempt saves the original schema objects in
  // it.
  for (let tries = 1; !(await move(ask, wanted, await recordOf(ask, wanted.id))); tries += 1) {
    if (tries === TRIES)
      throw new Error(`cannot swap the tables of ${names.join(", ")}: ${await whoHolds(ask, names)}`);
    await sleep(PAUSE_MS);
  }
}

const holders = (databases: readonly string[]): string =>
  `SELECT t.processlist_id id, t.processlist_user user, t.processlist_host host, MIN(CONCAT(m.object_schema, '.', m.object_name)) what
   FROM performance_schema.metadata_locks m JOIN performance_schema.threads t ON t.thread_id = m.owner_thread_id
   WHERE m.object_type = 'TABLE' AND m.lock_status = 'GRANTED' AND t.processlist_id <> CONNECTION_ID()
     AND m.object_schema IN (${listed(databases)})
   GROUP BY 1, 2, 3 ORDER BY 1 LIMIT 3`;

/** Returns a clause that explains why the tables could not be locked. */
async function whoHolds(ask: Ask, databases: readonly string[]): Promise<string> {
  const found = await ask(holders(databases));
  if (found.length === 0) return "another session keeps changing the tables, views or stored programs";
  const all = found.map(
    ({ id, user, host, what }) => `connection ${id} (${user}@${host}) has an open transaction on ${what}`,
  );
  return `${all.join("; ")}. Kill the ${all.length === 1 ? "connection" : "connections"} or wait: the swap is retried automatically`;
}

/** @returns false if another session holds a lock on the tables or changed the schema concurrently */
async function move(ask: Ask, wanted: Exchange, { standing, record }: FoundRecord): Promise<boolean> {
  const { id, take } = wanted;
  const { names } = record;
  // A foreign key added since the last check would follow its table and break when that table is dropped.
  await assertClosed(ask, names);
  const rows = await ask(programsIn(names));
  const current = await schemaObjectsOf(ask, names, rows);
  await makeRoom(ask, wanted, { names, taken: record[take] });
  const tables = await ask(tablesIn(wanted, names));
  const { locks, renames } = movesOf(tables, wanted, names);
  const [own, other] = [
    recordTable(id, standing),
    recordTable(id, standing === "ready" ? "served" : "ready"),
  ];
  const triggers = current.programs.filter(isTrigger);
  let areDropped = false;
  let areMoved = false;
  try {
    await ask(`SET SESSION lock_wait_timeout=${LOCK_S}`);
    await ask(`LOCK TABLES ${[...locks, own].map((at) => `${at} WRITE`).join(", ")}`);
    const now = [await ask(tablesIn(wanted, names)), await ask(programsIn(names))];
    if (JSON.stringify(now) !== JSON.stringify([tables, rows])) return false;
    // An interrupted attempt has already saved the schema objects, from when they were still complete.
    const noted = record.unsettled
      ? record
      : { ...record, [otherOf(take)]: current, unsettled: true as const };
    await writeRecord(ask, id, { standing, record: noted });
    areDropped = true;
    for (const program of triggers) await ask(removalOf(program));
    await ask(`RENAME TABLE ${[...renames, `${own} TO ${other}`].join(", ")}`);
    areMoved = true;
    await makePrograms(ask, record[take]?.programs.filter(isTrigger) ?? []);
    return true;
  } catch (error) {
    if (areMoved || !isServerError(error)) throw error;
    // Clients continue to use the current tables, which need their triggers back.
    if (areDropped) await makePrograms(ask, triggers);
    if (error.errno === LOCK_WAIT_TIMEOUT) return false;
    throw error;
  } finally {
    await ask("UNLOCK TABLES").catch(() => undefined);
  }
}

const isTrigger = ({ kind }: Program): boolean => kind === "TRIGGER";

interface Room {
  readonly names: readonly string[];
  readonly taken: SchemaObjects | undefined;
}

/** Creates the databases that the swap needs, including a live database that has been dropped. */
async function makeRoom(ask: Ask, { id, take }: Exchange, { names, taken }: Room): Promise<void> {
  for (const name of names) {
    const options = taken?.databases.find((one) => one.name === name);
    await ask(`CREATE DATABASE IF NOT EXISTS ${named(name)}${optionsText(options)}`);
    for (const aside of [take, otherOf(take)])
      await ask(`CREATE DATABASE IF NOT EXISTS ${named(asideName(id, aside, name))}`);
  }
}

/** Recreates views and stored programs once the tables are in place. Privileges on routines are preserved. */
async function settle(
  ask: Ask,
  { id, take }: Exchange,
  { standing, record }: FoundRecord,
  lastInUse: Aside,
): Promise<string[]> {
  const { names } = record;
  const wanted = record[take] ?? { programs: [], grants: [], databases: [] };
  const there = await ask(programsIn(names));
  const triggers = there.filter(({ kind }) => kind === "TRIGGER").map(({ db, name }) => `${db}.${name}`);
  for (const { kind, db, name } of there)
    if (kind !== "TRIGGER")
      // An object that cannot be dropped blocks its replacement, and that failure is reported below.
      await unlessRefused(
        ask(removalOf({ kind: kind as Program["kind"], db: String(db), name: String(name) })),
      );
  for (const options of wanted.databases)
    await ask(`ALTER DATABASE ${named(options.name)}${optionsText(options)}`);
  const missing = wanted.programs.filter(
    (one) => !isTrigger(one) || !triggers.includes(`${one.db}.${one.name}`),
  );
  const refused = await makePrograms(ask, missing);
  // A grant may refer to a routine or account that no longer exists.
  for (const grant of record[lastInUse]?.grants ?? []) await unlessRefused(ask(grant));
  await dropEmpty(
    ask,
    names.filter((name) => !wanted.databases.some((one) => one.name === name)),
  );
  const { unsettled: _, ...settled } = record;
  await writeRecord(ask, id, { standing, record: { ...settled, refused } });
  return refused;
}

async function unlessRefused(asked: Promise<unknown>): Promise<void> {
  await asked.catch((error: unknown) => {
    if (!isRefusal(error)) throw error;
  });
}

/** Drops databases that did not exist before the restore, if they are empty. */
async function dropEmpty(ask: Ask, names: readonly string[]): Promise<void> {
  for (const name of names)
    if ((await ask(`SHOW TABLES FROM ${named(name)}`)).length === 0)
      await ask(`DROP DATABASE ${named(name)}`);
}

const namesLike = (prefix: string): string =>
  `SELECT schema_name name FROM information_schema.schemata WHERE schema_name LIKE '${prefix.replace(/_/g, "\\\\_")}%'`;

/**
 * Drops the staged and previous databases. The record goes last, so that a retry can still find them.
 * @throws Error if a swap is unfinished, or if previous databases exist without a record
 */
export async function discard(ask: Ask, id: string): Promise<void> {
  await ask(SESSION);
  const found = await readRecord(ask, id);
  if (found?.record.unsettled)
    throw new Error("the database swap is still in progress and must finish first");
  const former = await ask(namesLike(asideName(id, "former", "")));
  if (!found && former.length > 0)
    throw new Error(
      `table porpoise.restore_${id}_served, which tracks this restore, has been deleted. The data from before the restore is in ${former.map(({ name }) => String(name)).join(", ")}`,
    );
  for (const { name } of [...former, ...(await ask(namesLike(asideName(id, "restored", ""))))])
    await ask(`DROP DATABASE IF EXISTS ${named(String(name))}`);
  for (const standing of ["ready", "served"] as const)
    await ask(`DROP TABLE IF EXISTS ${recordTable(id, standing)}`);
}
