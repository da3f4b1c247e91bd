/**
 * `make bench-controller`: measures the resource usage and latency of one controller with SIZES=10,100,1000
 * three-instance clusters, using a real API server and fake pods (test/kit/apiserver/fakeKubelet.ts). Each
 * size has SETTLE_MINUTES=4 in which the clusters become idle, MINUTES=1 of measured idle time and CHANGES=100
 * changes, and SEED selects the clusters to change. Writes out/controller.json and docs/figures/controller.json.
 *
 * BASELINE=9a3ef729a repeats the largest size with that commit's controller, on an API server of its own, and adds
 * its rows. The idle CPU is measured in two alternating pairs. BASELINE=none skips all that, and
 * ONLY=idle skips the other measurements.
 */
import {
  publishBenchmarkResult,
  writeBenchmarkResult,
  type BenchmarkResultRow,
} from "../../kit/command/result";
import { readChoiceFromEnv, readPositiveNumberFromEnv } from "../../kit/command/environment";
import { reportCommandFailure, printProgressLine, runTimedStep } from "../../kit/command/terminal";
import {
  measureAdmissionLatency,
  measureChangeLatency,
  measureClusterCreation,
  measureControllerRestart,
  measureIdleController,
  measureConcurrentChanges,
  waitForIdleController,
  type ControllerBenchmarkOptions,
} from "./phases";
import { computeGrowthRatios } from "./growth";
import { compareIdleCpu } from "./idleCpu";
import { TestInstallation } from "../../kit/apiserver/installation";

const ADMISSION_MS = 8_000;

async function main(): Promise<void> {
  const sizes = (process.env["SIZES"] || "10,100,1000").split(",").map(Number);
  const seed = readPositiveNumberFromEnv("SEED", 5);
  const baseline = process.env["BASELINE"] || "9a3ef729a";
  const rows: BenchmarkResultRow[] = [];
  for (const clusterCount of sizes) {
    const options = {
      clusterCount,
      settleMs: readPositiveNumberFromEnv("SETTLE_MINUTES", 4) * 60_000,
      isIdleOnly: readChoiceFromEnv<"all" | "idle">("ONLY", "all", { all: true, idle: true }) === "idle",
      idleMs: readPositiveNumberFromEnv("MINUTES", 1) * 60_000,
      changeCount: readPositiveNumberFromEnv("CHANGES", 100),
    };
    const isCompared = baseline !== "none" && clusterCount === Math.max(...sizes);
    rows.push(
      ...(await (isCompared ? compareWithBaseline(options, seed, baseline) : measureCheckout(options, seed))),
    );
  }
  rows.push(...computeGrowthRatios(rows, sizes));
  const path = writeBenchmarkResult({ name: "controller", seed, rows });
  publishBenchmarkResult("controller");
  printProgressLine(`${path}, docs/figures/controller.json`);
}

/** Creating the clusters takes much longer than measuring them, so each installation serves both pairs. */
async function compareWithBaseline(
  options: ControllerBenchmarkOptions,
  seed: number,
  baseline: string,
): Promise<BenchmarkResultRow[]> {
  return withInstallation(options, baseline, async (installation, phase) => {
    const measureIdle = () => phase("idle", () => measureIdleController(installation, options));
    const created = await phase("cluster creation", () => measureClusterCreation(installation, options));
    const first = await measureIdle();
    await installation.operator.controller?.stop("SIGKILL");
    let repeated: BenchmarkResultRow[] = [];
    const current = await measureCheckout(options, seed, (rows) => (repeated = rows));
    await installation.operator.restartController();
    const restarted = await phase("restart", () => measureControllerRestart(installation, options));
    await waitForIdleController(installation, options.clusterCount);
    const pairs = [
      { released: first, current },
      { released: await measureIdle(), current: repeated },
    ];
    const idle = compareIdleCpu(pairs, options.clusterCount, baseline);
    console.log(`\n${idle.table}\n`);
    const released = [...created, ...first, ...restarted];
    return [...current, ...released.map((one) => ({ ...one, row: `${baseline} ${one.row}` })), ...idle.rows];
  });
}

/** @param onRepeatedIdle receives a second measurement of the idle controller */
const measureCheckout = (
  options: ControllerBenchmarkOptions,
  seed: number,
  onRepeatedIdle?: (rows: BenchmarkResultRow[]) => unknown,
): Promise<BenchmarkResultRow[]> =>
  withInstallation(options, undefined, async (installation, phase) => {
    const rows = [
      ...(await phase("cluster creation", () => measureClusterCreation(installation, options))),
      ...(await phase("idle", () => measureIdleController(installation, options))),
    ];
    onRepeatedIdle?.(
      await phase("idle again", () => measureIdleController(installation, { ...options, settleMs: 0 })),
    );
    if (options.isIdleOnly) return rows;
    const measureAdmission = (clients: number) => () =>
      measureAdmissionLatency(installation, options, clients, ADMISSION_MS);
    return [
      ...rows,
      ...(await phase("changes", () => measureChangeLatency(installation, options, seed))),
      ...(await phase("concurrent changes", () => measureConcurrentChanges(installation, options))),
      ...(await phase("admission, 1 client", measureAdmission(1))),
      ...(await phase("admission, 8 clients", measureAdmission(8))),
      ...(await phase("restart", () => measureControllerRestart(installation, options))),
    ];
  });

/** Runs one measurement, and prints its rows. */
type PhaseRunner = (name: string, work: () => Promise<BenchmarkResultRow[]>) => Promise<BenchmarkResultRow[]>;

async function withInstallation(
  { clusterCount }: ControllerBenchmarkOptions,
  releaseCommit: string | undefined,
  measure: (installation: TestInstallation, phase: PhaseRunner) => Promise<BenchmarkResultRow[]>,
): Promise<BenchmarkResultRow[]> {
  const label = `${releaseCommit ?? "current"}, ${clusterCount}`;
  const installation = await runTimedStep(
    `${label}: starting the API server, controller, webhooks and nodes`,
    () => TestInstallation.start(clusterCount, { releaseCommit }),
  );
  try {
    return await measure(installation, async (name, work) => {
      const rows = await runTimedStep(`${label}: ${name}`, work);
      for (const { row, unit, n, p50, p99 } of rows)
        printProgressLine(`${row.padEnd(52)} ${n > 1 ? `p50 ${p50}, p99 ${p99}, n ${n}` : p50} ${unit}`);
      return rows;
    });
  } finally {
    await installation.stop();
  }
}

main().catch((cause: unknown) => {
  reportCommandFailure(cause, []);
  process.exitCode = 1;
});
