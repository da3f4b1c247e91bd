/**
 * One cluster goes from 8.0 to 8.4 to 9.7 while its binary logs are archived, after a first attempt that fails
 * and is rolled back. Its earlier backups are then restored. It runs with `MYSQL=8.0`.
 */
import { mkdtempSync } from "node:fs";
import { connect, createServer, type AddressInfo } from "node:net";
import { once } from "node:events";
import { join } from "node:path";
import { pipeline } from "node:stream";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import type { RestoreJobConfig } from "../../../../api/wire/backups";
import {
  COPIED_DATA_MYSQLD_OPTIONS,
  JobMysqld,
  buildJobMysqldConfig,
} from "../../../../workloads/job/mysqld";
import { ArchiverProcess } from "../../../kit/backup/archiveJob";
import {
  getDirectoryStore,
  prepareBackupJobConfig,
  prepareRestoreJobConfig,
  startBackupJobProcess,
  writeMysqldWrapperScript,
} from "../../../kit/backup/backupJob";
import { LOOPBACK_PORTS, TEST_MYSQL_ACCOUNTS } from "../../../kit/process/cluster";
import { prepareMysqlPackage, TESTED_MYSQL_SERIES } from "../../../kit/process/mysqlPackage";
import { waitUntil } from "../../../kit/waits";
import { UpgradeDriver } from "../../../kit/process/upgradeDriver";
import { checkDataIntegrity, NO_DATA_LOSS, runFaultUnderWrites } from "../../../kit/clients/loopbackWriters";

let driver: UpgradeDriver;
let archiver: ArchiverProcess;
/** By series: the last backup before the cluster left it, and a time soon after the cluster reached it. */
const backups = new Map<string, string>();
const targetTimes = new Map<string, string>();

const primaryService = createServer((client) => {
  client.on("error", () => undefined);
  void driver.cluster
    .endpoint()
    .then((endpoint) =>
      endpoint
        ? pipeline(client, connect(LOOPBACK_PORTS.mysql, endpoint.ip), client, () => undefined)
        : client.destroy(),
    );
});

const getStore = () => getDirectoryStore(driver.cluster);

async function backUp(series: string): Promise<void> {
  const { cluster } = driver;
  const directory = mkdtempSync(join(cluster.directory, "job-"));
  const config = prepareBackupJobConfig(cluster, await driver.waitForPrimary(), {
    store: getStore(),
    uid: String(backups.size).repeat(8),
    mysqld: [writeMysqldWrapperScript(directory, prepareMysqlPackage(series))],
  });
  const { code, result } = await startBackupJobProcess(directory, "backup", config).exit;
  expect(code, JSON.stringify(result)).toBe(0);
  backups.set(series, config.path);
}

/** Returns the rows of `app.sales` in the restored data. */
async function restore(series: string, request: Pick<RestoreJobConfig, "path" | "to">): Promise<unknown[]> {
  const directory = mkdtempSync(join(driver.cluster.directory, "job-"));
  const config = prepareRestoreJobConfig(
    { directory, mysqlPackage: prepareMysqlPackage(series) },
    { ...request, store: getStore(), data: join(directory, "volume") },
  );
  const { code, result } = await startBackupJobProcess(directory, "restore", config).exit;
  expect(code, JSON.stringify(result)).toBe(0);
  const program = buildJobMysqldConfig(config, new AbortController().signal);
  const server = await JobMysqld.start(program, join(config.data, "mysql"), COPIED_DATA_MYSQLD_OPTIONS);
  const rows = await server.query("SELECT id FROM app.sales ORDER BY id").finally(() => server.kill());
  return rows.map(({ id }) => id);
}

const requestUpgrade = (name: string, version: string): void =>
  driver.harness.createOperation(name, { type: "upgrade", timeout: "1h", upgrade: { version } });

describe.runIf(TESTED_MYSQL_SERIES === "8.0")("from 8.0 to 8.4 to 9.7", () => {
  beforeAll(async () => {
    driver = await UpgradeDriver.start(148);
    await once(primaryService.listen(0, "127.0.0.1"), "listening");
    const { directory, intent } = driver.cluster;
    archiver = ArchiverProcess.start({
      directory: join(directory, "archiver"),
      storeParentDirectory: directory,
      clusterId: intent.clusterId,
      port: (primaryService.address() as AddressInfo).port,
      password: TEST_MYSQL_ACCOUNTS.system.password,
      tls: join(directory, "agent-tls"),
      intervalMs: 2_000,
    });
  });
  afterAll(async () => {
    await archiver.kill();
    primaryService.close();
    await driver.cluster.close();
  });

  test("a routine created after the check stops 8.4, and the rollback leaves all instances on 8.0", async () => {
    const { harness, cluster } = driver;
    requestUpgrade("fails", "8.4");
    await driver.reconcileUntil("the check", () => /Succeeded|Failed/.test(harness.steps("fails")[0] ?? ""));
    expect(harness.status("fails").result).toBeUndefined();
    await driver.runOnPrimary("CREATE PROCEDURE app.late() SELECT 1 AS qualify");
    for (const one of cluster.instances)
      await waitUntil("the routine", () => one.sql("SHOW CREATE PROCEDURE app.late").then(() => true));
    await driver.reconcileUntil("the failed start", async () => {
      const members = await Promise.all(cluster.instances.map((one) => one.status().catch(() => undefined)));
      return members.some((one) => one?.cause !== undefined) || harness.status("fails").result !== undefined;
    });
    // Skips the minute for which the operation tolerates a failing start.
    driver.clockSkewMs += 60_000;
    expect(await driver.finish("fails")).toMatchObject({
      phase: "Failed",
      result: expect.stringMatching(/failed to start: .*late.* Reverted spec\.version to 8\.0\./s),
    });
    await driver.reconcileUntil("the rollback", () => harness.cluster().status?.phase === "Ready");
    await driver.runOnPrimary("DROP PROCEDURE app.late");
    expect(await driver.readInstances()).toEqual(Array(3).fill({ version: "8.0.33", n: 1 }));
  });

  test.each([
    { from: "8.0", to: "8.4", version: "8.4.2", row: 2 },
    { from: "8.4", to: "9.7", version: "9.7.4", row: 5 },
  ])("the upgrade from $from to $to loses no acknowledged write", async ({ from, to, version, row }) => {
    const insert = (id: number) => driver.runOnPrimary(`INSERT INTO app.sales VALUES (${id})`);
    await backUp(from);
    await insert(row);
    requestUpgrade(to, to);
    const upgrade = async (): Promise<void> => {
      const { phase, result } = await driver.finish(to);
      expect(phase, result).toBe("Succeeded");
      await insert(row + 1);
      targetTimes.set(to, new Date(Date.now() + 1).toISOString());
    };
    const { writers } = await runFaultUnderWrites(driver.cluster, to, upgrade, { pauseMs: 200 });
    await insert(row + 2);
    expect(await checkDataIntegrity(driver.cluster, await driver.waitForPrimary(), writers)).toEqual(
      NO_DATA_LOSS,
    );
    expect(await driver.readInstances()).toEqual(Array(3).fill({ version, n: row + 2 }));
  });

  describe.each([
    { from: "8.0", to: "8.4", inBackup: [1], atTarget: [1, 2, 3] },
    { from: "8.4", to: "9.7", inBackup: [1, 2, 3, 4], atTarget: [1, 2, 3, 4, 5, 6] },
  ])("on $to, the backup of $from", ({ from, to, inBackup, atTarget }) => {
    test("is rolled forward across the upgrade to a point in time", async () => {
      expect(await restore(to, { path: backups.get(from), to: { time: targetTimes.get(to) } })).toEqual(
        atTarget,
      );
    });

    test("is restored as it was taken", async () => {
      expect(await restore(to, { path: backups.get(from) })).toEqual(inBackup);
    });
  });
});
