/**
 * `make bench-failover-quick N=20`: kills the primary's mysqld N times under 8 writers and writes
 * out/failover-sigkill.json. FAULT=pod-deleted, node-lost or node-drained selects another fault and writes
 * out/failover-<fault>.json.
 */
import { waitForHealthyCluster, type ClusterRef } from "../kit/cluster/read";
import { applyExampleCluster } from "../kit/cluster/create";
import {
  PRIMARY_FAULT_INJECTORS,
  measureFaultImpact,
  getPrimaryAndTerm,
  type FaultImpact,
} from "../kit/faults/incident";
import { ensureInstalledInSandbox } from "../kit/cluster/install";
import { summariseMeasurements, writeBenchmarkResult } from "../kit/command/result";
import { createSeededRandom } from "../kit/random";
import { readChoiceFromEnv, readPositiveNumberFromEnv } from "../kit/command/environment";
import {
  printCompletedStep,
  reportCommandFailure,
  SANDBOX_TROUBLESHOOTING_HINTS,
  printProgressLine,
  formatMsAsSeconds,
  runTimedStep,
  formatTextTable,
} from "../kit/command/terminal";
import { isDataConsistent, checkDataConsistency, formatConsistencyReport } from "../kit/clients/consistency";
import { sleep } from "../kit/waits";
import { WriteLoadGenerator } from "../kit/clients/writers";

const FAULT = readChoiceFromEnv("FAULT", "mysqld-sigkill", PRIMARY_FAULT_INJECTORS);
const CLUSTER: ClusterRef = { namespace: "default", name: "shop" };
/** A seeded random pause after recovery keeps faults from synchronising with Porpoise's timers. */
const MAX_PAUSE_MS = 3000;

async function main(): Promise<void> {
  const runs = readPositiveNumberFromEnv("N", 20);
  const seed = readPositiveNumberFromEnv("SEED", Date.now() % 100_000);
  console.log(`seed ${seed}`);
  await ensureInstalledInSandbox(runTimedStep);
  await applyExampleCluster(CLUSTER.namespace);
  await runTimedStep("waiting for cluster shop to become healthy", () =>
    waitForHealthyCluster(CLUSTER, { deadlineMs: 180_000 }),
  );
  const writers = await WriteLoadGenerator.start(CLUSTER, { maxMs: 4 * 3600_000 });
  const incidents: FaultImpact[] = [];
  let falseFailovers = 0;
  try {
    const random = createSeededRandom(seed);
    let term = getPrimaryAndTerm(await waitForHealthyCluster(CLUSTER, { deadlineMs: 60_000 })).term;
    for (let i = 1; i <= runs; i++) {
      await sleep(random() * MAX_PAUSE_MS);
      const one = await measureFaultImpact(CLUSTER, writers, PRIMARY_FAULT_INJECTORS[FAULT]);
      incidents.push(one);
      falseFailovers += one.before.term - term + one.unexplainedElections;
      term = one.after.term + one.unexplainedElections;
      printIncident(i, runs, one);
    }
  } finally {
    const totals = await writers.stop();
    printProgressLine(
      `clients: ${totals.acknowledged} acknowledged, ${totals.unknown} unknown, errors ${JSON.stringify(totals.errors)}`,
    );
  }
  await reportResults({ seed, writers, incidents, falseFailovers });
}

function printIncident(
  i: number,
  runs: number,
  { outage, before, after, rejoin, healthyAfterMs }: FaultImpact,
): void {
  const downtime = outage ? `${String(outage.durationMs).padStart(5)} ms` : "WRITES DID NOT RESUME";
  const count = `${String(i).padStart(String(runs).length)}/${runs}`;
  printProgressLine(
    `${count}  ${downtime}  ${before.primary} -> ${after.primary}  ${rejoin.method}, healthy after ${formatMsAsSeconds(healthyAfterMs)}`,
  );
}

interface FailoverRun {
  readonly seed: number;
  readonly writers: WriteLoadGenerator;
  readonly incidents: readonly FaultImpact[];
  readonly falseFailovers: number;
}

async function reportResults({ seed, writers, incidents, falseFailovers }: FailoverRun): Promise<void> {
  const dataCheck = await checkDataConsistency(CLUSTER, [{ run: writers.run, entries: writers.entries() }]);
  const rows = [
    ...summariseMeasurements(
      FAULT,
      "ms",
      incidents.flatMap(({ outage }) => (outage ? [outage.durationMs] : [])),
    ),
    ...summariseMeasurements(
      `${FAULT}, each writer`,
      "ms",
      incidents.flatMap(({ writerGapsMs }) => writerGapsMs),
    ),
    ...summariseMeasurements(
      "healthy again",
      "ms",
      incidents.map(({ healthyAfterMs }) => healthyAfterMs),
    ),
  ];
  const path = writeBenchmarkResult({
    name: FAULT === "mysqld-sigkill" ? "failover-sigkill" : `failover-${FAULT}`,
    seed,
    rows,
    lost: dataCheck.lost.length,
    divergent: dataCheck.divergent.length,
    falseFailovers,
    faults: incidents.length,
  });
  const cells = rows.map((one) => [one.row, ...[one.n, one.p50, one.p95, one.p99, one.max].map(String)]);
  for (const line of formatTextTable(["ms", "n", "p50", "p95", "p99", "max"], cells, [1, 2, 3, 4, 5]))
    printProgressLine(line);
  if (!isDataConsistent(dataCheck)) throw new Error(formatConsistencyReport(dataCheck));
  if (incidents.some(({ outage }) => !outage)) throw new Error("writes did not resume after a fault");
  printCompletedStep(formatConsistencyReport(dataCheck));
  printCompletedStep(`additional elections: ${falseFailovers}; results: ${path}`);
  writers.deleteLog();
}

main().catch((cause: unknown) => reportCommandFailure(cause, SANDBOX_TROUBLESHOOTING_HINTS));
