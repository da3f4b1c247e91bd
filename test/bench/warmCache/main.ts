/**
 * `make bench-warm-cache`: counts the new primary's disk reads in the first 30 s after a switchover, with and
 * without first loading the former primary's page list (ADR 0072). Needs no sandbox.
 * Writes out/warm-cache.json and docs/figures/warm-cache.json.
 */
import { readPositiveNumberFromEnv } from "../../kit/command/environment";
import {
  publishBenchmarkResult,
  summariseMeasurements,
  writeBenchmarkResult,
  type BenchmarkResultRow,
} from "../../kit/command/result";
import {
  printCompletedStep,
  reportCommandFailure,
  runTimedStep,
  SANDBOX_TROUBLESHOOTING_HINTS,
} from "../../kit/command/terminal";
import { countDiskReads, copyPageList, makePrimary, rebuildTableLocally } from "./instances";
import type { LoopbackCluster, LoopbackInstance } from "../../kit/process/cluster";
import { createSeededRandom, type RandomNumberSource } from "../../kit/random";
import { sleep, waitUntil } from "../../kit/waits";
import { initialiseCluster, startRelaxedCluster } from "../../kit/loopback/steps";

/** At 15 rows per page, these fill at least four times the buffer pool. */
const ROWS = 246_400;
const POOL_SIZE = "64M";
const WRITERS = 8;
const ROWS_PER_INSERT = 50;
const READS_PER_SECOND = 200;
const SECONDS = 30;

/** Returns the position of a row, from 0 for the newest to 1 for the oldest. */
type Workload = (random: RandomNumberSource) => number;

const WORKLOADS: Readonly<Record<string, Workload>> = {
  "99% on the newest 4% of rows": (random) => random() * (random() < 0.99 ? 0.04 : 1),
  "99% on 800 scattered rows": (random) => (random() < 0.99 ? Math.floor(random() * 800) / 800 : random()),
  "80% on the newest 20% of rows": (random) => random() ** (Math.log(0.2) / Math.log(0.8)),
};

/** Concurrent writers make the primary and its replicas split their pages differently. */
async function createTables(primary: LoopbackInstance): Promise<void> {
  await waitUntil("the application account", async () => ((await primary.connect()).destroy(), true));
  await primary.sql("CREATE TABLE app.orders (id INT AUTO_INCREMENT PRIMARY KEY, note VARBINARY(960))");
  const values = Array.from({ length: ROWS_PER_INSERT }, () => "(REPEAT('x', 960))").join();
  const write = async (): Promise<void> => {
    const connection = await primary.connect();
    for (let rows = 0; rows < ROWS / WRITERS; rows += ROWS_PER_INSERT)
      await connection.query(`INSERT INTO app.orders (note) VALUES ${values}`);
    connection.destroy();
  };
  await Promise.all(Array.from({ length: WRITERS }, write));
  await primary.sql("CREATE TABLE app.other LIKE app.orders");
  for (let from = 0; from < ROWS / 3; from += 5_000)
    await primary.sql(`INSERT INTO app.other SELECT * FROM app.orders WHERE id > ${from} LIMIT 5000`);
}

/** Fills the whole pool with another table, like that of a replica that serves other queries. */
async function evictOrders(instance: LoopbackInstance): Promise<void> {
  await instance.sql("SET GLOBAL innodb_old_blocks_time = 0");
  for (let scan = 0; scan < 2; scan += 1) await instance.sql("SELECT SUM(LENGTH(note)) FROM app.other");
  await instance.sql("SET GLOBAL innodb_old_blocks_time = DEFAULT");
}

/** Reads 30 batches of rows by primary key, one batch per `intervalMs`. */
async function readOrders(
  instance: LoopbackInstance,
  nextPosition: () => number,
  intervalMs: number,
): Promise<void> {
  const connection = await instance.connect();
  for (let batch = 0; batch < SECONDS; batch += 1) {
    const interval = sleep(intervalMs);
    const ids = Array.from({ length: READS_PER_SECOND }, () => ROWS - Math.floor(nextPosition() * ROWS));
    await connection.query(`SELECT SUM(LENGTH(note)) FROM app.orders WHERE id IN (${ids.join()})`);
    await interval;
  }
  connection.destroy();
}

async function prepareReplicas(
  cluster: LoopbackCluster,
  primary: LoopbackInstance,
): Promise<Record<string, LoopbackInstance>> {
  const [replicated, rebuilt] = cluster.instances.filter((each) => each !== primary);
  if (!replicated || !rebuilt) throw new Error("the cluster needs three instances");
  await createTables(primary);
  await makePrimary(cluster, rebuilt);
  await rebuildTableLocally(rebuilt, "app.orders");
  await makePrimary(cluster, primary);
  return { "filled by replication": replicated, "rebuilt locally": rebuilt };
}

async function main(): Promise<void> {
  const rounds = readPositiveNumberFromEnv("N", 1);
  // InnoDB keeps innodb_lru_scan_depth pages free, which by default would be a quarter of this small pool.
  const config = {
    innodb_lru_scan_depth: "100",
    innodb_buffer_pool_size: POOL_SIZE,
    innodb_redo_log_capacity: "256M",
  };
  const cluster = await startRelaxedCluster({ subnet: 171, config });
  const rows: BenchmarkResultRow[] = [];
  try {
    const primary = await initialiseCluster(cluster, 300_000);
    const measure = async (
      target: LoopbackInstance,
      workload: Workload,
      seed: number,
      isWarm: boolean,
    ): Promise<number> => {
      const random = createSeededRandom(seed);
      await evictOrders(target);
      await readOrders(primary, () => workload(random), 150);
      if (isWarm) await copyPageList(primary, target);
      await makePrimary(cluster, target);
      const reads = await countDiskReads(target, () => readOrders(target, () => workload(random), 1_000));
      await makePrimary(cluster, primary);
      return reads;
    };
    const compare = async (layout: string, target: LoopbackInstance): Promise<void> => {
      for (const [name, workload] of Object.entries(WORKLOADS)) {
        const pairs: { coldReads: number; warmReads: number }[] = [];
        for (let seed = 1; seed <= rounds; seed += 1)
          pairs.push({
            coldReads: await measure(target, workload, seed, false),
            warmReads: await measure(target, workload, seed, true),
          });
        const label = `${layout}, ${name}`;
        printCompletedStep(
          `${label}: ${pairs.map(({ coldReads, warmReads }) => `${warmReads} reads instead of ${coldReads}`).join(", ")}`,
        );
        rows.push(
          ...summariseMeasurements(
            `${label}: without warming`,
            "pages",
            pairs.map(({ coldReads }) => coldReads),
          ),
          ...summariseMeasurements(
            `${label}: with / without`,
            "",
            pairs.map(({ coldReads, warmReads }) => warmReads / coldReads),
          ),
        );
      }
    };
    const replicas = await runTimedStep("loading the data", () => prepareReplicas(cluster, primary));
    for (const [layout, target] of Object.entries(replicas)) await compare(layout, target);
    // A replicated rebuild writes the rows in key order on every member, so the layouts match as after a clone.
    await primary.sql("ALTER TABLE app.orders FORCE");
    for (const target of Object.values(replicas).slice(0, 1)) {
      await makePrimary(cluster, target);
      await makePrimary(cluster, primary);
      await compare("same layout", target);
    }
  } finally {
    await cluster.close();
  }
  const path = writeBenchmarkResult({ name: "warm-cache", seed: 1, rows });
  publishBenchmarkResult("warm-cache");
  printCompletedStep(`results: ${path}`);
}

main()
  .catch((cause: unknown) => reportCommandFailure(cause, SANDBOX_TROUBLESHOOTING_HINTS))
  .finally(() => process.exit());
