/**
 * `make bench-cost`: measures commit throughput and latency with 1, 8 and 32 writers on four setups:
 * Porpoise, a standalone mysqld, three semi-synchronous servers without agents, and Group Replication. A
 * second set of semi-synchronous servers shows how much two identical setups differ. The
 * setups are interleaved (ROUNDS=40 of MS=2000 each). It then measures an idle Porpoise cluster (IDLE_S=60).
 * Writes out/cost.json and docs/figures/cost.json.
 */
import { MYSQL_PORT } from "../../../api/wire/agent";
import { BASELINE_APP_USER, BASELINE_DATABASE } from "../group/config";
import { GroupReplicationBaseline } from "../group/group";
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
  formatTextTable,
} from "../../kit/command/terminal";
import { PorpoiseTrialCluster } from "../trials/porpoise";
import type { ClientConnectionOptions } from "../trials/trialCluster";
import { sleep } from "../../kit/waits";
import { measureApiCallRate, measureIdleCluster } from "./idle";
import { WriteLoadProcess } from "./loadProcess";
import { createBaselineServers } from "./baseline";
import { measureCpuUtilisation, startCpuMeter, waitForIdleCpu } from "./cpuIdle";
import { scheduleThroughputRound, computeThroughputRatios, type ThroughputSample } from "./rounds";

const WRITERS = [1, 8, 32] as const;
const SETUP_NAMES = ["porpoise", "alone", "semi-sync", "semi-sync-control", "group-replication"] as const;
type SetupName = (typeof SETUP_NAMES)[number];
const COMPARISONS: readonly (readonly [SetupName, SetupName])[] = [
  ...SETUP_NAMES.slice(1).map((to) => ["porpoise", to] as const),
  ["semi-sync-control", "semi-sync"],
];
const WARM_MS = 1_000;
/** Newly created servers are still doing background work. */
const INITIAL_SETTLE_MS = 10_000;

interface Setups {
  readonly targets: Readonly<Record<SetupName, ClientConnectionOptions>>;
  readonly porpoise: PorpoiseTrialCluster;
  readonly removeBaselines: () => Promise<void>;
}

async function main(): Promise<void> {
  const rounds = readPositiveNumberFromEnv("ROUNDS", 40);
  const durationMs = readPositiveNumberFromEnv("MS", 2_000);
  const idleMs = readPositiveNumberFromEnv("IDLE_S", 60) * 1000;
  await ensureInstalledInSandbox(runTimedStep);
  const baselineCalls = await runTimedStep("measuring API calls without a MySQL cluster", () =>
    measureApiCallRate(Math.min(idleMs, 30_000)),
  );
  const setups = await createSetups();
  const samples: ThroughputSample[] = [];
  try {
    await compareThroughput(setups, { rounds, durationMs }, samples);
    await setups.removeBaselines();
    await sleep(10_000); // Lets Kubernetes finish cleaning up the deleted objects.
    const pods = await setups.porpoise.listPods();
    const idle = await runTimedStep("measuring the idle cluster", () =>
      Promise.all([measureIdleCluster("bench-porpoise", pods, idleMs), measureApiCallRate(idleMs)]),
    );
    const calls = idle[1].perSecond - baselineCalls.perSecond;
    publish([
      ...buildResultRows(samples),
      ...idle[0],
      ...summariseMeasurements("API calls of the cluster", "1/s", [calls]),
    ]);
  } finally {
    await setups.porpoise.remove();
  }
}

async function createSetups(): Promise<Setups> {
  const porpoise = await runTimedStep("creating the Porpoise cluster", () => PorpoiseTrialCluster.start());
  const alone = await runTimedStep("creating a standalone MySQL server", () =>
    createBaselineServers("alone", 1),
  );
  const three = await runTimedStep("creating three semi-synchronous MySQL servers", () =>
    createBaselineServers("semi-sync", 3),
  );
  const control = await runTimedStep("creating three more as a control", () =>
    createBaselineServers("semi-sync-control", 3),
  );
  const group = await runTimedStep("creating the Group Replication baseline", () =>
    GroupReplicationBaseline.create(),
  );
  await group.applyProfile("tuned"); // Disables flow control, so that writers are not throttled.
  const { host, password, ca } = group.access;
  const groupTarget = { host, password, ca, user: BASELINE_APP_USER, database: BASELINE_DATABASE };
  return {
    targets: {
      porpoise: porpoise.target,
      alone: alone.target,
      "semi-sync": three.target,
      "semi-sync-control": control.target,
      "group-replication": groupTarget,
    },
    porpoise,
    removeBaselines: async () =>
      void (await Promise.all([alone, three, control, group].map((one) => one.remove()))),
  };
}

async function compareThroughput(
  { targets }: Setups,
  { rounds, durationMs }: { readonly rounds: number; readonly durationMs: number },
  samples: ThroughputSample[],
): Promise<void> {
  const loader = new WriteLoadProcess();
  try {
    await sleep(INITIAL_SETTLE_MS);
    const idleUtilisation = await measureCpuUtilisation(INITIAL_SETTLE_MS);
    for (let round = 0; round < rounds; round++) {
      for (const [setupName, writers] of scheduleThroughputRound(SETUP_NAMES, WRITERS, round)) {
        const readCpuMs = startCpuMeter(idleUtilisation);
        const { commitsPerSecond, latencyMs, totalCommits } = await loader.runLoad({
          ...targets[setupName],
          port: MYSQL_PORT,
          writers,
          warmUpMs: WARM_MS,
          durationMs,
        });
        const untilIdleMs = await waitForIdleCpu(idleUtilisation);
        const cpuMsPerCommit = readCpuMs() / totalCommits;
        const { p50: p50Ms, p99: p99Ms } = latencyMs;
        samples.push({
          setupName,
          writers,
          round,
          commitsPerSecond,
          p50Ms,
          p99Ms,
          untilIdleMs,
          cpuMsPerCommit,
        });
        printProgressLine(
          `${round + 1}/${rounds}  ${setupName.padEnd(18)} ${String(writers).padStart(2)} writers  ${commitsPerSecond} /s  p50 ${p50Ms} p99 ${p99Ms} ms  idle after ${untilIdleMs} ms`,
        );
      }
    }
  } finally {
    loader.end();
  }
}

/** Summarises the rounds for each setup and writer count. */
function buildResultRows(samples: readonly ThroughputSample[]): BenchmarkResultRow[] {
  return WRITERS.flatMap((writers) => {
    const writersLabel = `${writers} writer${writers === 1 ? "" : "s"}`;
    const own = SETUP_NAMES.flatMap((setupName) => {
      const matching = samples.filter((one) => one.setupName === setupName && one.writers === writers);
      const name = `${setupName}, ${writersLabel}`;
      const values = (key: Exclude<keyof ThroughputSample, "setupName">) =>
        matching.flatMap((one) => one[key] ?? []);
      return [
        ...summariseMeasurements(`${name}: commits`, "1/s", values("commitsPerSecond")),
        ...summariseMeasurements(`${name}: latency p50`, "ms", values("p50Ms")),
        ...summariseMeasurements(`${name}: latency p99`, "ms", values("p99Ms")),
        ...summariseMeasurements(`${name}: CPU per commit`, "ms", values("cpuMsPerCommit")),
        ...summariseMeasurements(`${name}: until the cores rest`, "ms", values("untilIdleMs")),
      ];
    });
    const compared = COMPARISONS.flatMap(([of, to]) => {
      const name = `${of} / ${to}, ${writersLabel}`;
      return [
        ...summariseMeasurements(name, "ratio", computeThroughputRatios(samples, [of, to], writers)),
        ...summariseMeasurements(
          `${name}: CPU per commit`,
          "ratio",
          computeThroughputRatios(samples, [of, to], writers, "cpuMsPerCommit"),
        ),
      ];
    });
    return [...own, ...compared];
  });
}

function publish(rows: readonly BenchmarkResultRow[]): void {
  const path = writeBenchmarkResult({ name: "cost", rows });
  publishBenchmarkResult("cost");
  const cells = rows.map((one) => [one.row, one.unit, ...[one.n, one.p50, one.max].map(String)]);
  for (const line of formatTextTable(["", "unit", "n", "p50", "max"], cells, [2, 3, 4]))
    printProgressLine(line);
  printCompletedStep(`results: ${path}`);
}

main()
  .catch((cause: unknown) => reportCommandFailure(cause, SANDBOX_TROUBLESHOOTING_HINTS))
  .finally(() => process.exit());
