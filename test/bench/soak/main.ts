/**
 * `make bench-soak MINUTES=120 CPU=90`: runs writers while the simulation keeps CPU utilisation at the given
 * percentage (LEDGER=1 records its schedules). No fault is injected, so there must be no election, and every
 * acknowledged row must reach every instance. Writes out/soak.json.
 */
import { formatCount } from "../../../utils/formatCount";
import { waitForHealthyCluster, type ClusterRef } from "../../kit/cluster/read";
import { applyExampleCluster } from "../../kit/cluster/create";
import { getPrimaryAndTerm } from "../../kit/faults/incident";
import { ensureInstalledInSandbox } from "../../kit/cluster/install";
import {
  publishBenchmarkResult,
  summariseMeasurements,
  writeBenchmarkResult,
  type BenchmarkResultRow,
} from "../../kit/command/result";
import { readPositiveNumberFromEnv } from "../../kit/command/environment";
import {
  printCompletedStep,
  reportCommandFailure,
  SANDBOX_TROUBLESHOOTING_HINTS,
  printProgressLine,
  runTimedStep,
} from "../../kit/command/terminal";
import {
  isDataConsistent,
  checkDataConsistency,
  formatConsistencyReport,
} from "../../kit/clients/consistency";
import {
  buildUsageRows,
  formatUsageTable,
  sampleClusterUsage,
  type ClusterUsageSample,
} from "../clusterUsage";
import { WriteLoadGenerator } from "../../kit/clients/writers";
import { BackgroundCpuLoad } from "./cpuLoad";

const CLUSTER: ClusterRef = { namespace: "default", name: "shop" };
const CLIENTS = { writers: 4, pauseMs: 50 } as const;
const SPARE_MS = 10 * 60_000;

async function main(): Promise<void> {
  const minutes = readPositiveNumberFromEnv("MINUTES", 120);
  const cpu = readPositiveNumberFromEnv("CPU", 90);
  if (process.env["INSTALL"] !== "0") await ensureInstalledInSandbox(runTimedStep);
  await applyExampleCluster(CLUSTER.namespace);
  const start = await runTimedStep("waiting for cluster shop to become healthy", () =>
    waitForHealthyCluster(CLUSTER, { deadlineMs: 180_000 }),
  );
  const writers = await WriteLoadGenerator.start(CLUSTER, { ...CLIENTS, maxMs: minutes * 60_000 + SPARE_MS });
  const cpuLoad = new BackgroundCpuLoad(cpu / 100, process.env["LEDGER"] === "1");
  let series: ClusterUsageSample[];
  try {
    const watched = { ...CLUSTER, pods: start.pods, term: getPrimaryAndTerm(start).term };
    series = await sampleClusterUsage(watched, minutes * 60_000);
  } finally {
    const { tally } = await cpuLoad.end();
    printProgressLine(`background simulation: ${tally.schedules} schedules, ${tally.failures.length} failed`);
    const totals = await writers.stop();
    printProgressLine(
      `clients: ${totals.acknowledged} acknowledged, ${totals.unknown} unknown, ${JSON.stringify(totals.errors)}`,
    );
  }
  const end = await waitForHealthyCluster(CLUSTER, { deadlineMs: 180_000 });
  const resultRows = [...buildMachineCpuRows(cpuLoad.utilisationSamples), ...buildUsageRows(series)];
  await reportResults({
    resultRows,
    writers,
    falseFailovers: getPrimaryAndTerm(end).term - getPrimaryAndTerm(start).term,
    minutes,
  });
}

const buildMachineCpuRows = (shares: readonly number[]): BenchmarkResultRow[] =>
  summariseMeasurements(
    "machine CPU",
    "%",
    shares.map((share) => share * 100),
  );

interface SoakRun {
  readonly resultRows: readonly BenchmarkResultRow[];
  readonly writers: WriteLoadGenerator;
  readonly falseFailovers: number;
  readonly minutes: number;
}

async function reportResults({ resultRows, writers, falseFailovers, minutes }: SoakRun): Promise<void> {
  const dataCheck = await checkDataConsistency(CLUSTER, [{ run: writers.run, entries: writers.entries() }]);
  formatUsageTable(resultRows).forEach(printProgressLine);
  const { length: lost } = dataCheck.lost;
  const { length: divergent } = dataCheck.divergent;
  const path = writeBenchmarkResult({ name: "soak", rows: resultRows, lost, divergent, falseFailovers });
  publishBenchmarkResult("soak");
  if (!isDataConsistent(dataCheck)) throw new Error(formatConsistencyReport(dataCheck));
  printCompletedStep(formatConsistencyReport(dataCheck));
  printCompletedStep(`term changes in ${minutes} min: ${falseFailovers}; results: ${path}`);
  writers.deleteLog();
  if (falseFailovers > 0)
    throw new Error(
      `the cluster held ${formatCount(falseFailovers, "election")} without a fault; check the agent logs`,
    );
}

main().catch((cause: unknown) => reportCommandFailure(cause, SANDBOX_TROUBLESHOOTING_HINTS));
