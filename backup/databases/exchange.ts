/**
 * Databases are exchanged by others that lie beside them: their tables change names in one statement, while
 * nobody can write to them. So clients wait for a moment, and find all of one or all of the other. What a
 * killed Job leaves is finished by the next.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { asideName, type Aside } from "../../api/wire/setAside";
import { assertClosed } from "./checks";
import { movesOf, otherOf, tablesIn, type Exchange } from "./moves";
import type { Ask } from "./primary";
import {
  isRefusal,
  isServerError,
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
import { whoHolds } from "./lockHolders";

/** Whoever comes after a lock that waits, waits too. */
const LOCK_S = 3;
const PAUSE_MS = 5_000;
const TRIES = 12;
const LOCK_WAIT_TIMEOUT = 1205;

/**
 * Takes the restored databases into use, or those from before. Called again, it goes on. @returns what MySQL
 * refuses of views and programs, in words. @throws Error with the reason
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

/** Repairs the databases in use after an exchange that was interrupted before their tables moved. */
export async function abandonExchange(ask: Ask, id: string, found: FoundRecord): Promise<void> {
  await ask(SESSION);
  await settle(ask, { id, take: "former" }, found, "former");
}

async function recordOf(ask: Ask, id: string): Promise<FoundRecord> {
  const found = await readRecord(ask, id);
  if (!found) throw new Error("the restored databases are not there: somebody has deleted them");
  return found;
}

async function moveWhenFree(ask: Ask, wanted: Exchange, names: readonly string[]): Promise<void> {
  // Read each time: a try that was cut off has noted what there was before it.
  for (let tries = 1; !(await move(ask, wanted, await recordOf(ask, wanted.id))); tries += 1) {
    if (tries === TRIES)
      throw new Error(`${names.join(", ")} cannot be exchanged: ${await whoHolds(ask, names)}`);
    await sleep(PAUSE_MS);
  }
}

/** @returns whether it was done: somebody may be busy with the tables, or change them at this moment */
async function move(ask: Ask, wanted: Exchange, { standing, record }: FoundRecord): Promise<boolean> {
  const { id, take } = wanted;
  const { names } = record;
  // One that came since would follow its table, and break when that is deleted.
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
    // One that was cut off has noted them when they were whole.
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
    // Clients go on with the tables as they are.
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

/** One that was dropped comes back, too. */
async function makeRoom(ask: Ask, { id, take }: Exchange, { names, taken }: Room): Promise<void> {
  for (const name of names) {
    const options = taken?.databases.find((one) => one.name === name);
    await ask(`CREATE DATABASE IF NOT EXISTS ${named(name)}${optionsText(options)}`);
    for (const aside of [take, otherOf(take)])
      await ask(`CREATE DATABASE IF NOT EXISTS ${named(asideName(id, aside, name))}`);
  }
}

/** The tables are in their places; all else is made anew, and rights on routines stay as they were. */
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
      // One that stays is in the way of the other, which is told then.
      await unlessRefused(
        ask(removalOf({ kind: kind as Program["kind"], db: String(db), name: String(name) })),
      );
  for (const options of wanted.databases)
    await ask(`ALTER DATABASE ${named(options.name)}${optionsText(options)}`);
  const missing = wanted.programs.filter(
    (one) => !isTrigger(one) || !triggers.includes(`${one.db}.${one.name}`),
  );
  const refused = await makePrograms(ask, missing);
  // Some may be of a routine or an account that is not there now.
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

/** Databases that did not exist before the restore. */
async function dropEmpty(ask: Ask, names: readonly string[]): Promise<void> {
  for (const name of names)
    if ((await ask(`SHOW TABLES FROM ${named(name)}`)).length === 0)
      await ask(`DROP DATABASE ${named(name)}`);
}

const namesLike = (prefix: string): string =>
  `SELECT schema_name name FROM information_schema.schemata WHERE schema_name LIKE '${prefix.replace(/_/g, "\\\\_")}%'`;

/**
 * All that lies beside goes; the record last, by which it is known again. @throws Error while it is not known
 * which data are in use, or where the data from before would go though nobody knows of them
 */
export async function discard(ask: Ask, id: string): Promise<void> {
  await ask(SESSION);
  const found = await readRecord(ask, id);
  if (found?.record.unsettled) throw new Error("the databases are being exchanged: that comes first");
  const former = await ask(namesLike(asideName(id, "former", "")));
  if (!found && former.length > 0)
    throw new Error(
      `somebody has deleted porpoise.restore_${id}_served, which says what belongs together. The data from before are in ${former.map(({ name }) => String(name)).join(", ")}`,
    );
  for (const { name } of [...former, ...(await ask(namesLike(asideName(id, "restored", ""))))])
    await ask(`DROP DATABASE IF EXISTS ${named(String(name))}`);
  for (const standing of ["ready", "served"] as const)
    await ask(`DROP TABLE IF EXISTS ${recordTable(id, standing)}`);
}
