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
import { LoopbackCluster, connectAsApplication, type LoopbackInstance } from "../kit/process/cluster";
import { RELAXED_FAILOVER_TIMING } from "../kit/process/options";
import { applyLogsSpec, type ClusterLogsSpec } from "../kit/process/applyLogsSpec";
import { sleep, waitUntil } from "../kit/waits";

const LOG_VARIANTS: Readonly<Record<string, ClusterLogsSpec>> = {
  none: undefined,
  "slow statements": { slow: {} },
  audit: { audit: true },
  "all statements": { general: true },
};
const CLIENTS = 8;
const DIGESTS = 10_000;

async function main(): Promise<void> {
  const rounds = readPositiveNumberFromEnv("ROUNDS", 20);
  const ms = readPositiveNumberFromEnv("MS", 2_000);
  const cluster = await LoopbackCluster.start({
    subnet: 58,
    members: 1,
    usesCachedData: true,
    ...RELAXED_FAILOVER_TIMING,
  });
  try {
    const primary = await cluster.waitForPrimary();
    const canLogIn = (): Promise<boolean> =>
      connectAsApplication(primary.host, 10_000).then(
        (client) => (client.destroy(), true),
        () => false,
      );
    await waitUntil("the application account to accept logins", canLogIn);
    await primary.sql("CREATE TABLE app.stock (id INT PRIMARY KEY, left_over INT)");
    await primary.sql(
      `INSERT INTO app.stock WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 900) SELECT i, i FROM n`,
    );
    const clients = await Promise.all(
      Array.from({ length: CLIENTS }, () => connectAsApplication(primary.host, 10_000)),
    );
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
    const none = { lost: 0, divergent: 0, falseFailovers: 0, faults: 0 };
    const path = writeBenchmarkResult({ name: "logs", seed: null, rows, ...none });
    publishBenchmarkResult("logs");
    printCompletedStep(
      `${rows.map(({ row: name, p50, unit }) => `${name}: ${p50} ${unit}`).join("; ")}; results: ${path}`,
    );
  } finally {
    await cluster.close();
  }
}

const rotate = <T>(all: readonly T[], by: number): T[] => [
  ...all.slice(by % all.length),
  ...all.slice(0, by % all.length),
];

/** Runs point queries on all clients and returns the statements per second. */
async function measureReadThroughput(clients: readonly Connection[], ms: number): Promise<number> {
  const until = performance.now() + ms;
  const each = clients.map(async (client, at) => {
    let count = 0;
    while (performance.now() < until) {
      await client.query(`SELECT left_over FROM stock WHERE id = ${1 + ((count * 7 + at) % 900)}`);
      count += 1;
    }
    return count;
  });
  const counts = await Promise.all(each);
  return (1_000 * counts.reduce((sum, count) => sum + count, 0)) / ms;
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
  return summariseMeasurements("a look at what statements cost", "ms", times);
}

main()
  .catch((cause: unknown) => reportCommandFailure(cause, SANDBOX_TROUBLESHOOTING_HINTS))
  .finally(() => process.exit());
