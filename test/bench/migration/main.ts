/**
 * `make bench-migration-speed`: compares a migration's initial copy with `mysqldump | mysql` and with
 * mydumper, compares its catch-up rate with a plain replica's, and measures its memory at two sizes. It needs
 * no Kubernetes. Each result is saved to out/migration.json at once, and a run of all parts is published to
 * docs/figures.
 *
 * - GIB=2: the size of the data. The machine needs four times as much free space.
 * - ONLY=copy,catch-up,memory: the parts to run.
 */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { ExternalLinkSource } from "../../../api/wire/link";
import { bundlePodPrograms } from "../../../scripts/images/bundle";
import { resolveMysqlClientCommands } from "../../kit/dumps/clients";
import { readPositiveNumberFromEnv } from "../../kit/command/environment";
import { computePercentiles } from "../../kit/command/percentiles";
import {
  publishBenchmarkResult,
  summariseMeasurements,
  writeBenchmarkResult,
} from "../../kit/command/result";
import { printProgressLine, reportCommandFailure, runTimedStep } from "../../kit/command/terminal";
import { TEST_MYSQL_ACCOUNTS } from "../../kit/process/cluster";
import { installMysqlPackage, TESTED_MYSQL_SERIES } from "../../kit/process/mysqlPackage";
import { ExternalTestServer } from "../../kit/migration/externalServer";
import { measureCatchUpRates } from "./catchUp";
import {
  copyWithMydumper,
  copyWithMysqldump,
  copyWithPorpoise,
  MYDUMPER,
  SOURCE,
  type CopyRequest,
} from "./copiers";
import { createBenchmarkDataset, type BenchmarkDataset } from "./dataset";
import { measureProcessUsage, type ProcessUsage } from "./processUsage";

const MIB = 2 ** 20;
const JOB_MEMORY_BYTES = 2_048 * MIB;
/** Gives a buffer pool that a tenth of the default data already fills, so that any other growth shows. */
const SMALL_JOB_MEMORY_BYTES = 256 * MIB;
const BACKLOG_TRANSACTIONS_PER_GIB = 15_000;
const MIN_BACKLOG_TRANSACTIONS = 10_000;
const PARTS = ["copy", "catch-up", "memory"];

const directory = mkdtempSync(join(tmpdir(), "migration-"));
const measurements = new Map<string, { readonly unit: string; readonly values: readonly number[] }>();

function record(name: string, unit: string, value: number, verdict = ""): void {
  printProgressLine(`${name}: ${Number(value.toFixed(2))} ${unit}${verdict}`);
  measurements.set(name, { unit, values: [...(measurements.get(name)?.values ?? []), value] });
  const rows = [...measurements].flatMap(([row, one]) => summariseMeasurements(row, one.unit, one.values));
  writeBenchmarkResult({ name: "migration", rows });
}

function recordUsage(name: string, { seconds, utilisation, cpuSeconds }: ProcessUsage): void {
  record(`${name}, wall time`, "s", seconds);
  record(`${name}, utilisation of all cores`, "%", 100 * utilisation);
  for (const [program, used] of cpuSeconds) record(`${name}, CPU time of ${program}`, "s", used);
}

function recordGoal(name: string, ratio: number, bound: "at most" | "at least", goal: number): void {
  const isMet = bound === "at most" ? ratio <= goal : ratio >= goal;
  record(name, "times", ratio, ` (goal: ${bound} ${goal}, ${isMet ? "met" : "missed"})`);
}

/** Deletes the previous copy. */
function prepareCopy(source: ExternalLinkSource, memoryBytes: number): Omit<CopyRequest, "dataset"> {
  const scratchDirectory = join(directory, "target");
  const dataDirectory = join(scratchDirectory, "volume");
  rmSync(scratchDirectory, { recursive: true, force: true });
  mkdirSync(dataDirectory, { recursive: true });
  return { source, scratchDirectory, dataDirectory, memoryBytes };
}

async function compareCopies(source: ExternalLinkSource, dataset: BenchmarkDataset): Promise<void> {
  const measure = async (name: string, copy: typeof copyWithPorpoise): Promise<number> => {
    const request = { ...prepareCopy(source, JOB_MEMORY_BYTES), dataset };
    const usage = await measureProcessUsage(() => copy(request));
    recordUsage(`copy with ${name}`, usage);
    for (const [program, bytes] of usage.peakBytes)
      record(`copy with ${name}, peak memory of ${program}`, "MiB", bytes / MIB);
    return usage.seconds;
  };
  const own = await measure("Porpoise", copyWithPorpoise);
  const mydumper = await measure("mydumper", copyWithMydumper);
  recordGoal("copy time relative to mydumper", own / mydumper, "at most", 1.3);
  const mysqldump = await measure("mysqldump", copyWithMysqldump);
  recordGoal("copy time relative to mysqldump", own / mysqldump, "at most", 1);
}

async function compareCatchUp(
  server: ExternalTestServer,
  source: ExternalLinkSource,
  gib: number,
): Promise<void> {
  const rates: Record<string, number[]> = {};
  await measureCatchUpRates({
    server,
    request: prepareCopy(source, JOB_MEMORY_BYTES),
    transactions: Math.max(MIN_BACKLOG_TRANSACTIONS, gib * BACKLOG_TRANSACTIONS_PER_GIB),
    rounds: 3,
    report(name, rate, usage) {
      (rates[name] ??= []).push(rate);
      record(`catch-up of ${name}`, "transactions/s", rate);
      recordUsage(`catch-up of ${name}`, usage);
    },
  });
  const median = (values: readonly number[]): number => computePercentiles(values)?.p50 ?? NaN;
  const { Porpoise: own = [], ...plain } = rates;
  const ratio = median(own) / Math.max(...Object.values(plain).map(median));
  recordGoal("catch-up rate relative to the faster plain replica", ratio, "at least", 0.8);
}

/** @returns the sum of the peaks of the Job and its mysqld */
async function measureMemory(source: ExternalLinkSource, dataset: BenchmarkDataset): Promise<number> {
  const request = { ...prepareCopy(source, SMALL_JOB_MEMORY_BYTES), dataset };
  const { peakBytes } = await measureProcessUsage(() => copyWithPorpoise(request));
  let total = 0;
  for (const program of ["Job", "target mysqld"]) {
    const mib = (peakBytes.get(program) ?? NaN) / MIB;
    record(`${dataset.database} database, peak memory of ${program}`, "MiB", mib);
    total += mib;
  }
  return total;
}

async function createSourceAccount(server: ExternalTestServer): Promise<ExternalLinkSource> {
  const { user, password, port } = SOURCE;
  await server.run([
    `CREATE USER ${user} IDENTIFIED BY '${password}' REQUIRE SSL`,
    `GRANT ALL ON *.* TO ${user}`,
  ]);
  writeFileSync(join(directory, "username"), user);
  writeFileSync(join(directory, "password"), password);
  return {
    outside: {
      endpoints: [{ host: "localhost", port }],
      account: directory,
      verify: "identity",
      ca: server.ca,
    },
    destination: {
      series: TESTED_MYSQL_SERIES,
      lowerCaseTableNames: "0",
      owner: TEST_MYSQL_ACCOUNTS.app.username,
    },
  };
}

async function generateData(
  server: ExternalTestServer,
  name: string,
  gib: number,
): Promise<BenchmarkDataset> {
  const dataset = await runTimedStep(`generating the ${name} database`, async () => {
    await server.run(["ALTER INSTANCE DISABLE INNODB REDO_LOG"]);
    const created = await createBenchmarkDataset(server, name, gib);
    // This also writes all pages, so that the source is idle when the first copy starts.
    await server.run(["ALTER INSTANCE ENABLE INNODB REDO_LOG"]);
    return created;
  });
  record(`${name} database, size`, "MiB", dataset.bytes / MIB);
  record(`${name} database, rows`, "rows", dataset.rows);
  return dataset;
}

async function main(): Promise<void> {
  const gib = readPositiveNumberFromEnv("GIB", 2);
  const parts = process.env["ONLY"] ? process.env["ONLY"].split(",") : PARTS;
  if (!parts.every((part) => PARTS.includes(part)))
    throw new Error(`ONLY must list some of ${PARTS.join(", ")}; got ${parts.join(",")}`);
  await installMysqlPackage();
  await MYDUMPER.install();
  await resolveMysqlClientCommands();
  await bundlePodPrograms();
  const server = await ExternalTestServer.start(SOURCE.series, {
    directory: join(directory, "source"),
    port: SOURCE.port,
    options: [
      "--innodb-buffer-pool-size=3G",
      "--innodb-redo-log-capacity=256M",
      "--innodb-flush-log-at-trx-commit=0",
      "--sync-binlog=0",
      "--gtid-mode=ON",
      "--enforce-gtid-consistency=ON",
      "--binlog-transaction-dependency-tracking=WRITESET",
    ],
  });
  try {
    const source = await createSourceAccount(server);
    let large: BenchmarkDataset | undefined;
    const getLarge = async () => (large ??= await generateData(server, "large", gib));
    if (parts.includes("copy")) await compareCopies(source, await getLarge());
    if (parts.includes("catch-up")) await compareCatchUp(server, source, gib);
    if (parts.includes("memory")) {
      const small = await measureMemory(source, await generateData(server, "small", gib / 10));
      const ratio = (await measureMemory(source, await getLarge())) / small;
      recordGoal("peak memory with ten times the data", ratio, "at most", 1.2);
    }
    if (parts === PARTS) publishBenchmarkResult("migration");
  } finally {
    await server.close();
  }
}

main()
  .finally(() => rmSync(directory, { recursive: true, force: true }))
  .catch((error: unknown) => reportCommandFailure(error, ["The results so far are in out/migration.json."]));
