/**
 * `make bench-differential`: compares the size, backup time and restore time of differential and full backups.
 * Runs the Job programs against a real mysqld, without Kubernetes, and writes docs/figures/differential.json.
 * ROWS=1000000 sets the size of the table, and ROUNDS=5 the number of timed pairs.
 */
import { rmSync } from "node:fs";
import { join } from "node:path";
import { connectToMysqld } from "../../../agent/mysqld/connections/connect";
import { buildJobMysqldConfig, COPIED_DATA_MYSQLD_OPTIONS, JobMysqld } from "../../../workloads/job/mysqld";
import { readPositiveNumberFromEnv } from "../../kit/command/environment";
import {
  publishBenchmarkResult,
  summariseMeasurements,
  writeBenchmarkResult,
  type BenchmarkResultRow,
} from "../../kit/command/result";
import {
  formatTextTable,
  printProgressLine,
  reportCommandFailure,
  runTimedStep,
} from "../../kit/command/terminal";
import {
  prepareBackupJobConfig,
  prepareRestoreJobConfig,
  startBackupJobProcess,
} from "../../kit/backup/backupJob";
import { type LoopbackCluster, TEST_MYSQL_ACCOUNTS, type LoopbackInstance } from "../../kit/process/cluster";
import { installMysqlPackage } from "../../kit/process/mysqlPackage";
import { createSeededRandom } from "../../kit/random";
import { profileJob, type JobProfile } from "./jobProfile";
import { initialiseCluster, startRelaxedCluster } from "../../kit/loopback/steps";

const MIB = 2 ** 20;
const SEED = 1;
const ROWS = readPositiveNumberFromEnv("ROWS", 1_000_000);
const ROUNDS = readPositiveNumberFromEnv("ROUNDS", 5);
const ROWS_PER_INSERT = 20_000;
/** Otherwise the clone's default limit of 64 MiB/s would dominate both kinds of backup. */
const UNLIMITED_BYTES_PER_SECOND = 16 * 2 ** 30;
const CHECKSUM = "CHECKSUM TABLE shop.orders";

/** The largest acceptable median of each ratio. */
const GOALS: Readonly<Record<string, number>> = {
  "idle: stored / full": 0.02,
  "0.1% updated: stored / full": 0.07,
  "2% appended: stored / full": 0.12,
  "backup: differential / full": 1,
  "restore: differential / full": 1.3,
};

type Pair = Readonly<Record<"full" | "differential", JobProfile>>;

class OrdersCluster {
  private backupCount = 0;
  private readonly random = createSeededRandom(SEED);

  constructor(
    private readonly cluster: LoopbackCluster,
    private readonly primary: LoopbackInstance,
  ) {}

  async load(): Promise<void> {
    await this.query("CREATE DATABASE shop");
    await this.query(
      "CREATE TABLE shop.orders (id INT AUTO_INCREMENT PRIMARY KEY, customer INT, note VARCHAR(300), KEY (customer))",
    );
    await this.append(ROWS);
  }

  /** Customers are random, so new rows change pages throughout the secondary index. */
  async append(rows: number): Promise<void> {
    for (let left = rows; left > 0; left -= ROWS_PER_INSERT)
      await this.query(
        `INSERT INTO shop.orders (customer, note) WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ${Math.min(left, ROWS_PER_INSERT)}) SELECT RAND() * ${ROWS / 10}, HEX(RANDOM_BYTES(150)) FROM n`,
      );
  }

  async updateAtRandom(rows: number): Promise<void> {
    const ids = await this.query(
      `SELECT id FROM shop.orders ORDER BY RAND(${Math.floor(this.random() * 2 ** 31)}) LIMIT ${Math.ceil(rows)}`,
    );
    await this.query(
      `UPDATE shop.orders SET note = HEX(RANDOM_BYTES(150)) WHERE id IN (${ids.map(({ id }) => id).join()})`,
    );
  }

  async backUp(against?: JobProfile): Promise<JobProfile> {
    const { cluster, primary, store } = this;
    const base = against?.result.path;
    const uid = String(10_000_000 + ++this.backupCount);
    const config = prepareBackupJobConfig(cluster, primary, {
      store,
      uid,
      base,
      bytesPerSecond: UNLIMITED_BYTES_PER_SECOND,
    });
    const profile = await profileJob(startBackupJobProcess(cluster.directory, "backup", config));
    if (profile.result.base !== base)
      throw new Error(`the Job took a full backup: ${profile.result.fullBecause?.message}`);
    return profile;
  }

  restore({ result: { path } }: JobProfile): Promise<JobProfile> {
    rmSync(this.restoreDirectory, { recursive: true, force: true });
    return profileJob(
      startBackupJobProcess(this.cluster.directory, "restore", this.buildRestoreConfig(path)),
    );
  }

  /** @throws Error unless the backup restores to the table's current content */
  async verify(backup: JobProfile): Promise<void> {
    await this.restore(backup);
    const { path } = backup.result;
    const program = buildJobMysqldConfig(this.buildRestoreConfig(path), new AbortController().signal);
    const server = await JobMysqld.start(
      program,
      join(this.restoreDirectory, "mysql"),
      COPIED_DATA_MYSQLD_OPTIONS,
    );
    const [restored] = await server.query(CHECKSUM).finally(() => server.kill());
    const [live] = await this.query(CHECKSUM);
    if (Number(restored?.["Checksum"]) !== Number(live?.["Checksum"]))
      throw new Error(`the table restored from ${path} differs from its source`);
  }

  private get store() {
    return { kind: "directory", path: join(this.cluster.directory, "store") } as const;
  }

  private get restoreDirectory(): string {
    return join(this.cluster.directory, "volume");
  }

  private buildRestoreConfig(path: string) {
    return prepareRestoreJobConfig(this.cluster, { store: this.store, path, data: this.restoreDirectory });
  }

  private async query(sql: string): Promise<Record<string, unknown>[]> {
    const { username: user, password } = TEST_MYSQL_ACCOUNTS.system;
    const socketPath = join(this.primary.directory, "run/mysqld.sock");
    const connection = await connectToMysqld({ socketPath, user, password });
    try {
      await connection.query(`SET sql_log_bin = 0, cte_max_recursion_depth = ${ROWS_PER_INSERT}`);
      return (await connection.query(sql))[0] as Record<string, unknown>[];
    } finally {
      connection.destroy();
    }
  }
}

/** Alternates the order within the pairs, so that a drift in the machine's speed favours neither kind. */
async function measurePairs(run: (kind: keyof Pair) => Promise<JobProfile>): Promise<Pair[]> {
  const pairs: Pair[] = [];
  for (let round = 0; round < ROUNDS; round += 1)
    pairs.push(
      round % 2 === 0
        ? { full: await run("full"), differential: await run("differential") }
        : { differential: await run("differential"), full: await run("full") },
    );
  return pairs;
}

const summarisePairs = (task: string, pairs: readonly Pair[]): BenchmarkResultRow[] => [
  ...summariseMeasurements(
    `${task}: differential / full`,
    "ratio",
    pairs.map(({ full, differential }) => differential.durationMs / full.durationMs),
  ),
  ...(["full", "differential"] as const).flatMap((kind) => [
    ...summariseMeasurements(
      `${task}: ${kind}`,
      "s",
      pairs.map((pair) => pair[kind].durationMs / 1_000),
    ),
    ...summariseMeasurements(
      `${task}: ${kind}, peak memory`,
      "MiB",
      pairs.map((pair) => pair[kind].peakBytes / MIB),
    ),
  ]),
];

const summariseSize = (change: string, differential: JobProfile, base: JobProfile): BenchmarkResultRow[] =>
  summariseMeasurements(`${change}: stored / full`, "ratio", [
    differential.result.storedBytes / base.result.storedBytes,
  ]);

/** Each change is measured against a full backup that was taken just before it. */
async function measure(orders: OrdersCluster): Promise<BenchmarkResultRow[]> {
  await runTimedStep(`loading ${ROWS} rows`, () => orders.load());
  const first = await orders.backUp();
  const idle = await orders.backUp(first);
  await orders.updateAtRandom(ROWS * 0.001);
  const backups = await runTimedStep("timing backups", () =>
    measurePairs((kind) => orders.backUp(kind === "full" ? undefined : first)),
  );
  const updated = backups.at(-1) as Pair;
  const restores = await runTimedStep("timing restores", () =>
    measurePairs((kind) => orders.restore(updated[kind])),
  );
  await orders.append(ROWS * 0.02);
  const appended = await orders.backUp(updated.full);
  const last = await orders.backUp();
  await orders.updateAtRandom(ROWS * 0.01);
  const scattered = await orders.backUp(last);
  await runTimedStep("comparing a restored table with its source", () => orders.verify(scattered));
  return [
    ...summariseMeasurements("data", "MiB", [first.result.dataBytes / MIB]),
    ...summariseMeasurements("full: stored", "MiB", [first.result.storedBytes / MIB]),
    ...summariseSize("idle", idle, first),
    ...summariseSize("0.1% updated", updated.differential, first),
    ...summariseSize("2% appended", appended, updated.full),
    ...summariseSize("1% updated", scattered, last),
    ...summarisePairs("backup", backups),
    ...summarisePairs("restore", restores),
  ];
}

function printResults(rows: readonly BenchmarkResultRow[]): void {
  const cells = rows.map(({ row, unit, p50 }) => {
    const goal = GOALS[row];
    return [row, String(p50), unit, goal === undefined ? "" : `${goal}${p50 > goal ? " (missed)" : ""}`];
  });
  formatTextTable(["", "median", "unit", "goal"], cells).forEach(printProgressLine);
}

async function main(): Promise<void> {
  await installMysqlPackage();
  const config = { innodb_buffer_pool_size: "512M", innodb_redo_log_capacity: "256M" };
  const cluster = await startRelaxedCluster({ config, subnet: 235, members: 1 });
  try {
    const primary = await initialiseCluster(cluster, 300_000);
    const { term } = await primary.status();
    const rows = await measure(new OrdersCluster(cluster, primary));
    const falseFailovers = (await primary.status()).term - term;
    writeBenchmarkResult({ name: "differential", seed: SEED, rows, falseFailovers });
    publishBenchmarkResult("differential");
    printResults(rows);
  } finally {
    await cluster.close();
  }
}

main().catch((cause: unknown) => {
  reportCommandFailure(cause, []);
  process.exit(1);
});
