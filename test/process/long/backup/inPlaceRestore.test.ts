/**
 * Tests the members' part of an in-place restore: mistakenly deleted rows return on every member, and the
 * restore can be reverted without loss. The test acts as the controller.
 */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { createConnection } from "mysql2/promise";
import { afterAll, beforeAll, expect, test } from "vitest";
import {
  getDirectoryStore,
  prepareBackupJobConfig,
  listLeftoverFiles,
  prepareRestoreJobConfig,
  startBackupJobProcess,
} from "../../../kit/backup/backupJob";
import {
  LoopbackCluster,
  LOOPBACK_PORTS,
  TEST_MYSQL_ACCOUNTS,
  type LoopbackInstance,
} from "../../../kit/process/cluster";
import { requestSwitchover } from "../../../kit/process/switchover";
import { waitUntil } from "../../../kit/waits";
import { InPlaceRestoreDriver } from "../../../kit/backup/inPlaceRestoreDriver";
import {
  measureLongestWriteGapMs,
  runFaultUnderWrites,
  checkDataIntegrity,
  UniqueIdWriter,
} from "../../../kit/clients/loopbackWriters";
import { initialiseForWriters, startRelaxedCluster } from "../../../kit/loopback/steps";

let cluster: LoopbackCluster;
/** The instance on whose volume the data is swapped. */
let stagingInstance: LoopbackInstance;
let before: UniqueIdWriter;
let sinceBackup: UniqueIdWriter;
let backupPath: string;
let restoreDriver: InPlaceRestoreDriver;

beforeAll(async () => {
  cluster = await startRelaxedCluster({ subnet: 191 });
  stagingInstance = await initialiseForWriters(cluster, 300_000);
  restoreDriver = new InPlaceRestoreDriver(cluster, stagingInstance);
});
afterAll(() => cluster.close());

const data = (): string => join(stagingInstance.directory, "data");
const listStagedFiles = (): string[] => listLeftoverFiles(join(data(), "restore")).sort();

async function write(label: string): Promise<UniqueIdWriter> {
  const writer = new UniqueIdWriter(cluster, label);
  await waitUntil("some rows", () => writer.acks.length > 50);
  await writer.stop();
  return writer;
}

async function countRowsPerMember(label: string): Promise<number[]> {
  const count = `SELECT COUNT(*) n FROM app.ids WHERE id LIKE '${label}-%'`;
  return Promise.all(cluster.instances.map(async (each) => Number((await each.sql(count))[0]?.["n"])));
}

const expectedCounts = ({ acks }: UniqueIdWriter): number[] => cluster.instances.map(() => acks.length);

/** Creates the accounts that the backup contains. */
const ACCOUNTS = [
  "CREATE USER dropped IDENTIFIED BY 'first'",
  "CREATE USER changed IDENTIFIED BY 'first'",
  "CREATE USER definer IDENTIFIED BY 'first'",
  "GRANT SELECT ON app.* TO dropped, changed, definer",
  "ALTER USER definer IDENTIFIED BY 'second' RETAIN CURRENT PASSWORD",
  "CREATE USER `mysql.dropped` IDENTIFIED BY 'first'",
  "CREATE USER moved@'10.%' IDENTIFIED BY 'first'",
  "GRANT SELECT ON app.* TO moved@'10.%'",
  "GRANT definer TO moved@'10.%'",
  "CREATE DEFINER=moved@'10.%' VIEW app.one AS SELECT 1",
  "CREATE ROLE readers",
  "CREATE DEFINER=definer SQL SECURITY DEFINER VIEW app.some AS SELECT id FROM app.ids LIMIT 1",
];
/** Account changes between the backup and the restore. */
const LATER_ACCOUNT_CHANGES = [
  "DROP USER dropped",
  "ALTER USER changed IDENTIFIED BY 'second'",
  "DROP USER definer, `mysql.dropped`, moved@'10.%'",
  "CREATE USER moved IDENTIFIED BY 'second'",
  "CREATE USER later IDENTIFIED BY 'first' WITH MAX_USER_CONNECTIONS 7",
  "GRANT readers TO later",
  "SET DEFAULT ROLE readers TO later",
  "GRANT BACKUP_ADMIN ON *.* TO later",
];

async function onPrimary(statements: readonly string[]): Promise<void> {
  const primary = await cluster.waitForPrimary();
  for (const statement of statements) await primary.sql(statement);
}

async function switchTo(target: LoopbackInstance): Promise<void> {
  const primary = await cluster.waitForPrimary({ limitMs: 120_000 });
  if (primary !== target) await requestSwitchover(primary, target.name);
  await waitUntil(
    `${target.name} to be the primary`,
    async () => (await cluster.waitForPrimary()) === target,
  );
}

/** Lists the combinations of user and password that can log in. */
async function listWorkingLogins(): Promise<string[]> {
  const tries = ["dropped", "mysql.dropped", "changed", "definer", "later", "app"].flatMap((user) =>
    ["first", "second"].map(async (password) => {
      const login = {
        host: stagingInstance.host,
        port: LOOPBACK_PORTS.mysql,
        user,
        password,
        ssl: { rejectUnauthorized: false },
      };
      const open = await createConnection(login).catch(() => undefined);
      open?.destroy();
      return open === undefined ? [] : [`${user}: ${password}`];
    }),
  );
  return (await Promise.all(tries)).flat();
}

test("stages a backup alongside the active data without interrupting writers", async () => {
  before = await write("before");
  await onPrimary(ACCOUNTS);
  const store = getDirectoryStore(cluster);
  const backup = prepareBackupJobConfig(cluster, stagingInstance, { store, uid: "11111111" });
  expect((await startBackupJobProcess(cluster.directory, "backup", backup).exit).code).toBe(0);
  backupPath = backup.path;
  sinceBackup = await write("since");
  await onPrimary(LATER_ACCOUNT_CHANGES);
  await stagingInstance.sql("SET GLOBAL super_read_only=OFF").catch(() => undefined);
  const writer = new UniqueIdWriter(cluster, "meanwhile", 10);
  const app = await stagingInstance.connect();
  await app.query("DELETE FROM app.ids WHERE id LIKE 'before-%'");
  app.destroy();
  const config = prepareRestoreJobConfig(cluster, { store, path: backup.path, data: data(), beside: true });
  const { code, result } = await startBackupJobProcess(cluster.directory, "restore", config).exit;
  await writer.stop();
  expect({ code, result }).toMatchObject({
    code: 0,
    result: { path: backup.path, accounts: expect.arrayContaining(["changed@%", "definer@%", "dropped@%"]) },
  });
  expect(listStagedFiles()).toEqual(["prepared", "prepared.json"]);
  expect(writer.errors).toEqual([]);
  expect(await countRowsPerMember("before")).toEqual([0, 0, 0]);
});

test("rejects a data swap while the cluster accepts writes", async () => {
  const clusterId = "7d3c1a52-0000-4000-8000-000000000199";
  expect(await restoreDriver.sendRequest({ step: "swap", take: "prepared", clusterId })).toMatchObject({
    status: 409,
    response: {
      reason: `${stagingInstance.name} has not been notified yet that the cluster is closed to clients`,
    },
  });
  expect((await cluster.waitForPrimary()).name).toBe(stagingInstance.name);
});

test("the data swap restores the deleted rows on all three members", async () => {
  const writers = [new UniqueIdWriter(cluster, "restored"), new UniqueIdWriter(cluster, "restored2")];
  await waitUntil("writes", () => writers.every(({ acks }) => acks.length > 10));
  const since = performance.now();
  await restoreDriver.swap("prepared");
  const from = writers.map(({ acks }) => acks.length);
  await waitUntil("writes after it", () =>
    writers.every(({ acks }, at) => acks.length > (from[at] ?? 0) + 10),
  );
  await Promise.all(writers.map((writer) => writer.stop()));
  console.log(`downtime of the data swap: ${measureLongestWriteGapMs(writers, since)} ms`);
  await cluster.waitForPrimary({ limitMs: 120_000 });
  await waitUntil("all have the rows", async () => {
    return JSON.stringify(await countRowsPerMember("before")) === JSON.stringify(expectedCounts(before));
  });
  expect(await countRowsPerMember("since")).toEqual([0, 0, 0]);
  expect(listStagedFiles()).toEqual(["former"]);
});

test("an in-place restore keeps the current accounts and passwords", async () => {
  expect(await listWorkingLogins()).toEqual(["changed: second", "later: first"]);
  const primary = await cluster.waitForPrimary();
  const grants = await primary.sql("SHOW GRANTS FOR later");
  expect(grants.map((row) => Object.values(row)[0])).toEqual([
    "GRANT USAGE ON *.* TO `later`@`%`",
    "GRANT BACKUP_ADMIN ON *.* TO `later`@`%`",
    "GRANT `readers`@`%` TO `later`@`%`",
  ]);
  const limits = await primary.sql("SELECT max_user_connections n FROM mysql.user WHERE user = 'later'");
  expect(limits).toEqual([{ n: 7 }]);
  expect(await primary.sql("SELECT COUNT(*) > 0 works FROM app.some")).toEqual([{ works: 1 }]);
  await onPrimary(["DROP USER later", "ALTER USER changed IDENTIFIED BY 'first'"]);
});

test("a dropped definer has no password, is nobody's role and shares no grant with a namesake", async () => {
  const attribute =
    "SELECT attribute->>'$.porpoise_closed' closed FROM information_schema.user_attributes WHERE user = 'definer'";
  expect(await stagingInstance.sql(attribute)).toEqual([{ closed: "true" }]);
  expect(await stagingInstance.sql("SELECT 1 FROM mysql.role_edges WHERE from_user = 'definer'")).toEqual([]);
  expect(await stagingInstance.sql("SELECT 1 FROM mysql.db WHERE user = 'moved'")).toEqual([]);
  await onPrimary(["ALTER USER definer ACCOUNT UNLOCK"]);
  expect(await listWorkingLogins()).toEqual(["changed: first"]);
  await onPrimary(["ALTER USER definer ACCOUNT LOCK"]);
});

test("an abandoned revert is undone by its member, which loses no write and keeps the pre-restore data", async () => {
  const earlier = await write("earlier");
  const clusterId = await restoreDriver.requestSwap("former");
  await restoreDriver.waitForSwap(clusterId);
  const survivors = cluster.instances.filter((one) => one !== stagingInstance);
  await cluster.putIntent({ stopped: false, pendingClusterId: undefined }, survivors);
  const later = await write("later");
  expect(await stagingInstance.status()).toMatchObject({ clusterId, closed: true, ready: false });
  await cluster.putIntent({}, [stagingInstance]);
  await waitUntil(
    "the member to rejoin",
    async () => (await stagingInstance.status().catch(() => undefined))?.ready === true,
    180_000,
  );
  const { lostByInstance, divergentInstances } = await checkDataIntegrity(
    cluster,
    await cluster.waitForPrimary(),
    [earlier, later],
  );
  expect([Object.values(lostByInstance), divergentInstances]).toEqual([[0, 0, 0], []]);
  expect(await countRowsPerMember("since"), "rows replicated from the uncommitted data").toEqual([0, 0, 0]);
  expect(listStagedFiles()).toEqual(["former"]);
});

test("reverting an in-place restore recovers every row, even if the member is killed partway", async () => {
  await switchTo(stagingInstance);
  // The controller replaces a password in MySQL before the kubelet updates the mounted Secret.
  await onPrimary(["ALTER USER app IDENTIFIED BY 'second'"]);
  const clusterId = await restoreDriver.requestSwap("former");
  await waitUntil("the order is on the volume", () => existsSync(join(data(), "restore/order.json")));
  await stagingInstance.kill(); // Kills the entire pod.
  await stagingInstance.start();
  await restoreDriver.completeSwap(clusterId);
  await cluster.waitForPrimary({ limitMs: 120_000 });
  expect([await countRowsPerMember("before"), await countRowsPerMember("since")]).toEqual([
    [0, 0, 0],
    expectedCounts(sinceBackup),
  ]);
  await waitUntil(
    "the accounts to be provisioned",
    async () => (await stagingInstance.status()).accountsDue !== true,
  );
  expect(await listWorkingLogins()).toEqual(["changed: first", "app: second"]);
  await expect(stagingInstance.connect()).rejects.toThrow("Access denied");
  await onPrimary([`ALTER USER app IDENTIFIED BY '${TEST_MYSQL_ACCOUNTS.app.password}'`]);
  expect(listStagedFiles()).toEqual(["undone"]);
  expect(await restoreDriver.sendRequest({ step: "discard", what: "former" })).toEqual({
    status: 200,
    response: { done: true },
  });
  expect(listStagedFiles()).toEqual([]);
  const { writers } = await runFaultUnderWrites(cluster, "after", async () => {});
  const { lostByInstance, divergentInstances } = await checkDataIntegrity(
    cluster,
    await cluster.waitForPrimary(),
    writers,
  );
  expect([Object.values(lostByInstance), divergentInstances]).toEqual([[0, 0, 0], []]);
});

test("a revert on a member that may lack account changes locks the earlier accounts", async () => {
  await switchTo(stagingInstance);
  await onPrimary([`CREATE USER later IDENTIFIED BY 'first' ATTRIBUTE '{"porpoise": "retail/later"}'`]);
  const config = prepareRestoreJobConfig(cluster, {
    store: getDirectoryStore(cluster),
    path: backupPath,
    data: data(),
    beside: true,
  });
  expect((await startBackupJobProcess(cluster.directory, "restore", config).exit).code).toBe(0);
  await restoreDriver.swap("prepared");
  await switchTo(cluster.instances.find((one) => one !== stagingInstance) as LoopbackInstance);
  await onPrimary(["DROP USER changed, later"]);
  await restoreDriver.swap("former");
  expect(await listWorkingLogins()).toEqual([]);
  await stagingInstance.waitForApplicationLogin();
  await onPrimary(["ALTER USER changed, later ACCOUNT UNLOCK"]);
  expect(await listWorkingLogins()).toEqual(["changed: first"]);
});
