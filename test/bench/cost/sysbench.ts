/**
 * `make bench-sysbench`: compares Porpoise with three semi-synchronous servers without agents, using sysbench's
 * oltp_read_write. The two alternate (ROUNDS=20 of DURATION_S=5 each). Writes docs/figures/sysbench.json.
 */
import { installSysbench, runSysbench } from "../../kit/clients/sysbench";
import { ensureInstalledInSandbox } from "../../kit/cluster/install";
import { readServiceEndpoints } from "../../kit/cluster/read";
import { readPositiveNumberFromEnv } from "../../kit/command/environment";
import {
  publishBenchmarkResult,
  summariseMeasurements,
  writeBenchmarkResult,
} from "../../kit/command/result";
import {
  SANDBOX_TROUBLESHOOTING_HINTS,
  printProgressLine,
  reportCommandFailure,
  runTimedStep,
} from "../../kit/command/terminal";
import { PorpoiseTrialCluster } from "../trials/porpoise";
import type { ClientConnectionOptions } from "../trials/trialCluster";
import { createBaselineServers } from "./baseline";
import { measureCpuUtilisation, waitForIdleCpu } from "./cpuIdle";
import { scheduleThroughputRound } from "./rounds";

const THREADS = 8;
const SETUP_NAMES = ["porpoise", "semi-sync"] as const;
type BySetup<T> = Readonly<Record<(typeof SETUP_NAMES)[number], T>>;

async function main(): Promise<void> {
  await runTimedStep("installing sysbench", installSysbench);
  await ensureInstalledInSandbox(runTimedStep);
  const [porpoise, baseline] = await runTimedStep("creating both clusters", () =>
    Promise.all([PorpoiseTrialCluster.start(), createBaselineServers("semi-sync", 3)]),
  );
  try {
    // sysbench runs on the host, which reaches pods but not Services.
    const [host = ""] = (await readServiceEndpoints(porpoise.ref, "primary")).addresses;
    const rates = await compareThroughput({
      porpoise: { ...porpoise.target, host },
      "semi-sync": { ...baseline.target, host: baseline.sourceAddress },
    });
    publish(rates);
  } finally {
    await Promise.all([porpoise.remove(), baseline.remove()]);
  }
}

/** Returns the transactions per second of each round. Round 0 warms the caches and is not counted. */
async function compareThroughput(targets: BySetup<ClientConnectionOptions>): Promise<BySetup<number[]>> {
  const duration = `--time=${readPositiveNumberFromEnv("DURATION_S", 5)}`;
  const rates: BySetup<number[]> = { porpoise: [], "semi-sync": [] };
  const idleUtilisation = await measureCpuUtilisation(5_000);
  for (const name of SETUP_NAMES)
    await runTimedStep(`loading ${name}`, () => runSysbench(targets[name], ["prepare"]));
  for (let round = 0; round <= readPositiveNumberFromEnv("ROUNDS", 20); round++)
    for (const [name, threads] of scheduleThroughputRound(SETUP_NAMES, [THREADS], round)) {
      await waitForIdleCpu(idleUtilisation);
      const report = await runSysbench(targets[name], [duration, `--threads=${threads}`, "run"]);
      const rate = /transactions:\s+\d+\s+\(([\d.]+) per sec/.exec(report)?.[1];
      if (rate === undefined) throw new Error(`sysbench reported no transaction rate: ${report}`);
      printProgressLine(`round ${round}: ${name}: ${rate} transactions per second`);
      if (round > 0) rates[name].push(Number(rate));
    }
  return rates;
}

function publish(rates: BySetup<readonly number[]>): void {
  const ratios = rates.porpoise.map((rate, round) => rate / (rates["semi-sync"][round] ?? NaN));
  const rows = [
    ...SETUP_NAMES.flatMap((name) => summariseMeasurements(`${name}: transactions`, "1/s", rates[name])),
    ...summariseMeasurements("porpoise / semi-sync", "ratio", ratios),
  ];
  writeBenchmarkResult({ name: "sysbench", rows });
  publishBenchmarkResult("sysbench");
  for (const { row, p50, n } of rows) printProgressLine(`${row}: ${p50} (median of ${n})`);
}

main()
  .catch((cause: unknown) => reportCommandFailure(cause, SANDBOX_TROUBLESHOOTING_HINTS))
  .finally(() => process.exit());
