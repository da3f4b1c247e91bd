/** A donor serves one clone at a time, so a backup gives way to the repair of a voter. */
import { mkdtempSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { selectCloneSessionIds } from "../../../../utils/cloneSessions";
import {
  getDirectoryStore,
  prepareBackupJobConfig,
  startBackupJobProcess,
} from "../../../kit/backup/backupJob";
import { waitUntil } from "../../../kit/waits";
import { initialiseCluster, startRelaxedCluster } from "../../../kit/loopback/steps";

test("a voter's clone interrupts a backup, which waits and then succeeds", async () => {
  // The delay makes the repair outlast the Job's first pause, because MySQL can exceed a low bandwidth limit.
  const config = { clone_max_data_bandwidth: "2", clone_delay_after_data_drop: "20" };
  const cluster = await startRelaxedCluster({ subnet: 167, config });
  onTestFinished(async ({ task }) => {
    if (task.result?.state === "fail") console.log((await cluster.logTails(25)).join("\n"));
    await cluster.close();
  });
  const primary = await initialiseCluster(cluster, 300_000);
  const [donor = primary, lost = primary] = cluster.instances.filter((one) => one !== primary);
  await lost.kill();
  await primary.sql("FLUSH BINARY LOGS");
  await waitUntil("purged logs, which force a clone", async () => {
    await primary.sql("PURGE BINARY LOGS BEFORE NOW() + INTERVAL 1 DAY");
    return Boolean((await primary.status()).purged);
  });

  const store = getDirectoryStore(cluster);
  const request = prepareBackupJobConfig(cluster, donor, { store, uid: "11111111", bytesPerSecond: 2 ** 21 });
  const job = startBackupJobProcess(cluster.directory, "backup", request);
  onTestFinished(() => void job.child.kill("SIGTERM"));
  await waitUntil(
    "the backup's clone",
    async () => selectCloneSessionIds(await donor.sql("SHOW PROCESSLIST")).length > 0,
  );

  await lost.wipe();
  await cluster.sendIntent(lost);
  await waitUntil("the repair", async () => (await lost.status()).ready, 180_000);
  expect(await job.exit).toMatchObject({ code: 0 });
  expect(JSON.stringify(job.lines())).toContain("interrupted by a repair");
  expect(JSON.stringify(job.lines())).toContain("waiting for another clone");
}, 600_000);

test("two Jobs that start to clone one instance at the same time both succeed", async () => {
  const cluster = await startRelaxedCluster({ subnet: 167 });
  onTestFinished(() => cluster.close());
  const donor = await initialiseCluster(cluster, 300_000);
  const store = getDirectoryStore(cluster);
  const jobs = ["11111111", "22222222"].map((uid) => {
    const scratch = mkdtempSync(join(cluster.directory, "scratch-"));
    const request = prepareBackupJobConfig(cluster, donor, { store, uid, scratch, bytesPerSecond: 2 ** 22 });
    const job = startBackupJobProcess(join(cluster.directory, uid), "backup", request);
    onTestFinished(() => void job.child.kill("SIGTERM"));
    return job;
  });
  for (const job of jobs) expect(await job.exit).toMatchObject({ code: 0 });
  expect(JSON.stringify(jobs.map((job) => job.lines()))).toContain(
    "(waiting for another clone of this instance)",
  );
}, 600_000);
