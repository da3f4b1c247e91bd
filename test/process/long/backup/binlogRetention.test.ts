/** A member that retains binary logs for the archive must keep them across a restart. */
import { afterEach, expect, test } from "vitest";
import { LoopbackCluster, type LoopbackInstance } from "../../../kit/process/cluster";
import { RELAXED_FAILOVER_TIMING } from "../../../kit/process/options";
import { sleep, waitUntil } from "../../../kit/waits";

let cluster: LoopbackCluster;
afterEach(() => cluster.close());

const listBinaryLogs = async (only: LoopbackInstance): Promise<readonly string[]> =>
  (await only.sql("SHOW BINARY LOGS")).map((log) => String((log as { Log_name: string }).Log_name));
const isAutoPurgeEnabled = async (only: LoopbackInstance): Promise<boolean> =>
  JSON.stringify(await only.sql("SELECT @@binlog_expire_logs_auto_purge p")) === '[{"p":1}]';

async function restart(only: LoopbackInstance): Promise<void> {
  const { term } = await only.status();
  process.kill(await only.mysqldPid(), "SIGKILL");
  await cluster.waitForPrimary({ above: term });
}

test("retained binary logs survive expiry and a restart, and are purged once the intent allows it", async () => {
  const config = { binlog_expire_logs_seconds: "1" };
  cluster = await LoopbackCluster.start({
    net: 50,
    members: 1,
    template: true,
    config,
    ...RELAXED_FAILOVER_TIMING,
  });
  const only = await cluster.waitForPrimary();
  await waitUntil("mysqld's default", () => isAutoPurgeEnabled(only));
  await cluster.putIntent({ initialised: true, onlineConfig: { binlog_expire_logs_auto_purge: "OFF" } });
  await waitUntil("the intent", async () => !(await isAutoPurgeEnabled(only)));
  await only.sql("FLUSH BINARY LOGS");
  const before = await listBinaryLogs(only);
  await sleep(2_000);
  await restart(only);
  expect(await listBinaryLogs(only)).toEqual(expect.arrayContaining([...before]));
  expect(await isAutoPurgeEnabled(only)).toBe(false);
  await cluster.putIntent({ initialised: true, onlineConfig: { binlog_expire_logs_auto_purge: "ON" } });
  await waitUntil("the intent", () => isAutoPurgeEnabled(only));
  await only.sql("FLUSH BINARY LOGS");
  expect(await listBinaryLogs(only)).not.toEqual(expect.arrayContaining([before[0]]));
});
