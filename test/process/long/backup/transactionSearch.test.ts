/** Searches the encrypted binary logs of two real members, and their encrypted archive. */
import { randomBytes } from "node:crypto";
import { rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { StreamingProcess } from "../../../../cli/plugin/framework/command";
import { listMemberSources } from "../../../../cli/plugin/transactions/sources";
import { startClusterArchiver, ArchiverProcess } from "../../../kit/backup/archiveJob";
import { LoopbackCluster, type LoopbackInstance } from "../../../kit/process/cluster";
import { IS_TESTING_SHIPPED_SERIES } from "../../../kit/process/mysqlPackage";
import { RELAXED_FAILOVER_TIMING } from "../../../kit/process/options";
import {
  runTransactionsCommand,
  startPodCommand,
  type SearchedCluster,
} from "../../../kit/backup/transactionSearch";
import { waitUntil } from "../../../kit/waits";
import { LOGGED_CHANGES } from "../../../samples/loggedChanges";
import { queryExecutedGtidText } from "../../../kit/process/checksums";
import { findReplica, initialiseCluster } from "../../../kit/loopback/steps";
import { runAsAgent } from "../../../kit/loopback/sessions";

const LIMIT_MS = 120_000;

let cluster: LoopbackCluster;
let primary: LoopbackInstance;
let archiver: ArchiverProcess;
let archived: SearchedCluster;

beforeAll(async () => {
  const encryptionKey = randomBytes(32).toString("hex");
  cluster = await LoopbackCluster.start({
    subnet: 151,
    members: 2,
    encryptionKey,
    ...RELAXED_FAILOVER_TIMING,
  });
  primary = await initialiseCluster(cluster, LIMIT_MS);
  const key = join(cluster.directory, "backup-key");
  await writeFile(key, randomBytes(32).toString("hex"));
  archiver = startClusterArchiver(cluster, primary, { key });
  await archiver.waitForState("that it works", ({ problem }) => problem === undefined);
  archived = { cluster, primary, archiverConfig: join(cluster.directory, "archive/archive.json") };
});
afterAll(async () => {
  await archiver?.kill();
  await cluster?.close();
});

const runInOneSession = (statements: readonly string[]) => runAsAgent(primary, ...statements);

/** Returns the last column of each line. */
async function search(searched: SearchedCluster, ...flags: string[]): Promise<string[]> {
  const { out, err, code } = await runTransactionsCommand(searched, ...flags);
  expect({ code, err }).toEqual({ code: 0, err: expect.not.stringContaining("warning") });
  return out
    .split("\n")
    .slice(1, -1)
    .map((line) => line.split(/ {3,}/)[2] ?? "");
}

async function purgeBinlogs(instance: LoopbackInstance): Promise<void> {
  const executed = await queryExecutedGtidText(primary);
  await instance.sql(`SELECT WAIT_FOR_EXECUTED_GTID_SET('${executed}', 60)`);
  await instance.sql("FLUSH NO_WRITE_TO_BINLOG BINARY LOGS");
  // mysqld keeps a file until its readers have moved on.
  const purge = async (): Promise<boolean> => {
    const newest = (await instance.sql("SHOW BINARY LOGS")).at(-1)?.["Log_name"];
    await instance.sql(`PURGE BINARY LOGS TO '${String(newest)}'`);
    return (await instance.sql("SHOW BINARY LOGS")).length === 1;
  };
  await waitUntil(`${instance.name} has purged its binary logs`, purge, LIMIT_MS);
}

test("counts the rows of every column type and row format, and redacts DDL", async () => {
  const since = `--since=${new Date().toISOString()}`;
  await runInOneSession(LOGGED_CHANGES.map(([sql]) => sql));
  const expected = LOGGED_CHANGES.flatMap(([, ...lines]) => lines).map((line) =>
    typeof line === "string" ? line : expect.stringMatching(line),
  );
  const lines = await search(archived, since);
  expect(lines).toEqual(expected);
  expect(lines.join()).not.toContain("secret");
});

test.runIf(IS_TESTING_SHIPPED_SERIES)(
  "counts vectors, and finds a transaction with a tagged GTID",
  async () => {
    await runInOneSession([
      "CREATE DATABASE recent",
      "CREATE TABLE recent.vectors (id INT PRIMARY KEY, v VECTOR(3))",
      "SET gtid_next = 'AUTOMATIC:batch'",
      "INSERT INTO recent.vectors VALUES (1, TO_VECTOR('[1,2,3]')), (2, TO_VECTOR('[4]'))",
    ]);
    const { out } = await runTransactionsCommand(
      archived,
      "--table=recent.vectors",
      "--min-rows=1",
      "-o",
      "json",
    );
    expect(JSON.parse(out)).toMatchObject({ gtid: expect.stringMatching(/:batch:1$/), rows: 2 });
  },
);

test("counts rows of 20 MB, also in a compressed transaction", async () => {
  const insert = (id: number): string =>
    `INSERT INTO large.blobs VALUES (${id}, REPEAT(RANDOM_BYTES(1000), 20000)), (${id + 1}, '')`;
  await runInOneSession([
    "CREATE DATABASE large",
    "CREATE TABLE large.blobs (id INT PRIMARY KEY, data LONGBLOB)",
    insert(1),
    "SET binlog_transaction_compression = ON",
    insert(3),
    "DELETE FROM large.blobs",
  ]);
  expect(await search(archived, "--table=large.blobs", "--min-rows=2")).toEqual([
    "insert large.blobs (2 rows)",
    "insert large.blobs (2 rows)",
    "delete large.blobs (4 rows)",
  ]);
});

test("a pod runs one search at a time, and stops it when the plugin disconnects", async () => {
  // The matches exceed the buffers of the pipe, so that the search cannot finish while nothing reads them.
  const tables = Array.from({ length: 300 }, (_, at) => `${"d".repeat(60)}.${"t".repeat(60)}${at}`).join();
  await runInOneSession(Array.from({ length: 20 }, () => `DROP TABLE IF EXISTS ${tables}`));
  const [{ pod, command }] = listMemberSources({ status: { primary: primary.name } } as never).first;
  const start = async (): Promise<[StreamingProcess, unknown]> => {
    const request = { filter: { tables: [], kinds: [], minRows: 0 }, skip: "" };
    const process = await startPodCommand(
      cluster,
      pod,
      command,
      Promise.resolve(`${JSON.stringify(request)}\n`),
    );
    return [process, JSON.parse(String((await process.lines[Symbol.asyncIterator]().next()).value))];
  };
  const [blocked, first] = await start();
  expect(first).toMatchObject({ type: "coverage" });
  const [refused, second] = await start();
  expect(second).toEqual({ type: "error", message: expect.stringContaining("another search is running") });
  for (const process of [refused, blocked]) process.stop();
  // A process that had to be killed would have the exit code 128.
  expect(await blocked.ended).toEqual({ code: 0, err: "" });
});

test("lists each transaction once and in order from the archive, a replica and the primary", async () => {
  const replica = findReplica(cluster, primary);
  const insert = (rows: number): string =>
    `INSERT INTO shop.orders VALUES ${Array.from({ length: rows }, () => "(NULL)").join()}`;
  await runInOneSession([
    "CREATE DATABASE shop",
    "CREATE TABLE shop.orders (id SERIAL PRIMARY KEY)",
    insert(2),
  ]);
  const at = new Date().toISOString();
  await waitUntil("the first insert is archived", () => (archiver.lastCheckpoint?.at ?? "") > at, LIMIT_MS);
  await purgeBinlogs(replica);
  await primary.sql(insert(3));
  await purgeBinlogs(primary);
  await primary.sql(insert(4));
  const lines = [2, 3, 4].map((rows) => `insert shop.orders (${rows} rows)`);
  const flags = ["--table=shop.orders", "--kind=insert"];
  expect(await search(archived, ...flags)).toEqual(lines);
  expect(await search(archived, "--table=lab.types", "--kind=delete")).toEqual([
    "delete lab.types (2 rows)",
    "delete lab.types (2 rows), update lab.docs",
  ]);
  expect(await search({ cluster, primary }, ...flags)).toEqual(lines.slice(1));

  const lost = archiver.segments.find(({ gtids }) => gtids !== "");
  await rm(join(archiver.folder, lost?.data ?? ""));
  const { out, err, code } = await runTransactionsCommand(archived, ...flags);
  expect(err).toContain(`warning: in the archive: cannot read segment ${lost?.number}: `);
  expect([code, out.split("\n").length]).toEqual([1, 5]);
});
