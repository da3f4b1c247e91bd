/**
 * `make bench-backup SCALE=data` and `SCALE=tables`: backs up and restores one instance at a tenth of its size
 * and at its full size, and then builds a replica on an empty volume, as the rebuild operation does. Every copy
 * is compared with the source. Writes backup-data.json or backup-tables.json. With `BASELINE=<commit>`, it also
 * alternates full backups with those of that release.
 */
import { mkdir, rm } from "node:fs/promises";
import { join } from "node:path";
import type { BackupJobConfig } from "../../../api/wire/backups";
import {
  COPIED_DATA_MYSQLD_OPTIONS,
  NON_DURABLE_MYSQLD_OPTIONS,
  JobMysqld,
  buildJobMysqldConfig,
} from "../../../workloads/job/mysqld";
import { readPositiveNumberFromEnv } from "../../kit/command/environment";
import {
  publishBenchmarkResult,
  summariseMeasurements,
  writeBenchmarkResult,
  type BenchmarkResultRow,
} from "../../kit/command/result";
import { printCompletedStep, printProgressLine, runTimedStep } from "../../kit/command/terminal";
import { prepareBackupJobConfig, prepareRestoreJobConfig } from "../../kit/backup/backupJob";
import type { LoopbackCluster, LoopbackInstance } from "../../kit/process/cluster";
import {
  BENCHMARK_MYSQL_OPTIONS,
  UNLIMITED_BYTES_PER_SECOND,
  loadWithoutLogs,
  startBenchmarkJob,
  startSingleInstance,
} from "./cluster";
import { formatPhases, profileJob, type JobProfile } from "./jobProfile";
import { buildReleasedPrograms } from "../../kit/process/releasedAgents";

const NET = 190;
const MIB = 2 ** 20;
const REBUILD_TIMEOUT_MS = 7_200_000;

interface Dataset {
  readonly unit: string;
  readonly size: number;
  /** The statements that grow the data from one size to another. */
  grow(from: number, to: number): Iterable<string>;
  /** If set, this statement runs at the full size and is followed by a differential backup. */
  readonly changeSql?: string;
  /** The tables whose checksums are compared. */
  listCheckedTables(size: number): readonly string[];
}

/** Two rows fill a page, and half of each row is random, so the data compresses to half its size. */
const WIDE_ROW = `RPAD(CONCAT(${Array(4).fill("RANDOM_BYTES(1000)").join(", ")}), 7900, REPEAT('x', 3900))`;
const ROWS_PER_INSERT = 1_024;
const INSERTS_PER_GIB = 128;
const CHECKED_TABLE_INTERVAL = 20;

const DATASETS: Readonly<Record<string, () => Dataset>> = {
  data: () => ({
    unit: "GiB",
    size: readPositiveNumberFromEnv("GIB", 10),
    *grow(from, to) {
      yield "CREATE TABLE IF NOT EXISTS app.wide (id BIGINT AUTO_INCREMENT PRIMARY KEY, bytes VARBINARY(7900))";
      for (let inserts = 0; inserts < (to - from) * INSERTS_PER_GIB; inserts += 1)
        yield `INSERT INTO app.wide (bytes) WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ${ROWS_PER_INSERT}) SELECT ${WIDE_ROW} FROM n`;
    },
    changeSql: `UPDATE app.wide SET bytes = ${WIDE_ROW} ORDER BY id LIMIT 1000`,
    listCheckedTables: () => ["app.wide"],
  }),
  tables: () => ({
    unit: "tables",
    size: readPositiveNumberFromEnv("TABLES", 20_000),
    *grow(from, to) {
      for (let table = Math.ceil(from); table < to; table += 1) {
        yield `CREATE TABLE app.t${table} (id INT PRIMARY KEY, name CHAR(36))`;
        yield `INSERT INTO app.t${table} VALUES (${table}, UUID())`;
      }
    },
    listCheckedTables: (size) =>
      Array.from(
        { length: Math.ceil(size / CHECKED_TABLE_INTERVAL) },
        (_, index) => `app.t${index * CHECKED_TABLE_INTERVAL}`,
      ),
  }),
};

export async function measureAtScale(dimension: string): Promise<void> {
  const dataset = DATASETS[dimension]?.();
  if (!dataset) throw new Error(`SCALE must be data or tables; got ${dimension}`);
  const commit = process.env["BASELINE"];
  const baseline = commit && { commit, bundle: join(await buildReleasedPrograms(commit), "backup.js") };
  // Loading is not measured, so the source does not sync its files. The replica does.
  const { cluster, primary } = await startSingleInstance({ innodb_flush_method: "nosync" }, NET);
  try {
    await cluster.writeConfig(BENCHMARK_MYSQL_OPTIONS);
    const { term } = await primary.status();
    const run = new ScaleRun(cluster, primary, dataset);
    for (const size of [dataset.size / 10, dataset.size]) {
      await run.growTo(size);
      await run.backUpAndRestore();
    }
    if (baseline) await run.compareWithRelease(baseline, readPositiveNumberFromEnv("ROUNDS", 2));
    await run.buildReplica();
    const name = `backup-${dimension}`;
    const falseFailovers = (await primary.status()).term - term;
    writeBenchmarkResult({ name, rows: run.resultRows, falseFailovers });
    publishBenchmarkResult(name);
    printCompletedStep(`every copy matches its source; docs/figures/${name}.json`);
  } finally {
    await cluster.close();
  }
}

type Query = (statement: string) => Promise<unknown>;

class ScaleRun {
  readonly resultRows: BenchmarkResultRow[] = [];
  private size = 0;
  private sourceFingerprint = "";

  constructor(
    private readonly cluster: LoopbackCluster,
    private readonly primary: LoopbackInstance,
    private readonly dataset: Dataset,
  ) {}

  async growTo(size: number): Promise<void> {
    await runTimedStep(`loading ${size} ${this.dataset.unit}`, () =>
      loadWithoutLogs(this.primary, this.dataset.grow(this.size, size)),
    );
    this.size = size;
  }

  async backUpAndRestore(): Promise<void> {
    const { cluster, primary } = this;
    const { changeSql } = this.dataset;
    const options = await this.createStore();
    const full = prepareBackupJobConfig(cluster, primary, { ...options, uid: "40000001" });
    const { result } = await this.runJob("backup", "backup", full);
    this.record("data files", "MiB", result.dataBytes / MIB);
    this.record("backup, stored", "MiB", result.storedBytes / MIB);
    await this.restore("restore", full);
    if (changeSql !== undefined && this.size === this.dataset.size) {
      await loadWithoutLogs(primary, [changeSql]);
      const differential = prepareBackupJobConfig(cluster, primary, {
        ...options,
        uid: "40000002",
        base: full.path,
      });
      const { result: changes } = await this.runJob("differential backup", "backup", differential);
      if (changes.base !== full.path)
        throw new Error("the Job took a full backup instead of a differential one");
      this.record("differential backup, stored", "MiB", changes.storedBytes / MIB);
      await this.restore("differential restore", differential);
    }
    await rm(options.store.path, { recursive: true });
  }

  /** The release goes first in every other round, so that a drift of the machine's speed cancels out. */
  async compareWithRelease(
    { commit, bundle }: Record<"commit" | "bundle", string>,
    rounds: number,
  ): Promise<void> {
    const timeBackup = async (name: string, program?: string): Promise<number> => {
      const options = { ...(await this.createStore()), uid: "40000003" };
      const config = prepareBackupJobConfig(this.cluster, this.primary, options);
      const profile = await runTimedStep(`a backup with ${name}`, () =>
        profileJob(startBenchmarkJob(this.cluster, "backup", config, program)),
      );
      printProgressLine(formatPhases(profile));
      await rm(options.store.path, { recursive: true });
      return profile.durationMs;
    };
    const speedups: number[] = [];
    for (let round = 0; round < rounds; round += 1) {
      const releaseMs = round % 2 === 0 ? await timeBackup(commit, bundle) : undefined;
      const currentMs = await timeBackup("this checkout");
      speedups.push((releaseMs ?? (await timeBackup(commit, bundle))) / currentMs);
    }
    const name = `${this.size} ${this.dataset.unit}: backup speed relative to ${commit}`;
    this.resultRows.push(...summariseMeasurements(name, "ratio", speedups));
    printProgressLine(`${name}: ${speedups.map((ratio) => ratio.toFixed(2)).join(", ")}`);
  }

  async buildReplica(): Promise<void> {
    const { cluster } = this;
    const startedAt = performance.now();
    const replica = await cluster.add({ role: "voter" });
    await runTimedStep("building a replica", () => cluster.waitForPrimary({ limitMs: REBUILD_TIMEOUT_MS }));
    this.record("replica rebuild", "s", (performance.now() - startedAt) / 1_000);
    await this.assertMatchesSource("the replica", (statement) => replica.sql(statement));
  }

  /** Creates an empty store, and returns the options of a backup to it without a rate limit. */
  private async createStore() {
    const store = { kind: "directory", path: join(this.cluster.directory, "store") } as const;
    await mkdir(store.path);
    return { store, bytesPerSecond: UNLIMITED_BYTES_PER_SECOND };
  }

  private async restore(
    name: string,
    { store, path }: Pick<BackupJobConfig, "store" | "path">,
  ): Promise<void> {
    const config = prepareRestoreJobConfig(this.cluster, {
      store,
      path,
      data: join(this.cluster.directory, "volume"),
    });
    await this.runJob(name, "restore", config);
    this.sourceFingerprint = await this.readFingerprint((statement) => this.primary.sql(statement));
    const program = buildJobMysqldConfig(config, new AbortController().signal);
    const server = await JobMysqld.start(program, join(config.data, "mysql"), {
      ...COPIED_DATA_MYSQLD_OPTIONS,
      ...NON_DURABLE_MYSQLD_OPTIONS,
    });
    await this.assertMatchesSource("the restored data", (statement) => server.query(statement)).finally(() =>
      server.kill(),
    );
    await rm(config.data, { recursive: true });
  }

  private async runJob(name: string, command: string, config: object): Promise<JobProfile> {
    const profile = await runTimedStep(name, () =>
      profileJob(startBenchmarkJob(this.cluster, command, config)),
    );
    printProgressLine(formatPhases(profile));
    this.record(name, "s", profile.durationMs / 1_000);
    this.record(`${name}, peak memory`, "MiB", profile.peakBytes / MIB);
    return profile;
  }

  private record(what: string, unit: string, value: number): void {
    const name = `${this.size} ${this.dataset.unit}: ${what}`;
    this.resultRows.push(...summariseMeasurements(name, unit, [value]));
    printProgressLine(`${name}: ${value.toFixed(1)} ${unit}`);
  }

  private async readFingerprint(query: Query): Promise<string> {
    const tables = this.dataset.listCheckedTables(this.size).join(", ");
    const results = [await query("SHOW TABLES FROM app"), await query(`CHECKSUM TABLE ${tables}`)];
    // One kind of connection returns large numbers as text.
    return JSON.stringify(results).replaceAll('"', "");
  }

  private async assertMatchesSource(what: string, query: Query): Promise<void> {
    const fingerprint = await runTimedStep(`checking ${what}`, () => this.readFingerprint(query));
    if (fingerprint !== this.sourceFingerprint) throw new Error(`${what} differs from the source`);
  }
}
