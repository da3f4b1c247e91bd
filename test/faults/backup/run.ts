/**
 * Runs the incidents of one lane (a parallel worker), with a new cluster for each group of incidents. Saves
 * diagnostics when an incident fails.
 */
import { appendFileSync, existsSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { BinlogSegmentStore, listSegmentNumbers } from "../../../workloads/repository/archive/segments";
import { listStoreObjects } from "../../../workloads/repository/backups/storedBackups";
import { formatThrownValue } from "../../kit/errors";
import { saveIncidentDiagnostics } from "../members/diagnostics";
import type { BackupFaultName } from "./faults";
import {
  runBackupWithoutFaults,
  TaskDurationEstimator,
  runRestoreWithoutFaults,
  runBackupIncident,
  type BackupIncident,
} from "./incident";
import { BackupTestbed, type BackupTestbedSettings } from "./testbed";
import { planBackupIncident, type BackupIncidentPlan } from "./plan";
import { formatBackupIncident, type BackupIncidentRecord } from "./report";
import type { TestStoreKind } from "./stores";

/** Clusters are replaced because GTID sets grow with every failover, and PITR slows with every row. */
const INCIDENTS_PER_CLUSTER = 20;

export interface BackupFaultLaneSettings {
  readonly seed: number;
  /** First and last incident of the run. */
  readonly from: number;
  readonly to: number;
  readonly only?: BackupFaultName;
  /** Defaults to alternating between the store kinds. */
  readonly store?: TestStoreKind;
  /** The index of this lane, out of `lanes`. */
  readonly lane: number;
  readonly lanes: number;
  /** The file to which a line is appended for each incident. */
  readonly records: string;
  /** The directory that a failed incident creates. Once it exists, no lane starts another incident. */
  readonly failure: string;
}

/** Returns true if every incident passed. */
export async function runBackupFaultLane(
  shared: BackupTestbedSettings,
  settings: BackupFaultLaneSettings,
): Promise<boolean> {
  const { seed, from, to, only, lane, lanes } = settings;
  const numbers = Array.from({ length: to - from + 1 }, (_, at) => from + at);
  const groups = Math.max(lanes, Math.ceil(numbers.length / INCIDENTS_PER_CLUSTER));
  for (let group = lane; group < groups; group += lanes) {
    const own = numbers.filter((_, at) => at % groups === group);
    const plans = own.map((number) => planBackupIncident(seed, number, only));
    const kind = settings.store ?? (group % 2 === 0 ? "volume" : "s3");
    if (plans.length > 0 && !(await runGroup(shared, settings, { group, kind, plans }))) return false;
  }
  return true;
}

interface Group {
  readonly group: number;
  readonly kind: TestStoreKind;
  readonly plans: readonly BackupIncidentPlan[];
}

async function runGroup(
  shared: BackupTestbedSettings,
  settings: BackupFaultLaneSettings,
  incidentGroup: Group,
): Promise<boolean> {
  const { group, kind, plans } = incidentGroup;
  const lab = await BackupTestbed.open(shared, group, kind);
  const durations = new TaskDurationEstimator();
  try {
    const wrong = await runBackupWithoutFaults(lab, settings.seed, durations);
    // The first restore already needs a differential backup.
    if (shared.fullEvery > 1) wrong.push(...(await runBackupWithoutFaults(lab, settings.seed, durations)));
    if (wrong.length > 0) {
      console.log(`FAILED before any fault: ${wrong.join("; ")}`);
      await saveBackupDiagnostics(lab, { wrong }, settings.failure);
      return false;
    }
    for (const plan of plans) {
      if (existsSync(settings.failure)) return false;
      const record: BackupIncidentRecord = { ...(await tryRunIncident(lab, plan, durations)), store: kind };
      console.log(formatBackupIncident(record));
      appendFileSync(settings.records, `${JSON.stringify(record)}\n`);
      if (record.wrong.length > 0) {
        await saveBackupDiagnostics(lab, record, settings.failure);
        return false;
      }
    }
    return await verifyRemainingBackups(lab, settings, durations);
  } finally {
    await lab.close();
  }
}

async function tryRunIncident(
  lab: BackupTestbed,
  plan: BackupIncidentPlan,
  durations: TaskDurationEstimator,
): Promise<BackupIncident> {
  const from = performance.now();
  try {
    return await runBackupIncident(lab, plan, durations);
  } catch (error) {
    const text = error instanceof Error ? (error.stack ?? error.message) : formatThrownValue(error);
    return { plan, outcome: "failed", ms: Math.round(performance.now() - from), wrong: [text] };
  }
}

/** Restores the backups that no incident has restored, because every successful backup must be restorable. */
async function verifyRemainingBackups(
  lab: BackupTestbed,
  { failure }: BackupFaultLaneSettings,
  durations: TaskDurationEstimator,
): Promise<boolean> {
  for (const made of lab.made.filter(({ isProven }) => !isProven)) {
    const wrong = await runRestoreWithoutFaults(lab, { made, restorableTo: "" }, durations);
    if (wrong.length === 0) continue;
    console.log(`FAILED: ${wrong.join("; ")}`);
    await saveBackupDiagnostics(lab, { wrong }, failure);
    return false;
  }
  const differentials = lab.made.filter(({ result }) => result.base !== undefined).length;
  console.log(
    `     restored every backup of this cluster (${lab.made.length}, ${differentials} differential)`,
  );
  return true;
}

/** Saves the members' merged log, the Jobs' output, the archive's manifests and the writers' records. */
async function saveBackupDiagnostics(
  lab: BackupTestbed,
  { plan, wrong }: { readonly plan?: BackupIncidentPlan; readonly wrong: readonly string[] },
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
  const pieces = new BinlogSegmentStore(lab.store.eyes, clusterId);
  put("objects.jsonl", await listStoreObjects(lab.store.eyes, clusterId));
  put(
    "pieces.jsonl",
    await Promise.all(listSegmentNumbers(await pieces.list()).map((number) => pieces.read(number))),
  );
  await saveIncidentDiagnostics(lab.cluster, { plan, wrong, to });
}
