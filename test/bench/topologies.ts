/**
 * Compares the topology and proxy variants (topologyVariants.ts), interleaved in one run. The argument
 * selects the benchmark; without one, both run.
 *
 * `failover` (the second half of `make bench-failover`) measures write downtime and lost acknowledged rows
 * for the scenarios in FORM_ROWS, in FORM_N=5 rounds of FORM_REPEAT=1 incidents each.
 * `cost` (the second half of `make bench-cost`) measures the throughput of 8 writers (ROUNDS=5 of MS=4000).
 * VARIANTS=witness,HAProxy compares only those variants with `raft`. ProxySQL needs PROXYSQL=path.
 *
 * Writes topologies-failover.json and topologies-cost.json to out/ and docs/figures.
 */
import { ensureInstalledInSandbox } from "../kit/cluster/install";
import {
  describeCurrentCommit,
  publishBenchmarkResult,
  summariseMeasurements,
  writeBenchmarkResult,
  type BenchmarkMeasurements,
} from "../kit/command/result";
import { readPositiveNumberFromEnv } from "../kit/command/environment";
import {
  printCompletedStep,
  reportCommandFailure,
  SANDBOX_TROUBLESHOOTING_HINTS,
  printProgressLine,
  runTimedStep,
} from "../kit/command/terminal";
import { getFirstErrorLine } from "../kit/errors";
import { createSeededRandom } from "../kit/random";
import { sleep } from "../kit/waits";
import { WriteLoadProcess } from "./cost/loadProcess";
import {
  TOPOLOGY_VARIANTS,
  TopologyVariantClusters,
  type ClusterWithClients,
  type TopologyVariant,
} from "./topologyVariants";
import { parseScenarioSelection, type FailoverScenarioName } from "./trials/scenarios";
import { runFailoverTrial } from "./trials/trial";

const WRITERS = 8;
const DEFAULT_SCENARIOS = "mysqld-sigkill-8-writers,node-lost,partition,switchover";

interface FailoverResults {
  readonly outagesMs: Map<string, number[]>;
  readonly lostRows: Map<string, number[]>;
  readonly anomalies: { divergent: number; falseFailovers: number };
}

async function main(): Promise<void> {
  const [, , benchmark] = process.argv;
  const rows = parseScenarioSelection(process.env["FORM_ROWS"] ?? DEFAULT_SCENARIOS);
  const n = readPositiveNumberFromEnv("FORM_N", 5);
  const rounds = readPositiveNumberFromEnv("ROUNDS", 5);
  const durationMs = readPositiveNumberFromEnv("MS", 4_000);
  const incidents = Array.from({ length: readPositiveNumberFromEnv("FORM_REPEAT", 1) }, () => rows).flat();
  const random = createSeededRandom(readPositiveNumberFromEnv("SEED", Date.now() % 100_000));
  await ensureInstalledInSandbox(runTimedStep);
  const clusters = await TopologyVariantClusters.start();
  const results: FailoverResults = {
    outagesMs: new Map(),
    lostRows: new Map(),
    anomalies: { divergent: 0, falseFailovers: 0 },
  };
  try {
    if (benchmark !== "failover") publishCost(await measureLoad(clusters, { rounds, durationMs }));
    for (const [at, [round, variant]] of scheduleRounds(benchmark === "cost" ? 0 : n).entries()) {
      printProgressLine(`round ${round + 1}: ${variant}`);
      const target = await clusters.applyVariant(variant);
      for (const name of incidents) await runAndRecordTrial(variant, name, results, { target, random });
      // Publishes after each complete round, so that an interrupted run keeps its results.
      if ((at + 1) % TOPOLOGY_VARIANTS.length === 0) publishDowntime(results, rows);
    }
  } finally {
    await runTimedStep("deleting the clusters", () => clusters.remove());
  }
}

/** Each round includes every variant and starts with a different one. */
const scheduleRounds = (rounds: number): readonly (readonly [number, TopologyVariant])[] =>
  Array.from({ length: rounds }, (_, round) =>
    TOPOLOGY_VARIANTS.map(
      (_form, at) => [round, TOPOLOGY_VARIANTS[(at + round) % TOPOLOGY_VARIANTS.length] ?? "raft"] as const,
    ),
  ).flat();

async function measureLoad(
  clusters: TopologyVariantClusters,
  { rounds, durationMs }: { readonly rounds: number; readonly durationMs: number },
): Promise<Map<TopologyVariant, number[]>> {
  const perSecond = new Map<TopologyVariant, number[]>();
  const loader = new WriteLoadProcess();
  try {
    for (const [round, variant] of scheduleRounds(rounds)) {
      const { subject, clients } = await clusters.applyVariant(variant);
      const found = await loader.runLoad({
        ...subject.target,
        port: clients.port,
        writers: WRITERS,
        warmUpMs: 1_000,
        durationMs,
      });
      printProgressLine(`round ${round + 1}: ${variant}: ${found.commitsPerSecond} commits per second`);
      appendValue(perSecond, variant, found.commitsPerSecond);
      await sleep(1_500);
    }
  } finally {
    loader.end();
  }
  return perSecond;
}

function appendValue<K>(to: Map<K, number[]>, key: K, value: number): void {
  to.set(key, [...(to.get(key) ?? []), value]);
}

async function runAndRecordTrial(
  variant: TopologyVariant,
  scenario: FailoverScenarioName,
  results: FailoverResults,
  { target, random }: { readonly target: ClusterWithClients; readonly random: () => number },
): Promise<void> {
  const key = `${variant}, ${scenario}`;
  try {
    const { record } = await runFailoverTrial({
      scenario,
      ...target,
      random,
      commit: describeCurrentCommit(),
    });
    printProgressLine(`${key}: ${record.outageMs} ms, ${record.lost} of ${record.acknowledged} rows lost`);
    printProgressLine(`  phases in ms: ${JSON.stringify(record.phasesMs ?? {})}`);
    if (record.outageMs !== undefined) appendValue(results.outagesMs, key, record.outageMs);
    appendValue(results.lostRows, key, record.lost);
    results.anomalies.divergent += record.divergent;
    results.anomalies.falseFailovers += record.falseFailovers;
  } catch (cause) {
    printProgressLine(`${key}: failed: ${getFirstErrorLine(cause)}`);
    process.exitCode = 1;
    await target.subject.repair();
  }
}

function publishCost(perSecond: ReadonlyMap<TopologyVariant, readonly number[]>): void {
  const baseline = perSecond.get("raft") ?? [];
  const rows = TOPOLOGY_VARIANTS.flatMap((variant) => {
    const rates = perSecond.get(variant) ?? [];
    const ratios = rates.map((rate, round) => rate / (baseline[round] ?? NaN));
    return [
      ...summariseMeasurements(`${variant}: commits`, "1/s", rates),
      ...summariseMeasurements(`${variant}: commits / raft`, "ratio", ratios),
    ];
  });
  publish({ name: "topologies-cost", rows });
}

function publishDowntime(
  { outagesMs, lostRows, anomalies }: FailoverResults,
  names: readonly FailoverScenarioName[],
): void {
  const listKeys = (variant: TopologyVariant): string[] => names.map((name) => `${variant}, ${name}`);
  const rows = TOPOLOGY_VARIANTS.flatMap(listKeys).flatMap((key) => [
    ...summariseMeasurements(key, "ms", outagesMs.get(key) ?? []),
    ...summariseMeasurements(`${key}: acknowledged and lost`, "rows", lostRows.get(key) ?? []),
  ]);
  const losslessKeys = TOPOLOGY_VARIANTS.filter((variant) => variant !== "async").flatMap(listKeys);
  const unexpectedlyLost = losslessKeys.flatMap((key) => lostRows.get(key) ?? []).reduce((a, b) => a + b, 0);
  const faults = [...lostRows.values()].flat().length;
  publish({ name: "topologies-failover", rows, faults, lost: unexpectedlyLost, ...anomalies });
  if (unexpectedlyLost > 0)
    throw new Error("acknowledged rows were lost in a topology whose commits wait for other members");
}

function publish(result: BenchmarkMeasurements): void {
  const path = writeBenchmarkResult(result);
  // A partial run must not replace the published results of a full run.
  if (!process.env["FORM_ROWS"] && !process.env["VARIANTS"]) publishBenchmarkResult(result.name);
  for (const { row: name, p50, max, n, unit } of result.rows)
    printProgressLine(`${name}: ${p50} ${unit} (max ${max}, n=${n})`);
  printCompletedStep(`results: ${path}`);
}

main()
  .catch((cause: unknown) => reportCommandFailure(cause, SANDBOX_TROUBLESHOOTING_HINTS))
  .finally(() => process.exit());
