/**
 * `make bench-logs`: compares throughput with each log of spec.logs and without logs in alternating periods
 * (ROUNDS=20 of MS=2000 each), then measures how long the agent takes to poll 10,000 statement digests. Needs
 * no sandbox. Writes out/logs.json and docs/figures/logs.json.
 */
import type { Connection } from "mysql2/promise";
import { StatementCostHistory } from "../../agent/diagnostics/statements/history";
import {
  publishBenchmarkResult,
  summariseMeasurements,
  writeBenchmarkResult,
  type BenchmarkResultRow,
} from "../kit/command/result";
import { readPositiveNumberFromEnv } from "../kit/command/environment";
import {
  printCompletedStep,
  reportCommandFailure,
  SANDBOX_TROUBLESHOOTING_HINTS,
  runTimedStep,
} from "../kit/command/terminal";
import type { LoopbackInstance } from "../kit/process/cluster";
import { applyLogsSpec, type ClusterLogsSpec } from "../kit/process/applyLogsSpec";
import { sleep } from "../kit/waits";
import { startRelaxedCluster } from "../kit/loopback/steps";
import { connectReaders, createStockTable, measureReadThroughput, rotate } from "./readLoad";

const LOG_VARIANTS: Readonly<Record<string, ClusterLogsSpec>> = {
  none: undefined,
  "slow statements": { slow: {} },
  audit: { audit: true },
  "all statements": { general: true },
};
const DIGESTS = 10_000;

async function main(): Promise<void> {
  const rounds = readPositiveNumberFromEnv("ROUNDS", 20);
  const ms = readPositiveNumberFromEnv("MS", 2_000);
  const cluster = await startRelaxedCluster({ subnet: 58, members: 1 });
  try {
    const primary = await cluster.waitForPrimary();
    await createStockTable(primary);
    const clients = await connectReaders(primary);
    const perSecond = new Map(Object.keys(LOG_VARIANTS).map((name) => [name, [] as number[]]));
    for (let round = 0; round < rounds; round += 1)
      for (const [name, logs] of rotate(Object.entries(LOG_VARIANTS), round)) {
        await applyLogsSpec(cluster, logs);
        await sleep(1_000);
        const rate = await runTimedStep(`round ${round + 1}: ${name}`, () =>
          measureReadThroughput(clients, ms),
        );
        perSecond.get(name)?.push(rate);
      }
    const rows = [
      ...buildThroughputRows(perSecond),
      ...(await runTimedStep(`polling ${DIGESTS} digests`, () => measureDigestPolls(primary, clients[0]))),
    ];
    const path = writeBenchmarkResult({ name: "logs", rows });
    publishBenchmarkResult("logs");
    printCompletedStep(
      `${rows.map(({ row: name, p50, unit }) => `${name}: ${p50} ${unit}`).join("; ")}; results: ${path}`,
    );
  } finally {
    await cluster.close();
  }
}

function buildThroughputRows(perSecond: ReadonlyMap<string, readonly number[]>): BenchmarkResultRow[] {
  const baseline = perSecond.get("none") ?? [];
  return [...perSecond].flatMap(([name, rates]) =>
    name === "none"
      ? summariseMeasurements("statements with no log", "1/s", rates)
      : summariseMeasurements(
          `${name} / no log`,
          "",
          rates.map((rate, round) => rate / (baseline[round] ?? NaN)),
        ),
  );
}

/** Times the poll that the agent runs every five minutes, against a full digest table. */
async function measureDigestPolls(
  primary: LoopbackInstance,
  client: Connection | undefined,
): Promise<BenchmarkResultRow[]> {
  for (let at = 0; at < DIGESTS; at += 1)
    await client?.query(`SELECT left_over AS c${at} FROM stock WHERE id = 1`);
  const runBatch = async (statements: readonly string[]) =>
    Promise.all(statements.map((statement) => primary.sql(statement)));
  const costHistory = new StatementCostHistory({
    diagnosticsSession: { runBatch },
    explain: async () => ({}),
  });
  await costHistory.topStatements();
  const times: number[] = [];
  for (let poll = 0; poll < 10; poll += 1) {
    const from = performance.now();
    await costHistory.topStatements();
    times.push(performance.now() - from);
  }
  return summariseMeasurements("a sample of the statement digests", "ms", times);
}

main()
  .catch((cause: unknown) => reportCommandFailure(cause, SANDBOX_TROUBLESHOOTING_HINTS))
  .finally(() => process.exit());
