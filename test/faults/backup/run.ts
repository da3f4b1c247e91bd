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
  runRestoreWithoutFaults,
  runBackupIncident,
  type BackupIncident,
} from "./incident";
import { BackupTestbed, type BackupTestbedSettings } from "./testbed";
import { planBackupIncident, type BackupIncidentPlan } from "./plan";
import { formatBackupIncident, type BackupIncidentRecord } from "./report";
import type { TestStoreKind } from "./stores";
import type { IncidentRange } from "../members/harness";

/** Clusters are replaced because GTID sets grow with every failover, and PITR slows with every row. */
const INCIDENTS_PER_CLUSTER = 20;

export interface BackupFaultLaneSettings extends IncidentRange {
  readonly onlyFault?: BackupFaultName;
  /** Defaults to alternating between the store kinds. */
  readonly store?: TestStoreKind;
  readonly laneIndex: number;
  readonly laneCount: number;
  /** The file to which a line is appended for each incident. */
  readonly recordsFile: string;
  /** The directory that a failed incident creates. Once it exists, no lane starts another incident. */
  readonly failureDirectory: string;
}

/** Returns true if every incident passed. */
export async function runBackupFaultLane(
  shared: BackupTestbedSettings,
  settings: BackupFaultLaneSettings,
): Promise<boolean> {
  const { seed, firstIncident, lastIncident, onlyFault, laneIndex, laneCount } = settings;
  const numbers = Array.from({ length: lastIncident - firstIncident + 1 }, (_, at) => firstIncident + at);
  const groups = Math.max(laneCount, Math.ceil(numbers.length / INCIDENTS_PER_CLUSTER));
  for (let index = laneIndex; index < groups; index += laneCount) {
    const own = numbers.filter((_, at) => at % groups === index);
    const plans = own.map((number) => planBackupIncident(seed, number, onlyFault));
    const storeKind = settings.store ?? (index % 2 === 0 ? "volume" : "s3");
    if (plans.length > 0 && !(await runGroup(shared, settings, { index, storeKind, plans }))) return false;
  }
  return true;
}

interface IncidentGroup {
  readonly index: number;
  readonly storeKind: TestStoreKind;
  readonly plans: readonly BackupIncidentPlan[];
}

async function runGroup(
  shared: BackupTestbedSettings,
  settings: BackupFaultLaneSettings,
  { index, storeKind, plans }: IncidentGroup,
): Promise<boolean> {
  const testbed = await BackupTestbed.open(shared, index, storeKind);
  try {
    const problems = await runBackupWithoutFaults(testbed, settings.seed);
    // The first restore already needs a differential backup.
    if (shared.fullBackupEvery > 1) problems.push(...(await runBackupWithoutFaults(testbed, settings.seed)));
    if (problems.length > 0) {
      console.log(`FAILED before any fault: ${problems.join("; ")}`);
      await saveBackupDiagnostics(testbed, { problems }, settings.failureDirectory);
      return false;
    }
    for (const plan of plans) {
      if (existsSync(settings.failureDirectory)) return false;
      const record: BackupIncidentRecord = { ...(await tryRunIncident(testbed, plan)), store: storeKind };
      console.log(formatBackupIncident(record));
      appendFileSync(settings.recordsFile, `${JSON.stringify(record)}\n`);
      if (record.problems.length > 0) {
        await saveBackupDiagnostics(testbed, record, settings.failureDirectory);
        return false;
      }
    }
    return await verifyRemainingBackups(testbed, settings);
  } finally {
    await testbed.close();
  }
}

async function tryRunIncident(testbed: BackupTestbed, plan: BackupIncidentPlan): Promise<BackupIncident> {
  const from = performance.now();
  try {
    return await runBackupIncident(testbed, plan);
  } catch (error) {
    const text = error instanceof Error ? (error.stack ?? error.message) : formatThrownValue(error);
    return { plan, outcome: "failed", durationMs: Math.round(performance.now() - from), problems: [text] };
  }
}

/** Restores the backups that no incident has restored, because every successful backup must be restorable. */
async function verifyRemainingBackups(
  testbed: BackupTestbed,
  { failureDirectory }: BackupFaultLaneSettings,
): Promise<boolean> {
  for (const backup of testbed.succeededBackups.filter(({ isVerified }) => !isVerified)) {
    const problems = await runRestoreWithoutFaults(testbed, { backup, restorableTo: "" });
    if (problems.length === 0) continue;
    console.log(`FAILED: ${problems.join("; ")}`);
    await saveBackupDiagnostics(testbed, { problems }, failureDirectory);
    return false;
  }
  const differentials = testbed.succeededBackups.filter(({ result }) => result.base !== undefined).length;
  console.log(
    `     restored every backup of this cluster (${testbed.succeededBackups.length}, ${differentials} differential)`,
  );
  return true;
}

/** Saves the members' merged log, the Jobs' output, the archive's manifests and the writers' records. */
async function saveBackupDiagnostics(
  testbed: BackupTestbed,
  { plan, problems }: { readonly plan?: BackupIncidentPlan; readonly problems: readonly string[] },
  directory: string,
): Promise<void> {
  mkdirSync(directory, { recursive: true });
  const put = (name: string, lines: readonly unknown[]): void =>
    writeFileSync(join(directory, name), lines.map((line) => `${JSON.stringify(line)}\n`).join(""));
  for (const [name, pod] of Object.entries({ job: testbed.jobPod, archive: testbed.archive.pod }))
    put(
      `${name}.jsonl`,
      pod.jobs.slice(-20).flatMap((job) => [{ command: job.child.spawnargs.slice(-2) }, ...job.lines()]),
    );
  put("rows.jsonl", testbed.writers.writtenRows);
  put("backups.jsonl", testbed.succeededBackups);
  const { clusterId } = testbed.cluster.intent;
  const segments = new BinlogSegmentStore(testbed.store.directAccess, clusterId);
  put("objects.jsonl", await listStoreObjects(testbed.store.directAccess, clusterId));
  put(
    "pieces.jsonl",
    await Promise.all(listSegmentNumbers(await segments.list()).map((number) => segments.read(number))),
  );
  await saveIncidentDiagnostics(testbed.cluster, { plan, problems, directory });
}
