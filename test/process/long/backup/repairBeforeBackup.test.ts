/** A donor serves one clone at a time, so a backup gives way to the repair of a voter. */
import { mkdtempSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { selectCloneSessionIds } from "../../../../utils/cloneSessions";
import { prepareBackupJobConfig, startBackupJobProcess } from "../../../kit/backup/backupJob";
import { LoopbackCluster } from "../../../kit/process/cluster";
import { RELAXED_FAILOVER_TIMING } from "../../../kit/process/options";
import { waitUntil } from "../../../kit/waits";

test("a voter's clone interrupts a backup, which waits and then succeeds", async () => {
  const config = { clone_max_data_bandwidth: "2" }; // The repair outlasts the Job's first pause.
  const cluster = await LoopbackCluster.start({
    subnet: 167,
    usesCachedData: true,
    config,
    ...RELAXED_FAILOVER_TIMING,
  });
  onTestFinished(async ({ task }) => {
    if (task.result?.state === "fail") console.log((await cluster.logTails(25)).join("\n"));
    await cluster.close();
  });
  const primary = await cluster.waitForPrimary({ limitMs: 300_000 });
  await cluster.putIntent({ initialised: true });
  const [donor = primary, lost = primary] = cluster.instances.filter((one) => one !== primary);
  await lost.kill();
  await primary.sql("FLUSH BINARY LOGS");
  await waitUntil("purged logs, which force a clone", async () => {
    await primary.sql("PURGE BINARY LOGS BEFORE NOW() + INTERVAL 1 DAY");
    return Boolean((await primary.status()).purged);
  });

  const store = { kind: "directory", path: join(cluster.directory, "store") } as const;
  const request = prepareBackupJobConfig(cluster, donor, { store, uid: "11111111", bytesPerSecond: 2 ** 21 });
  const job = startBackupJobProcess(cluster.directory, "backup", request);
  onTestFinished(() => void job.child.kill("SIGTERM"));
  await waitUntil(
    "the backup's clone",
    async () => selectCloneSessionIds(await donor.sql("SHOW PROCESSLIST")).length > 0,
  );

  await lost.wipe();
  await waitUntil(
    "the intent",
    async () => (await lost.requestAgent("PUT", "/v1/intent", cluster.intent)).status === 200,
  );
  await waitUntil("the repair's progress", async () =>
    /\d+% copied, about/.test((await lost.status()).phase),
  );
  expect(JSON.stringify(job.lines())).toContain("interrupted by a repair");
  await waitUntil("the repair", async () => (await lost.status()).ready, 120_000);
  expect(await job.exit).toMatchObject({ code: 0 });
  expect(JSON.stringify(job.lines())).toContain("waiting for another clone");
}, 600_000);

test("two Jobs that start to clone one instance at the same time both succeed", async () => {
  const cluster = await LoopbackCluster.start({
    subnet: 167,
    usesCachedData: true,
    ...RELAXED_FAILOVER_TIMING,
  });
  onTestFinished(() => cluster.close());
  const donor = await cluster.waitForPrimary({ limitMs: 300_000 });
  await cluster.putIntent({ initialised: true });
  const store = { kind: "directory", path: join(cluster.directory, "store") } as const;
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
