/** Runs the incidents of all clusters, and saves diagnostics on failure. */
import { appendFileSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { commit, OUT } from "../../testkit/command/result";
import { KEYS, TABLES } from "./clients";
import { Cluster, type SharedSettings } from "./cluster";
import { waitUntil } from "./command";
import { Unfinished, runIncident, type Incident } from "./incident";
import { keep } from "./keep";
import { LOAD_TABLES } from "./loads";
import { entryOf, publish, unfinishedOf } from "./ledger";
import { finish, headLine, incidentLine, record } from "./report";
import { nameOf, type Run, type Runs } from "./runs";
import type { Acknowledged } from "./verdict";

/** The IDs written in this many previous incidents must still be present. */
const REMEMBERED = 5;
/**
 * Old binary logs and discarded transactions are deleted after this many incidents, once all members have
 * caught up.
 */
const CLEAN_EVERY = 10;
/** A busy machine needs 90 s to recover from a power loss. Exceeding this timeout indicates a bug. */
const WHOLE_MS = 300_000;
/** A member that receives a large transaction again writes it three times, on a shared disk. */
const WHOLE_MS_PER_MEGABYTE = 500;

/** Returns false if an incident failed. */
export async function runAll(
  shared: SharedSettings,
  { name, seed, words, runs, ...sizes }: Runs,
  checker: string,
): Promise<boolean> {
  const incidents: Incident[] = [];
  const total = runs.reduce((sum, run) => sum + run.incidents.length, 0);
  console.log(headLine(seed, total));
  const failure = join(OUT, `${name}-failure`);
  rmSync(failure, { recursive: true, force: true });
  mkdirSync(OUT, { recursive: true });
  const records = join(OUT, `${name}.jsonl`);
  writeFileSync(records, "");
  for (const [number, run] of runs.entries()) {
    const cluster = await Cluster.create(shared, number, run.shape);
    try {
      await cluster.start().catch(async (cause: unknown) => {
        await keep(cluster, { plan: run.incidents[0], wrong: [String(cause)], to: failure });
        throw cause;
      });
      const done = await runOne(cluster, run, {
        ...sizes,
        checker,
        before: run.first - 1,
        failure,
        records,
        words,
      });
      incidents.push(...done.incidents);
      if (!done.good) {
        finish({ name, seed, incidents, total });
        return false;
      }
    } finally {
      await cluster.close();
    }
  }
  finish({ name, seed, incidents, total });
  return true;
}

interface RunSizes {
  readonly largeMegabytes: number;
  readonly idleConnections: number;
  readonly checker: string;
  /** The number of incidents on earlier clusters. */
  readonly before: number;
  /** The directory for the diagnostics of a failed incident. */
  readonly failure: string;
  /** The file to which a line is appended for each incident. */
  readonly records: string;
  /** The `make faults` variables that reproduce the run. */
  readonly words: string;
}

async function runOne(
  cluster: Cluster,
  { incidents: plans, shape }: Run,
  { before, failure, records, words, ...sizes }: RunSizes,
): Promise<{ good: boolean; incidents: Incident[] }> {
  await prepare(cluster);
  const wholeMs = WHOLE_MS + WHOLE_MS_PER_MEGABYTE * sizes.largeMegabytes;
  const of = (n: number) => ({ run: words, n, commit: commit(), cluster: nameOf(shape) });
  const incidents: Incident[] = [];
  let earlier: Acknowledged[] = [];
  for (const plan of plans) {
    const options = { ...sizes, wholeMs, pictures: cluster.directory, earlier };
    try {
      const incident = await runIncident(cluster, plan, options);
      incidents.push(incident);
      const n = before + incidents.length;
      console.log(incidentLine(incident, n, nameOf(shape)));
      appendFileSync(records, record(incident, n, nameOf(shape)));
      if (process.env["LEDGER"]) publish([entryOf(incident, of(n))]);
      if (process.env["KEEP"])
        await keep(cluster, { plan, wrong: [], to: join(OUT, "faults-kept", String(plan.number)) });
      if (incident.wrong.length > 0) {
        await keep(cluster, { plan, wrong: incident.wrong, to: failure });
        return { good: false, incidents };
      }
      earlier = [...earlier, ...incident.acknowledged].filter(
        ({ incident: n }) => n > plan.number - REMEMBERED,
      );
      await tidy(cluster, plan.number);
    } catch (cause) {
      const text = cause instanceof Unfinished ? cause.message : String((cause as Error).stack ?? cause);
      const n = before + incidents.length + 1;
      console.log(`${n} ${nameOf(shape)} FAILED: ${text}`);
      if (process.env["LEDGER"]) publish([unfinishedOf(plan, of(n), text)]);
      await keep(cluster, { plan, wrong: [text], to: failure });
      return { good: false, incidents };
    }
  }
  return { good: true, incidents };
}

async function prepare(cluster: Cluster): Promise<void> {
  await cluster.onPrimary(async (primary) => {
    // The application's account and database are created after the first primary becomes writable.
    const hasAccount = async (): Promise<boolean> =>
      (await primary.sql("SHOW DATABASES LIKE 'app'")).length > 0;
    await waitUntil("the application's database", hasAccount);
    for (const statement of [...TABLES, ...LOAD_TABLES]) await primary.sql(statement);
  });
}

/** Removes the rows, logs and discarded transactions of old incidents. */
async function tidy(cluster: Cluster, number: number): Promise<void> {
  const oldest = number - REMEMBERED + 1;
  const statements = [
    `DELETE FROM app.ids WHERE incident < ${oldest}`,
    `DELETE FROM app.registers WHERE k < ${oldest * KEYS}`,
    `DELETE FROM app.lists WHERE k < ${oldest * KEYS}`,
    `DELETE FROM app.loads WHERE incident <= ${number}`,
  ];
  await cluster.onPrimary(async (primary) => {
    for (const statement of statements) await primary.sql(statement);
  });
  for (const member of cluster.members) member.rotateLog();
  if (number % CLEAN_EVERY !== 0) return;
  for (const member of cluster.data) {
    await member.sql("FLUSH BINARY LOGS");
    const logs = (await member.sql("SHOW BINARY LOGS")).map((row) => String(row["Log_name"]));
    // Keep the second-newest log, because a replica may still be reading its end.
    await member.sql(`PURGE BINARY LOGS TO '${logs.at(-2) ?? logs.at(-1)}'`);
    rmSync(join(member.data, "discarded"), { recursive: true, force: true });
  }
}
