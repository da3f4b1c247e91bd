/** A member that retains binary logs for the archive must keep them across a restart. */
import { afterEach, expect, test } from "vitest";
import { Cluster, type Instance } from "../../../testkit/process/cluster";
import { PATIENT } from "../../../testkit/process/options";
import { sleep, waitUntil } from "../../../testkit/waits";

let cluster: Cluster;
afterEach(() => cluster.close());

const logsOf = async (only: Instance): Promise<readonly string[]> =>
  (await only.sql("SHOW BINARY LOGS")).map((log) => String((log as { Log_name: string }).Log_name));
const purges = async (only: Instance): Promise<boolean> =>
  JSON.stringify(await only.sql("SELECT @@binlog_expire_logs_auto_purge p")) === '[{"p":1}]';

async function restart(only: Instance): Promise<void> {
  const { term } = await only.status();
  process.kill(await only.mysqldPid(), "SIGKILL");
  await cluster.settled({ above: term });
}

test("retained binary logs survive expiry and a restart, and are purged once the intent allows it", async () => {
  const config = { binlog_expire_logs_seconds: "1" };
  cluster = await Cluster.start({ net: 50, members: 1, template: true, config, ...PATIENT });
  const only = await cluster.settled();
  await waitUntil("mysqld's default", () => purges(only));
  await cluster.putIntent({ initialised: true, onlineConfig: { binlog_expire_logs_auto_purge: "OFF" } });
  await waitUntil("the intent", async () => !(await purges(only)));
  await only.sql("FLUSH BINARY LOGS");
  const before = await logsOf(only);
  await sleep(2_000);
  await restart(only);
  expect(await logsOf(only)).toEqual(expect.arrayContaining([...before]));
  expect(await purges(only)).toBe(false);
  await cluster.putIntent({ initialised: true, onlineConfig: { binlog_expire_logs_auto_purge: "ON" } });
  await waitUntil("the intent", () => purges(only));
  await only.sql("FLUSH BINARY LOGS");
  expect(await logsOf(only)).not.toEqual(expect.arrayContaining([before[0]]));
});
