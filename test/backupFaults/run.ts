/**
 * Runs the incidents of one lane (a parallel worker), with a new cluster for each group of incidents. Saves
 * diagnostics when an incident fails.
 */
import { appendFileSync, existsSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Pieces, numbersIn } from "../../backup/binlogs/pieces";
import { objectsIn } from "../../backup/copy/storedBackups";
import { errorText } from "../../testkit/errors";
import { keep } from "../faults/keep";
import type { FaultName } from "./faults";
import { makeBackup, Pace, restoreAgain, runIncident, type Incident } from "./incident";
import { Lab, type LabSettings } from "./lab";
import { planOf, type IncidentPlan } from "./plan";
import { lineOf, type Told } from "./report";
import type { StoreKind } from "./stores";

/** Clusters are replaced because GTID sets grow with every failover, and PITR slows with every row. */
const OF_A_CLUSTER = 20;

export interface LaneSettings {
  readonly seed: number;
  /** First and last incident of the run. */
  readonly from: number;
  readonly to: number;
  readonly only?: FaultName;
  /** Defaults to alternating between the store kinds. */
  readonly store?: StoreKind;
  /** The index of this lane, out of `lanes`. */
  readonly lane: number;
  readonly lanes: number;
  /** The file to which a line is appended for each incident. */
  readonly records: string;
  /** The directory that a failed incident creates. Once it exists, no lane starts another incident. */
  readonly failure: string;
}

/** Returns true if every incident passed. */
export async function runLane(shared: LabSettings, settings: LaneSettings): Promise<boolean> {
  const { seed, from, to, only, lane, lanes } = settings;
  const numbers = Array.from({ length: to - from + 1 }, (_, at) => from + at);
  const groups = Math.max(lanes, Math.ceil(numbers.length / OF_A_CLUSTER));
  for (let group = lane; group < groups; group += lanes) {
    const own = numbers.filter((_, at) => at % groups === group);
    const plans = own.map((number) => planOf(seed, number, only));
    const kind = settings.store ?? (group % 2 === 0 ? "volume" : "s3");
    if (plans.length > 0 && !(await runGroup(shared, settings, { group, kind, plans }))) return false;
  }
  return true;
}

interface Group {
  readonly group: number;
  readonly kind: StoreKind;
  readonly plans: readonly IncidentPlan[];
}

async function runGroup(shared: LabSettings, settings: LaneSettings, of: Group): Promise<boolean> {
  const { group, kind, plans } = of;
  const lab = await Lab.open(shared, group, kind);
  const pace = new Pace();
  try {
    const wrong = await makeBackup(lab, settings.seed, pace);
    if (wrong.length > 0) {
      console.log(`FAILED before any fault: ${wrong.join("; ")}`);
      await keepAll(lab, { wrong }, settings.failure);
      return false;
    }
    for (const plan of plans) {
      if (existsSync(settings.failure)) return false;
      const told: Told = { ...(await tried(lab, plan, pace)), store: kind };
      console.log(lineOf(told));
      appendFileSync(settings.records, `${JSON.stringify(told)}\n`);
      if (told.wrong.length > 0) {
        await keepAll(lab, told, settings.failure);
        return false;
      }
    }
    return await proveRest(lab, settings, pace);
  } finally {
    await lab.close();
  }
}

async function tried(lab: Lab, plan: IncidentPlan, pace: Pace): Promise<Incident> {
  const from = performance.now();
  try {
    return await runIncident(lab, plan, pace);
  } catch (error) {
    const text = error instanceof Error ? (error.stack ?? error.message) : errorText(error);
    return { plan, outcome: "failed", ms: Math.round(performance.now() - from), wrong: [text] };
  }
}

/** Restores the backups that no incident has restored, because every successful backup must be restorable. */
async function proveRest(lab: Lab, { failure }: LaneSettings, pace: Pace): Promise<boolean> {
  for (const made of lab.made.filter(({ isProven }) => !isProven)) {
    const wrong = await restoreAgain(lab, { made, restorableTo: "" }, pace);
    if (wrong.length === 0) continue;
    console.log(`FAILED: ${wrong.join("; ")}`);
    await keepAll(lab, { wrong }, failure);
    return false;
  }
  console.log(`     restored every backup of this cluster (${lab.made.length})`);
  return true;
}

/** Saves the members' merged log, the Jobs' output, the archive's manifests and the writers' records. */
async function keepAll(
  lab: Lab,
  { plan, wrong }: { readonly plan?: IncidentPlan; readonly wrong: readonly string[] },
  to: string,
): Promise<void> {
  mkdirSync(to, { recursive: true });
  const put = (name: string, lines: readonly unknown[]): void =>
    writeFileSync(join(to, name), lines.map((line) => `${JSON.stringify(line)}\n`).join(""));
  for (const [name, pod] of Object.entries({ job: lab.job, archive: lab.archive.pod }))
    put(
      `${name}.jsonl`,
      pod.jobs.slice(-20).flatMap((job) => [{ command: job.child.spawnargs.slice(-2) }, ...job.lines()]),
    );
  put("rows.jsonl", lab.writers.written);
  put("backups.jsonl", lab.made);
  const { clusterId } = lab.cluster.intent;
  const pieces = new Pieces(lab.store.eyes, clusterId);
  put("objects.jsonl", await objectsIn(lab.store.eyes, clusterId));
  put("pieces.jsonl", await Promise.all(numbersIn(await pieces.list()).map((number) => pieces.read(number))));
  await keep(lab.cluster, { plan, wrong, to });
}
