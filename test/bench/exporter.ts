/**
 * `make bench-exporter`: measures the overhead of spec.monitoring on a primary with TABLES=10000 tables and
 * USERS=500 connected accounts. It measures the duration and CPU time of a scrape (SCRAPES=20), then
 * compares throughput with a scrape every 15 s and without scrapes in alternating periods (ROUNDS=4 of
 * MS=15000 each). It also measures the background scan of AUTO_INCREMENT columns. Needs no sandbox. Writes
 * out/exporter.json and docs/figures/exporter.json.
 */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Connection, RowDataPacket } from "mysql2/promise";
import { createConnection } from "mysql2/promise";
import { queryAutoIncrementUsage } from "../../workloads/metrics/autoIncrement";
import { readProcessUsage } from "../kit/cluster/usage";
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
  printProgressLine,
  runTimedStep,
} from "../kit/command/terminal";
import { installMonitoringPackages } from "../kit/monitoring/packages";
import {
  connectAsExporter,
  createExporterAccount,
  TestProcessGroup,
  startMetricsPod,
  type LoopbackMetricsPod,
} from "../kit/monitoring/processes";
import { connectAsApplication, LOOPBACK_PORTS, type LoopbackInstance } from "../kit/process/cluster";
import { sleep, waitUntil } from "../kit/waits";
import { initialiseCluster, startRelaxedCluster } from "../kit/loopback/steps";
import { connectReaders, createStockTable, measureReadThroughput, rotate } from "./readLoad";

/** Tables are created in parallel because mysqld spends most of the time waiting for the disk. */
const DDL_CONNECTIONS = 8;
const CONFIG = { max_connections: "700", innodb_buffer_pool_size: "512M", table_open_cache: "4000" };

interface ExporterVariant {
  readonly name: string;
  /** Undefined for the baseline without scrapes. */
  readonly pod?: LoopbackMetricsPod;
}

async function main(): Promise<void> {
  const [tables, users] = [
    readPositiveNumberFromEnv("TABLES", 10_000),
    readPositiveNumberFromEnv("USERS", 500),
  ];
  const [scrapeCount, rounds, ms] = [
    readPositiveNumberFromEnv("SCRAPES", 20),
    readPositiveNumberFromEnv("ROUNDS", 4),
    readPositiveNumberFromEnv("MS", 15_000),
  ];
  await installMonitoringPackages();
  const cluster = await startRelaxedCluster({ subnet: 59, members: 1, config: CONFIG });
  const started = new TestProcessGroup(await mkdtemp(join(tmpdir(), "porpoise-exporter-")));
  try {
    const primary = await initialiseCluster(cluster);
    await createStockTable(primary);
    await createExporterAccount(cluster);
    await runTimedStep(`creating ${tables} tables`, () => createTables(primary, tables));
    const userConnections = await runTimedStep(`creating and connecting ${users} accounts`, () =>
      createConnectedUsers(primary, users),
    );
    const rows = await runTimedStep(`${scrapeCount} AUTO_INCREMENT scans`, () =>
      measureScans(primary, scrapeCount),
    );
    const defaultPod = await startMetricsPod(started, cluster, 29_124);
    const tableSizesPod = await startMetricsPod(started, cluster, 29_134, {
      collectors: ["info_schema.tables"],
    });
    const variants: readonly ExporterVariant[] = [
      { name: "no exporter" },
      { name: "the exporter", pod: defaultPod },
      { name: "with the sizes of tables", pod: tableSizesPod },
    ];
    for (const pod of [defaultPod, tableSizesPod])
      await waitUntil("the first scan", async () => (await pod.scrape()).includes("porpoise_auto_increment"));
    for (const { name, pod } of variants)
      if (pod)
        rows.push(
          ...(await runTimedStep(`${scrapeCount} scrapes: ${name}`, () =>
            measureScrapes(primary, { name, pod, scrapeCount }),
          )),
        );
    const clients = await connectReaders(primary);
    const perSecond = new Map(variants.map(({ name }) => [name, [] as number[]]));
    for (let round = 0; round < rounds; round += 1)
      for (const { name, pod } of rotate(variants, round)) {
        // One scrape during each period corresponds to a scrape interval of 15 s.
        const scrape = pod && sleep(ms / 3).then(() => pod.scrape());
        const rate = await runTimedStep(`round ${round + 1}: ${name}`, () =>
          measureReadThroughput(clients, ms),
        );
        await scrape;
        perSecond.get(name)?.push(rate);
      }
    rows.push(...buildThroughputRows(perSecond));
    for (const one of [...userConnections, ...clients]) one.destroy();
    const path = writeBenchmarkResult({ name: "exporter", rows });
    publishBenchmarkResult("exporter");
    rows.forEach(({ row: name, p50, max, unit }) =>
      printProgressLine(`${name}: ${p50} ${unit} (max ${max})`),
    );
    printCompletedStep(`results: ${path}`);
  } finally {
    await started.close();
    await cluster.close();
    await rm(started.directory, { recursive: true, force: true });
  }
}

async function createTables(primary: LoopbackInstance, count: number): Promise<void> {
  // The tables need not survive a crash, so flushing is disabled while they are created.
  const durable = "SET GLOBAL sync_binlog = 1, GLOBAL innodb_flush_log_at_trx_commit = 1";
  await primary.sql("SET GLOBAL sync_binlog = 0, GLOBAL innodb_flush_log_at_trx_commit = 0");
  const connections = await Promise.all(
    Array.from({ length: DDL_CONNECTIONS }, () => connectAsApplication(primary.host, 10_000)),
  );
  let next = 0;
  const make = async (connection: Connection): Promise<void> => {
    for (let at = next++; at < count; at = next++) {
      await connection.query(
        `CREATE TABLE t${at} (id INT AUTO_INCREMENT PRIMARY KEY, name VARCHAR(50), at DATETIME, KEY (name))`,
      );
      await connection.query(`INSERT INTO t${at} () VALUES (), ()`);
    }
  };
  await Promise.all(connections.map(make));
  for (const connection of connections) connection.destroy();
  await primary.sql(durable);
}

/** Creates `count` accounts and returns an open connection for each. */
async function createConnectedUsers(
  primary: LoopbackInstance,
  count: number,
): Promise<readonly Connection[]> {
  const userConnections: Connection[] = [];
  for (let at = 0; at < count; at += 1) {
    const [user, password] = [`person${at}`, `pw-${at}`];
    await primary.sql(`CREATE USER ${user} IDENTIFIED BY '${password}'`);
    const ssl = { rejectUnauthorized: false };
    userConnections.push(
      await createConnection({ host: primary.host, port: LOOPBACK_PORTS.mysql, user, password, ssl }),
    );
  }
  return userConnections;
}

/** Also counts the table definitions that the scans load, which would displace those of the application. */
async function measureScans(primary: LoopbackInstance, count: number): Promise<BenchmarkResultRow[]> {
  const connection = await connectAsExporter(primary.host);
  const pid = await primary.mysqldPid();
  const countOpenedTables = async (): Promise<number> => {
    const [[row]] = await connection.query<RowDataPacket[]>("SHOW STATUS LIKE 'Opened_table_definitions'");
    return Number(row?.["Value"]);
  };
  const times: number[] = [];
  const cpuTimes: number[] = [];
  const openedBefore = await countOpenedTables();
  while (times.length < count) {
    const [fromMs, fromCpuMs] = [performance.now(), readProcessUsage(pid).cpuMs];
    await queryAutoIncrementUsage(connection);
    times.push(performance.now() - fromMs);
    cpuTimes.push(readProcessUsage(pid).cpuMs - fromCpuMs);
  }
  const opened = (await countOpenedTables()) - openedBefore;
  connection.destroy();
  return [
    ...summariseMeasurements("an AUTO_INCREMENT scan", "ms", times),
    ...summariseMeasurements("CPU of mysqld for an AUTO_INCREMENT scan", "ms", cpuTimes),
    ...summariseMeasurements("table definitions opened by all AUTO_INCREMENT scans", "", [opened]),
  ];
}

/** Measures the cost of a scrape on an otherwise idle server. */
async function measureScrapes(
  primary: LoopbackInstance,
  {
    name,
    pod,
    scrapeCount,
  }: { readonly name: string; readonly pod: LoopbackMetricsPod; readonly scrapeCount: number },
): Promise<BenchmarkResultRow[]> {
  await pod.scrape();
  const pids = {
    mysqld: await primary.mysqldPid(),
    mysqld_exporter: pod.exporter.pid ?? 0,
    "Porpoise's program": pod.sidecar.pid ?? 0,
  };
  const before = Object.values(pids).map((pid) => readProcessUsage(pid).cpuMs);
  const times: number[] = [];
  let bytes = 0;
  for (let scrape = 0; scrape < scrapeCount; scrape += 1) {
    const from = performance.now();
    bytes = (await pod.scrape()).length;
    times.push(performance.now() - from);
  }
  const after = Object.values(pids).map((pid) => readProcessUsage(pid).cpuMs);
  return [
    ...summariseMeasurements(`a scrape, ${name}`, "ms", times),
    ...summariseMeasurements(`its response, ${name}`, "KiB", [bytes / 1024]),
    ...Object.keys(pids).flatMap((processName, at) =>
      summariseMeasurements(`CPU of ${processName} for a scrape, ${name}`, "ms", [
        ((after[at] ?? 0) - (before[at] ?? 0)) / scrapeCount,
      ]),
    ),
  ];
}

function buildThroughputRows(perSecond: ReadonlyMap<string, readonly number[]>): BenchmarkResultRow[] {
  const [[bare, without = []] = ["", []], ...others] = [...perSecond];
  return [
    ...summariseMeasurements(`statements, ${bare}`, "1/s", without),
    ...others.flatMap(([name, rates]) =>
      summariseMeasurements(
        `statements, ${name} / ${bare}`,
        "",
        rates.map((rate, round) => rate / (without[round] ?? NaN)),
      ),
    ),
  ];
}

main()
  .catch((cause: unknown) => reportCommandFailure(cause, SANDBOX_TROUBLESHOOTING_HINTS))
  .finally(() => process.exit());
