/**
 * Tests MySQL series upgrades with complete agents. The next series opens a backup. Skipping a series is
 * rejected and reported, and leaves the data unchanged. Runs only with `MYSQL=8.0`.
 */
import { chmod, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import {
  getDirectoryStore,
  prepareRestoreJobConfig,
  startBackupJobProcess,
  type BackupJobExit,
} from "../../../kit/backup/backupJob";
import { LoopbackCluster, type LoopbackInstance } from "../../../kit/process/cluster";
import { prepareMysqlPackage, TESTED_MYSQL_SERIES } from "../../../kit/process/mysqlPackage";
import { waitUntil } from "../../../kit/waits";
import { NO_DATA_LOSS, runFaultUnderWrites, checkDataIntegrity } from "../../../kit/clients/loopbackWriters";
import { findReplica, initialiseForWriters, startRelaxedCluster } from "../../../kit/loopback/steps";
import { takeTestBackup } from "../../../kit/backup/jobAssertions";

const [NEXT, SKIPPING] = ["8.4", "9.7"];
const isEnabled = TESTED_MYSQL_SERIES === "8.0";
/** mysqld upgrades its system tables at first start, which takes two minutes on a busy machine. */
const UPGRADE_MS = 500_000;

let cluster: LoopbackCluster;
beforeAll(async () => {
  if (!isEnabled) return;
  cluster = await startRelaxedCluster();
});
afterAll(() => (isEnabled ? cluster.close() : undefined));

/** Restarts the instance as if with another series' image. */
async function restartOn(instance: LoopbackInstance, series: string): Promise<void> {
  const { command, config } = prepareMysqlPackage(series);
  const pathOptions = Object.entries(config).map(([name, value]) => `--${name}=${value}`);
  const script = join(cluster.directory, `mysqld-${series}.sh`);
  // These options follow --defaults-file, which must come first, and override the other package's paths.
  await writeFile(
    script,
    `#!/bin/sh\nfirst=$1; shift\nexec ${command} "$first" ${pathOptions.join(" ")} "$@"\n`,
  );
  await chmod(script, 0o755);
  await instance.terminate();
  instance.mysqldCommand = script;
  await instance.start();
  await cluster.putIntent({}, [instance]);
}

test.runIf(isEnabled)("MySQL 8.0 fails over without data loss and clones a wiped member", async () => {
  const primary = await initialiseForWriters(cluster);
  const { term } = await primary.status();
  const pid = await primary.mysqldPid();
  const { outageMs, writers } = await runFaultUnderWrites(cluster, "sigkill", async () => {
    process.kill(pid, "SIGKILL");
    await waitUntil("another primary", async () => (await cluster.endpoint())?.instance !== primary.name);
  });
  console.log(`8.0, mysqld SIGKILL: last OK -> first OK ${outageMs} ms`);
  const next = await cluster.waitForPrimary({ above: term });
  expect(await checkDataIntegrity(cluster, next, writers)).toEqual(NO_DATA_LOSS);
  // Purging the binary logs forces a clone.
  await next.sql("FLUSH BINARY LOGS");
  await next.sql("PURGE BINARY LOGS BEFORE NOW() + INTERVAL 1 DAY");
  const emptied = findReplica(cluster, next);
  await emptied.wipe();
  await cluster.putIntent({}, [emptied]);
  await cluster.waitForVoters(
    cluster.instances.map(({ name }) => name),
    UPGRADE_MS,
  );
  await cluster.waitForPrimary({ above: term, limitMs: UPGRADE_MS });
  expect((await cluster.events()).join("\n")).toMatch(/^Cloned: /m);
  for (const each of cluster.instances)
    expect(await each.sql("SELECT @@version v, COUNT(*) > 0 has FROM app.ids")).toEqual([
      { v: "8.0.33", has: 1 },
    ]);
});

test.runIf(isEnabled)("an 8.0 backup restores on 8.4, and 9.7 rejects it with the upgrade path", async () => {
  const store = getDirectoryStore(cluster);
  const path = await takeTestBackup(cluster, findReplica(cluster, await cluster.waitForPrimary()));
  const restoreOn = (series: string): Promise<BackupJobExit> => {
    const directory = join(cluster.directory, `restore-${series}`);
    const request = { store, path, data: join(directory, "volume") };
    const config = prepareRestoreJobConfig({ directory, mysqlPackage: prepareMysqlPackage(series) }, request);
    return startBackupJobProcess(directory, "restore", config).exit;
  };
  expect(await restoreOn(SKIPPING)).toEqual({
    code: 1,
    result: {
      error: expect.stringMatching(/cannot skip a release series\. Restore it into a MySQL 8\.4 cluster,/),
    },
  });
  expect(await restoreOn(NEXT)).toMatchObject({ code: 0, result: { path } });
});

test.runIf(isEnabled)("skipping a series fails, reports why and leaves the data unchanged", async () => {
  const replica = findReplica(cluster, await cluster.waitForPrimary());
  await restartOn(replica, SKIPPING);
  const refused = async (): Promise<boolean> => /Cannot upgrade from/.test((await replica.status()).phase);
  await waitUntil("the refusal", refused, UPGRADE_MS);
  console.log((await replica.status()).phase);
  await restartOn(replica, "8.0");
  await cluster.waitForPrimary({ limitMs: UPGRADE_MS });
  expect(await replica.sql("SELECT @@version v")).toEqual([{ v: "8.0.33" }]);
});
