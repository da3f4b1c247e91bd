/** Runs the restore test Job on encrypted backups and archived binary logs of a cluster that is encrypted at rest. */
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { parseGtidSet } from "../../../../api/mysql/gtid";
import type { BackupJobConfig, BackupManifest } from "../../../../api/wire/backups";
import type { RestoreTestConfig, SqlAssertion } from "../../../../api/wire/restoreTest";
import { buildJobMysqldConfig } from "../../../../workloads/job/mysqld";
import { runSqlAssertion } from "../../../../workloads/restoreTest/sqlAssertion";
import { openBackupStore } from "../../../../workloads/store/open";
import { resolveMysqlClientCommands } from "../../../kit/dumps/clients";
import { startClusterArchiver, ArchiverProcess } from "../../../kit/backup/archiveJob";
import {
  getDirectoryStore,
  buildJobEncryptionConfig,
  listLeftoverFiles,
  prepareBackupJobConfig,
  prepareRestoreJobConfig,
  startBackupJobProcess,
} from "../../../kit/backup/backupJob";
import { LoopbackCluster } from "../../../kit/process/cluster";
import type { LoopbackInstance } from "../../../kit/process/instance";
import { waitUntil } from "../../../kit/waits";
import { storeDatadirAsBackup } from "../../../kit/backup/historyServer";
import { startRelaxedCluster } from "../../../kit/loopback/steps";

let cluster: LoopbackCluster;
let source: LoopbackInstance;
let archiver: ArchiverProcess;
let fullBackup = "";

const buildAccess = () => ({
  store: getDirectoryStore(cluster),
  key: join(cluster.directory, "backup-key"),
  encryption: buildJobEncryptionConfig(cluster, "job"),
});

async function takeBackup(
  uid: string,
  overrides: Partial<BackupJobConfig> = {},
  command = "backup",
): Promise<string> {
  const config = prepareBackupJobConfig(cluster, source, { ...buildAccess(), uid, ...overrides });
  const { code, result } = await startBackupJobProcess(cluster.directory, command, config).exit;
  expect(code, JSON.stringify(result)).toBe(0);
  return config.path;
}

async function insertAndArchive(id: number): Promise<void> {
  await source.sql(`INSERT INTO web_shop.orders VALUES (${id}, 'private')`);
  const committedMs = Date.now();
  await source.sql(`CREATE DATABASE after${id}`);
  const isArchived = () => Date.parse(archiver.segments.at(-1)?.lastCommit ?? "") >= committedMs;
  await waitUntil(`order ${id} in the archive`, isArchived, 60_000);
}

async function runJob(overrides: Partial<RestoreTestConfig>) {
  const data = mkdtempSync(join(cluster.directory, "volume-"));
  const config = prepareRestoreJobConfig(cluster, { ...buildAccess(), path: fullBackup, data, ...overrides });
  const { code, result } = await startBackupJobProcess(cluster.directory, "restore-test", config).exit;
  expect(listLeftoverFiles(join(cluster.directory, "tmp"))).toEqual([]);
  return { code, result, config };
}

const readManifest = (path: string) =>
  JSON.parse(readFileSync(join(buildAccess().store.path, path, "manifest.json"), "utf8")) as BackupManifest;

function flipBit(file: string, offset: number): void {
  const content = readFileSync(file);
  content[offset] ^= 1;
  writeFileSync(file, content);
}

const buildAssertion = (sql: string): SqlAssertion => ({ sql, database: "web_shop", timeoutMs: 60_000 });

beforeAll(async () => {
  cluster = await startRelaxedCluster({
    subnet: 237,
    members: 1,
    encryptionKey: "a key that is long enough",
  });
  source = await cluster.waitForPrimary({ limitMs: 200_000 });
  const { key } = buildAccess();
  writeFileSync(key, "0123456789abcdef".repeat(4));
  archiver = startClusterArchiver(cluster, source, { key });
  for (const statement of [
    "CREATE DATABASE web_shop",
    // As a pattern, the first name matches `mysql`. The second has no room for an escape character.
    "CREATE DATABASE my_ql",
    `CREATE DATABASE ${"long_".padEnd(64, "x")}`,
    "CREATE TABLE web_shop.orders (id INT PRIMARY KEY, note TEXT)",
    "CREATE VIEW my_ql.hashed AS SELECT MD5(note) hash FROM web_shop.orders",
    "CREATE TABLE web_shop.notes (id INT PRIMARY KEY, note TEXT) STATS_AUTO_RECALC=0",
    "INSERT INTO web_shop.notes WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 900) SELECT i, REPEAT('x', 600) FROM n",
    "INSERT INTO web_shop.orders VALUES (1, 'private'), (2, 'private')",
  ])
    await source.sql(statement);
  fullBackup = await takeBackup("11111111");
  await insertAndArchive(3);
}, 400_000);

afterAll(async () => {
  await archiver?.kill();
  await cluster?.close();
});

test("passes with a row that only the archive has, and measures the recovery time", async () => {
  const assertion = buildAssertion("SELECT COUNT(hash) = 3 FROM my_ql.hashed;\n");
  const { result } = await runJob({ to: { latest: true }, assertion });
  expect(result).toEqual({ recoverySeconds: expect.any(Number), restoredTo: expect.any(String) });
});

test("reports a false assertion", async () => {
  const { result } = await runJob({ assertion: buildAssertion("SELECT COUNT(*) = 3 FROM orders") });
  expect(result).toMatchObject({ fault: { reason: "AssertionFailed" } });
});

test("passes on a differential backup and the binary logs after it", async () => {
  const path = await takeBackup("33333333", { base: fullBackup });
  expect(readManifest(path)).toHaveProperty("base");
  await insertAndArchive(4);
  const assertion = buildAssertion("SELECT COUNT(*) = 4 FROM orders");
  const { result } = await runJob({ path, to: { latest: true }, assertion });
  expect(result).toEqual({ recoverySeconds: expect.any(Number), restoredTo: expect.any(String) });
});

test("passes on a dump", async () => {
  const clients = await resolveMysqlClientCommands();
  const path = `${cluster.intent.clusterId}/dump/20260101T000000Z-22222222`;
  await takeBackup("22222222", { path, clients, databases: ["web_shop"] }, "dump");
  const { result } = await runJob({
    path,
    clients,
    assertion: buildAssertion("SELECT COUNT(*) > 2 FROM orders"),
  });
  expect(result).toEqual({ recoverySeconds: expect.any(Number) });
});

test("fails on a backup with one flipped bit, and leaves the volume empty", async () => {
  const path = join(cluster.directory, "damaged-store");
  cpSync(join(buildAccess().store.path, fullBackup), join(path, fullBackup), { recursive: true });
  const { parts } = readManifest(fullBackup);
  flipBit(join(path, fullBackup, parts[0].name), parts[0].bytes >> 1);
  const { code, result, config } = await runJob({ store: { kind: "directory", path } });
  expect({ code, result }).toEqual({ code: 1, result: { error: expect.stringContaining(parts[0].name) } });
  expect(listLeftoverFiles(config.data)).toEqual([]);
});

test("finds a page that was already corrupt when it was stored", async () => {
  const datadir = join((await runJob({})).config.data, "mysql");
  flipBit(join(datadir, "web_shop/notes.ibd"), 20 * 16_384 + 5_000);
  const { clusterId, gtids } = readManifest(fullBackup);
  const store = { kind: "directory", path: join(cluster.directory, "unverified-store") } as const;
  const path = await storeDatadirAsBackup(
    { store: await openBackupStore(store), clusterId },
    datadir,
    parseGtidSet(gtids),
  );
  const { result } = await runJob({ store, path, key: undefined });
  expect(result).toMatchObject({
    fault: { reason: "CorruptData", message: expect.stringContaining("page 20 of table web_shop.notes") },
  });
});

describe("an assertion", () => {
  let restored: RestoreTestConfig;
  beforeAll(async () => {
    const { result, config } = await runJob({});
    expect(result).toEqual({ recoverySeconds: expect.any(Number) });
    restored = config;
  }, 200_000);

  async function evaluate(assertion: SqlAssertion) {
    const volume = join(cluster.directory, "copy");
    rmSync(volume, { recursive: true, force: true });
    cpSync(restored.data, volume, { recursive: true });
    const mysqld = buildJobMysqldConfig(restored, new AbortController().signal);
    return runSqlAssertion({ mysqld, datadir: join(volume, "mysql"), options: {} }, assertion);
  }

  test.each([
    ["has a typo", "SELECT COUNT(*) > 0 FORM orders", /error 1064 .*near 'orders'/],
    ["has two statements", "SELECT 1; SELECT 1", /error 1064/],
    ["writes", "DELETE FROM orders", /error (1142|1290)/],
    ["reads the accounts", "SELECT COUNT(*) > 0 FROM mysql.user", /SELECT command denied/],
    ["returns several rows", "SELECT 1 FROM orders", /got several rows/],
    ["returns data", "SELECT MAX(note) FROM orders", /got another value/],
    ["fails on a value", "SELECT UUID_TO_BIN(note) FROM orders", /error 1411/],
  ])("is invalid if it %s, and the message reveals no data", async (_, sql, message) => {
    const fault = await evaluate(buildAssertion(sql));
    expect(fault).toEqual({ reason: "AssertionInvalid", message: expect.stringMatching(message) });
    expect(fault?.message).not.toContain("private");
  });

  test("is invalid if its database does not exist", async () => {
    const fault = await evaluate({ ...buildAssertion("SELECT 1"), database: "missing" });
    expect(fault).toEqual({ reason: "AssertionInvalid", message: expect.stringContaining("'missing'") });
  });

  test("is stopped at its timeout", async () => {
    const fault = await evaluate({ sql: "SELECT SLEEP(3600)", timeoutMs: 1_000 });
    expect(fault?.reason).toBe("AssertionTimedOut");
  });
});
