/** Members purge binary logs by age and by size, but retain those that the archive needs. */
import { utimes } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, expect, onTestFinished, test } from "vitest";
import { containsGtidText } from "../../../../agent/raft/core/logComparison";
import { startClusterArchiver } from "../../../kit/backup/archiveJob";
import { LoopbackCluster, type LoopbackInstance } from "../../../kit/process/cluster";
import { sleep, waitUntil } from "../../../kit/waits";
import { crashPrimary, startRelaxedCluster } from "../../../kit/loopback/steps";

let cluster: LoopbackCluster;
afterEach(() => cluster.close());

const listBinaryLogs = async (instance: LoopbackInstance): Promise<readonly string[]> =>
  (await instance.sql("SHOW BINARY LOGS")).map((log) => String((log as { Log_name: string }).Log_name));
const isAutoPurgeEnabled = async (instance: LoopbackInstance): Promise<boolean> =>
  JSON.stringify(await instance.sql("SELECT @@binlog_expire_logs_auto_purge p")) === '[{"p":1}]';

test("retained binary logs survive expiry and a restart, and are purged once the intent allows it", async () => {
  const config = { binlog_expire_logs_seconds: "1" };
  cluster = await startRelaxedCluster({ subnet: 50, members: 1, config });
  const instance = await cluster.waitForPrimary();
  await waitUntil("mysqld's default", () => isAutoPurgeEnabled(instance));
  await cluster.putIntent({ initialised: true, onlineConfig: { binlog_expire_logs_auto_purge: "OFF" } });
  await waitUntil("the intent", async () => !(await isAutoPurgeEnabled(instance)));
  await instance.sql("FLUSH BINARY LOGS");
  const before = await listBinaryLogs(instance);
  await sleep(2_000);
  await crashPrimary(cluster, instance);
  expect(await listBinaryLogs(instance)).toEqual(expect.arrayContaining([...before]));
  expect(await isAutoPurgeEnabled(instance)).toBe(false);
  await cluster.putIntent({ initialised: true, onlineConfig: { binlog_expire_logs_auto_purge: "ON" } });
  await waitUntil("the intent", () => isAutoPurgeEnabled(instance));
  await instance.sql("FLUSH BINARY LOGS");
  expect(await listBinaryLogs(instance)).not.toEqual(expect.arrayContaining([before[0]]));
});

test("the size limit purges old binary logs, except those that the archiver still needs", async () => {
  cluster = await startRelaxedCluster({ subnet: 50, members: 1 });
  const instance = await cluster.waitForPrimary();
  const archiver = startClusterArchiver(cluster, instance);
  onTestFinished(() => archiver.kill());
  const writeToNewLog = async (database: string): Promise<string> => {
    await instance.sql("FLUSH BINARY LOGS");
    await instance.sql(`CREATE DATABASE ${database}`);
    return (await listBinaryLogs(instance)).at(-1) ?? "";
  };
  await archiver.waitForState("the first round", ({ problem }) => problem === undefined, 30_000);
  const lastArchived = await writeToNewLog("archived");
  const [{ executed, datadir } = {}] = await instance.sql(
    "SELECT @@gtid_executed executed, @@datadir datadir",
  );
  const { gtids: archived } = await archiver.waitForState(
    "the commit",
    ({ gtids = "" }) => containsGtidText(gtids, String(executed)),
    30_000,
  );
  await archiver.kill();
  const unarchived = await writeToNewLog("unarchived");
  const old = await listBinaryLogs(instance);
  const recent = [await writeToNewLog("recent"), await writeToNewLog("newest")];
  const anHourAgo = new Date(Date.now() - 3_600_000);
  for (const name of old) await utimes(join(String(datadir), name), anHourAgo, anHourAgo);

  for (const { binlogLimit, kept } of [
    { binlogLimit: { maxBytes: 1, archived }, kept: [lastArchived, unarchived, ...recent] },
    { binlogLimit: { maxBytes: 1 }, kept: recent },
  ]) {
    await cluster.putIntent({ initialised: true, binlogLimit });
    await waitUntil("the purge", async () => (await listBinaryLogs(instance)).length <= kept.length, 30_000);
    await sleep(1_000); // A purge that goes too far would continue immediately.
    expect(await listBinaryLogs(instance)).toEqual(kept);
  }
});
