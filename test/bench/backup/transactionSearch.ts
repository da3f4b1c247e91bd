/**
 * Compares `kubectl porpoise transactions` with `mysqlbinlog --verbose | grep` on the same binary logs, and
 * measures the search's memory at a tenth of the size and at the full size. It runs real processes without
 * Kubernetes, and writes out/transaction-search.json.
 *
 * MIB (1024) is the size of the binary logs, and ROUNDS (2) is the number of runs of each search.
 */
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { createConnection, type Connection } from "mysql2/promise";
import { readPositiveNumberFromEnv } from "../../kit/command/environment";
import {
  summariseMeasurements,
  writeBenchmarkResult,
  type BenchmarkResultRow,
} from "../../kit/command/result";
import {
  formatTextTable,
  printCompletedStep,
  printProgressLine,
  reportCommandFailure,
  runTimedStep,
} from "../../kit/command/terminal";
import { type LoopbackCluster, TEST_MYSQL_ACCOUNTS, type LoopbackInstance } from "../../kit/process/cluster";
import { buildMysqlProgramCommand } from "../../kit/process/mysqlPackage";
import { runTransactionsCommand } from "../../kit/backup/transactionSearch";
import { listProcessTree, readAnonymousMemory, readProcFile } from "./jobProfile";
import { initialiseCluster, startRelaxedCluster } from "../../kit/loopback/steps";

const MIB = 2 ** 20;
const ROWS = 10_000;
const DELETED_ROWS = 500;
const MEMORY_POLL_MS = 20;

async function createTable(session: Connection): Promise<void> {
  const statements = [
    "CREATE DATABASE shop",
    "USE shop",
    "SET GLOBAL sync_binlog = 0, GLOBAL innodb_flush_log_at_trx_commit = 0",
    `SET cte_max_recursion_depth = ${2 * ROWS}`,
    "CREATE TABLE orders (id INT PRIMARY KEY, customer BIGINT, total DECIMAL(10,2), placed DATETIME(6), state VARCHAR(20), address VARCHAR(200), note TEXT)",
    `INSERT INTO orders WITH RECURSIVE n (id) AS (SELECT 1 UNION ALL SELECT id + 1 FROM n WHERE id < ${ROWS + DELETED_ROWS})
       SELECT id, id, id / 7, NOW(6), 'paid', HEX(RANDOM_BYTES(40)), HEX(RANDOM_BYTES(60)) FROM n`,
    `CREATE PROCEDURE work() BEGIN
       DECLARE first INT DEFAULT 0;
       WHILE first < ${ROWS} DO
         UPDATE orders SET customer = customer + 1 WHERE id > first AND id <= first + 20;
         SET first = first + 20;
       END WHILE;
     END`,
  ];
  for (const statement of statements) await session.query(statement);
}

const listBinlogs = async (member: LoopbackInstance) =>
  (await member.sql("SHOW BINARY LOGS")).map((row) => ({
    path: join(member.directory, "data/mysql", String(row["Log_name"])),
    bytes: Number(row["File_size"]),
  }));

/** Writes transactions that update 20 rows each. */
async function writeUntil(member: LoopbackInstance, session: Connection, bytes: number): Promise<void> {
  while ((await listBinlogs(member)).reduce((sum, file) => sum + file.bytes, 0) < bytes)
    await session.query("CALL work()");
}

/** The filter has no `--kind`, so the rows of every transaction are counted. */
async function measureSearch(cluster: LoopbackCluster, member: LoopbackInstance, matches: number) {
  let peakBytes = 0;
  const timer = setInterval(() => {
    const searches = listProcessTree(process.pid).filter((pid) =>
      readProcFile(`/proc/${pid}/cmdline`).includes("\0transactions\0"),
    );
    peakBytes = Math.max(peakBytes, readAnonymousMemory(searches));
  }, MEMORY_POLL_MS);
  const start = performance.now();
  const flags = ["--table=shop.orders", `--min-rows=${DELETED_ROWS}`, "-o", "json"];
  const { out, err, code } = await runTransactionsCommand({ cluster, primary: member }, ...flags);
  const seconds = (performance.now() - start) / 1_000;
  clearInterval(timer);
  if (code !== 0 || out.trim().split("\n").length !== matches)
    throw new Error(`the search failed: ${out}${err}`);
  return { seconds, peakMib: peakBytes / MIB };
}

async function measureMysqlbinlog(member: LoopbackInstance): Promise<number> {
  const files = (await listBinlogs(member)).map(({ path }) => path);
  const command = [...buildMysqlProgramCommand("usr/bin/mysqlbinlog"), "--verbose", ...files];
  const script = '"$@" | LC_ALL=C grep -c "^### DELETE FROM .shop...orders."';
  const start = performance.now();
  const { stdout } = await promisify(execFile)("sh", ["-c", script, "sh", ...command]);
  if (Number(stdout) !== DELETED_ROWS) throw new Error(`mysqlbinlog found ${stdout.trim()} deleted rows`);
  return (performance.now() - start) / 1_000;
}

async function measure(cluster: LoopbackCluster, mib: number, rounds: number): Promise<BenchmarkResultRow[]> {
  const member = await initialiseCluster(cluster, 120_000);
  const { username: user, password } = TEST_MYSQL_ACCOUNTS.system;
  const socketPath = join(member.directory, "run/mysqld.sock");
  const session = await createConnection({ socketPath, user, password });
  await createTable(session);
  const smallMib = Math.round(mib / 10);
  await runTimedStep(`writing ${smallMib} MiB`, () => writeUntil(member, session, smallMib * MIB));
  const small = [];
  for (let round = 0; round < rounds; round += 1) small.push(await measureSearch(cluster, member, 1));
  await session.query(`DELETE FROM orders WHERE id > ${ROWS}`);
  await runTimedStep(`writing ${mib} MiB`, () => writeUntil(member, session, mib * MIB));
  await session.end();
  const runs = [];
  for (let round = 0; round < rounds; round += 1)
    runs.push({ ...(await measureSearch(cluster, member, 2)), reference: await measureMysqlbinlog(member) });
  return [
    ...summariseMeasurements(
      `search of ${mib} MiB`,
      "s",
      runs.map(({ seconds }) => seconds),
    ),
    ...summariseMeasurements(
      `mysqlbinlog --verbose | grep of ${mib} MiB`,
      "s",
      runs.map(({ reference }) => reference),
    ),
    ...summariseMeasurements(
      "search / mysqlbinlog",
      "ratio",
      runs.map(({ seconds, reference }) => seconds / reference),
    ),
    ...summariseMeasurements(
      `peak memory for ${smallMib} MiB`,
      "MiB",
      small.map(({ peakMib }) => peakMib),
    ),
    ...summariseMeasurements(
      `peak memory for ${mib} MiB`,
      "MiB",
      runs.map(({ peakMib }) => peakMib),
    ),
  ];
}

async function main(): Promise<void> {
  const [mib, rounds] = [readPositiveNumberFromEnv("MIB", 1_024), readPositiveNumberFromEnv("ROUNDS", 2)];
  const cluster = await startRelaxedCluster({ subnet: 152, members: 1 });
  const rows = await measure(cluster, mib, rounds).finally(() => cluster.close());
  const cells = rows.map(({ row, unit, n, p50, max }) => [row, unit, String(n), String(p50), String(max)]);
  formatTextTable(["", "unit", "n", "median", "max"], cells).forEach(printProgressLine);
  printCompletedStep(writeBenchmarkResult({ name: "transaction-search", rows }));
}

main().catch((error: unknown) => reportCommandFailure(error, ["Check the output above."]));
