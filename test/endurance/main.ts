/**
 * `make test-endurance MINUTES=130 SEED=1 GIB=2`: runs the production example under load and seeded incidents,
 * without intervening (test/README.md, The endurance test). Writes out/endurance.json. After a failure, the
 * cluster is kept for inspection.
 */
import { once } from "node:events";
import { readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { SANDBOX_CONTROL_PLANE } from "../../sandbox/config";
import { applyManifests, kubectl, spawnInNetns } from "../../sandbox/kube";
import { CHECKOUT_ROOT } from "../../scripts/lib/directories";
import { getErrorMessage } from "../../utils/errorMessage";
import { startDrillMonitoring } from "../drills/monitoring";
import { prepareProductionExample, type ProductionSandbox } from "../e2e/support/productionExample";
import {
  checkDataConsistency,
  formatConsistencyReport,
  isDataConsistent,
  type DataConsistencyReport,
  type WriterRunLog,
} from "../kit/clients/consistency";
import { installSysbench } from "../kit/clients/sysbench";
import { WriteLoadGenerator } from "../kit/clients/writers";
import { deleteNamespace } from "../kit/cluster/create";
import { ensureInstalledInSandbox } from "../kit/cluster/install";
import { waitForHealthyCluster } from "../kit/cluster/read";
import { readPositiveNumberFromEnv } from "../kit/command/environment";
import { publishBenchmarkResult, TEST_OUTPUT_DIRECTORY, writeBenchmarkResult } from "../kit/command/result";
import {
  formatTextTable,
  printProgressLine,
  reportCommandFailure,
  runTimedStep,
  SANDBOX_TROUBLESHOOTING_HINTS,
} from "../kit/command/terminal";
import { getPrimaryAndTerm } from "../kit/faults/incident";
import { createSeededRandom } from "../kit/random";
import { sleep, waitFor } from "../kit/waits";
import { loadProductionExample } from "../samples/productionExample";
import type { LoadTaskResult } from "./applicationLoad";
import {
  ADMINISTRATOR,
  buildCompletenessQuery,
  countDocuments,
  ENDURANCE_CLUSTER,
  loadDataset,
  SYSBENCH_USER,
} from "./dataset";
import { RECOVERY_TIMEOUT_MS, runIncident } from "./incidents";
import { EnduranceObserver } from "./observer";
import { INCIDENT_INTERVAL_MS, planIncidents } from "./plan";
import { checkRecoveryPoint, readWrittenRows } from "./recovery";
import {
  buildAvailabilityRows,
  listElectionsWithoutIncident,
  listScheduleProblems,
  listUnexplainedEvents,
  type EnduranceRecord,
} from "./report";
import { listUsageTrends, type FinishedIncident } from "./verdict";

/** In a shorter run, nothing is pruned and usage has not levelled off, so neither is checked. */
const FULL_RUN_MINUTES = 130;
const MINUTE_MS = 60_000;
/** A restore uses one core at most, and often waits for Kubernetes. */
const CONCURRENT_RESTORES = 3;

const minutes = readPositiveNumberFromEnv("MINUTES", FULL_RUN_MINUTES);
const seed = readPositiveNumberFromEnv("SEED", 1);
const gib = readPositiveNumberFromEnv("GIB", 2);
const recoveryPoints = readPositiveNumberFromEnv("POINTS", 5);
const isFullRun = minutes >= FULL_RUN_MINUTES;
const runMs = minutes * MINUTE_MS;
const documents = countDocuments(gib);
/** A short run has the same events at a higher rate. */
const backupMinutes = Math.min(15, Math.ceil(minutes / 5));
const incidentIntervalMs = Math.min(INCIDENT_INTERVAL_MS, Math.max(MINUTE_MS / 2, runMs / 34));

const { namespace } = ENDURANCE_CLUSTER;
const problems: string[] = [];
const log = (text: string): void => printProgressLine(`${new Date().toISOString()} ${text}`);

function recordProblem(cause: unknown): void {
  problems.push(getErrorMessage(cause));
  log(`problem: ${getErrorMessage(cause)}`);
}

/** The schedule follows the data, because its first restore test starts immediately. */
async function createCluster({ manifest }: ProductionSandbox): Promise<void> {
  const [cluster, schedule, user] = loadProductionExample(namespace, manifest);
  const backup = { ...cluster.spec?.backup, archive: { keep: "1h" } };
  // As in the example, the buffer pool gets half of the memory.
  const resources = { requests: { cpu: "100m", memory: "2Gi" }, limits: { memory: "2Gi" } };
  await applyManifests([
    { ...cluster, spec: { ...cluster.spec, backup, resources } },
    user,
    SYSBENCH_USER,
    ADMINISTRATOR,
  ]);
  await waitForHealthyCluster(ENDURANCE_CLUSTER, { deadlineMs: RECOVERY_TIMEOUT_MS });
  await kubectl(["-n", namespace, "wait", "mysqlusers", "--all", "--for=condition=Ready", "--timeout=25s"]);
  await runTimedStep(`${gib} GiB loaded`, () => loadDataset(documents));
  const restoreTest = {
    schedule: `${Math.ceil(backupMinutes / 2)}-59/${2 * backupMinutes} * * * *`,
    assertion: { database: "app", sql: buildCompletenessQuery(documents) },
  };
  const timing = { schedule: `*/${backupMinutes} * * * *`, keep: { last: 2 }, restoreTest };
  await applyManifests([{ ...schedule, spec: { ...schedule.spec, ...timing } }]);
}

async function runLoadAndIncidents(writers: WriteLoadGenerator, sandbox: ProductionSandbox) {
  const start = await waitForHealthyCluster(ENDURANCE_CLUSTER, { deadlineMs: RECOVERY_TIMEOUT_MS });
  const observer = new EnduranceObserver(getPrimaryAndTerm(start).term);
  const command = [
    process.execPath,
    "--import",
    "tsx",
    join(__dirname, "applicationLoad.ts"),
    `${seed}`,
    `${documents}`,
  ];
  const load = spawnInNetns(SANDBOX_CONTROL_PLANE.netns, command, {
    cwd: CHECKOUT_ROOT,
  });
  load.stderr?.pipe(process.stderr);
  const loadExit = once(load, "close");
  const loadResults: LoadTaskResult[] = [];
  createInterface(load.stdout!).on("line", (line) => loadResults.push(JSON.parse(line) as LoadTaskResult));

  await waitFor("the load to start", { deadlineMs: 3 * MINUTE_MS }, () =>
    loadResults.length > 0 ? { value: undefined } : "no task has finished",
  );

  const incidents: FinishedIncident[] = [];
  const startedAtMs = Date.now();
  let isRunning = true;
  const waitUntilOffset = (offsetMs: number) => sleep(Math.max(0, startedAtMs + offsetMs - Date.now()));
  // A poll fails while an incident affects what it reads.
  const poll = async (intervalMs: number, read: () => Promise<void>): Promise<void> => {
    while (isRunning) await Promise.all([read().catch(() => undefined), sleep(intervalMs)]);
  };
  const polls = [
    poll(2_000, () => observer.pollTerm()),
    poll(Math.min(MINUTE_MS, runMs / 30), () => observer.pollObjects()),
  ];
  try {
    for (const plan of planIncidents(seed, runMs, incidentIntervalMs)) {
      const { kind, offsetMs, targetRole, durationMs, rotates } = plan;
      await waitUntilOffset(offsetMs);
      const details = [targetRole, durationMs > 0 && `${durationMs} ms`, rotates && `rotating ${rotates}`];
      log([kind, ...details.filter(Boolean)].join(", "));
      incidents.push(await runIncident(plan, sandbox.storePid, recordProblem));
    }
    await waitUntilOffset(runMs);
    if (isFullRun)
      await runTimedStep("the archive was pruned", () => waitForPruning(sandbox, observer)).catch(
        recordProblem,
      );
  } finally {
    isRunning = false;
    load.stdin?.end();
    await Promise.all([loadExit, ...polls]);
  }
  return { startedAtMs, endedAtMs: Date.now(), incidents, observer, loadResults, writes: writers.entries() };
}

/** Waits until the first backup has expired, and the first segment has left the store. */
function waitForPruning({ bucketDirectory }: ProductionSandbox, observer: EnduranceObserver): Promise<void> {
  return waitFor("the archive to be pruned", { deadlineMs: 30 * MINUTE_MS, intervalMs: 10_000 }, () => {
    const [firstBackup = ""] = observer.backupPhases.keys();
    if (!observer.deletedBackups.has(firstBackup)) return `the recovery window still needs ${firstBackup}`;
    const files = readdirSync(bucketDirectory, { recursive: true, encoding: "utf8" });
    const first = Math.min(...files.flatMap((file) => /\/(\d{10})\.json$/.exec(file)?.[1] ?? []).map(Number));
    return first > 1 && first < Infinity ? { value: undefined } : `the first segment is ${first}`;
  });
}

async function checkRecoveryWindow(written: WriterRunLog): Promise<void> {
  const finalRows = await readWrittenRows(ENDURANCE_CLUSTER, { run: written.run, documents, instances: 3 });
  const random = createSeededRandom(seed);
  const pending = Array.from({ length: recoveryPoints }, (_, index) => index + 1).values();
  const restorePending = async (): Promise<void> => {
    for (const point of pending) {
      const check = { name: `restored-${point}`, fraction: random(), documents, log: written, finalRows };
      await runTimedStep(`recovery ${point}`, () => checkRecoveryPoint(check)).then(log, recordProblem);
    }
  };
  await Promise.all(Array.from({ length: CONCURRENT_RESTORES }, restorePending));
}

/** Prints and writes the results, and adds what they show to `problems`. */
function report(record: EnduranceRecord, data: DataConsistencyReport): void {
  const { observer, startedAtMs, endedAtMs, incidents, notifications } = record;
  const trends = listUsageTrends(observer.usage, startedAtMs, endedAtMs);
  const rows = buildAvailabilityRows(record);
  const falseFailovers = listElectionsWithoutIncident(record).length;
  const alerts = new Set(notifications.map(({ labels }) => `${labels["alertname"]} (${labels["severity"]})`));
  [
    ...formatTextTable(
      ["", "unit", "n", "p50", "max"],
      rows.map(({ row, unit, n, p50, max }) => [row, unit, n, p50, max].map(String)),
      [2, 3, 4],
    ),
    ...formatTextTable(
      ["", "unit", "third quarter", "last quarter"],
      trends.map((one) => [one.subject, one.unit, one.thirdQuarterMedian, one.lastQuarterMedian].map(String)),
      [2, 3],
    ),
    `elections: ${observer.elections.length}, of which ${falseFailovers} had no incident`,
    `backups: ${observer.backupPhases.size}, of which ${observer.deletedBackups.size} were deleted`,
    `restore tests: ${observer.restoreTests.size}`,
    `alerts: ${[...alerts].join(", ") || "none"}`,
    formatConsistencyReport(data),
  ].forEach(printProgressLine);

  const lostAndDivergent = { lost: data.lost.length, divergent: data.divergent.length };
  writeBenchmarkResult({
    name: "endurance",
    seed,
    rows,
    ...lostAndDivergent,
    falseFailovers,
    faults: incidents.length,
  });
  const details = {
    ...record,
    writes: undefined,
    observer: undefined,
    elections: observer.elections,
    usage: observer.usage,
  };
  writeFileSync(join(TEST_OUTPUT_DIRECTORY, "endurance-details.json"), JSON.stringify(details));

  if (!isDataConsistent(data)) problems.push(formatConsistencyReport(data));
  problems.push(...listUnexplainedEvents(record), ...listScheduleProblems(record, isFullRun ? 3 : 1));
  if (!isFullRun)
    return printProgressLine(`pruning and growth are checked only in a run of ${FULL_RUN_MINUTES} minutes`);
  problems.push(...trends.flatMap(({ problem }) => problem ?? []));
}

async function main(): Promise<void> {
  await ensureInstalledInSandbox(runTimedStep);
  await deleteNamespace(namespace, RECOVERY_TIMEOUT_MS);
  await installSysbench();
  const monitoring = await startDrillMonitoring({ shortensRules: false });
  let sandbox: ProductionSandbox | undefined;
  try {
    // Besides the data, each volume holds the binary logs of the whole run.
    sandbox = await prepareProductionExample(namespace, `${Math.ceil(3 * gib + minutes / 25) + 1}Gi`);
    await createCluster(sandbox);
    const writers = await WriteLoadGenerator.start(ENDURANCE_CLUSTER, {
      writers: 4,
      pauseMs: 100,
      maxMs: runMs + 60 * MINUTE_MS,
    });
    const run = await runLoadAndIncidents(writers, sandbox).finally(() => writers.stop());
    const written = { run: writers.run, entries: writers.entries() };
    const data = await checkDataConsistency(ENDURANCE_CLUSTER, [written], {
      deadlineMs: RECOVERY_TIMEOUT_MS,
    });
    report({ ...run, notifications: monitoring.alertmanager.notifications }, data);
    await checkRecoveryWindow(written);
    if (problems.length > 0) throw new Error(problems.join("\n"));
    if (isFullRun) publishBenchmarkResult("endurance");
    writers.deleteLog();
    await deleteNamespace(namespace, RECOVERY_TIMEOUT_MS);
  } finally {
    await Promise.all([monitoring.close(), sandbox?.close()]);
  }
}

main().catch((cause: unknown) => reportCommandFailure(cause, SANDBOX_TROUBLESHOOTING_HINTS));
