/** Tests a replica whose saved applier position is in a relay log that no longer exists. */
import { afterAll, beforeAll, expect, test } from "vitest";
import { startFirstTerm, type LabFollowAction } from "../../../kit/lab/firstTerm";
import { MysqldLab, type LabMember } from "../../../kit/lab/mysqldLab";
import { waitUntil } from "../../../kit/waits";

let lab: MysqldLab;
let primary: LabMember;
let replica: LabMember;
let follow: LabFollowAction;

beforeAll(async () => {
  lab = await MysqldLab.open();
  primary = await lab.memberWithData(1, { graceMs: 600_000 });
  replica = await lab.memberWithData(2);
  follow = await startFirstTerm(primary, [replica]);
}, 300_000);
afterAll(() => lab.close());

const readRetrieved = async () => (await replica.sql("SHOW REPLICA STATUS"))[0]?.["Retrieved_Gtid_Set"];

async function restartWithLostPosition(): Promise<void> {
  await replica.sql("STOP REPLICA");
  await replica.sql("SET GLOBAL super_read_only=OFF");
  await replica.sql("UPDATE mysql.slave_relay_log_info SET Relay_log_name = './relay.000999'");
  await replica.sql("FLUSH LOCAL ENGINE LOGS");
  const from = replica.events.length;
  process.kill(await replica.pid(), "SIGKILL");
  await replica.waitForExit(from);
  await replica.startMysqld(1);
  await expect(replica.sql("START REPLICA SQL_THREAD")).rejects.toMatchObject({ errno: 1872 });
}

test("a replica that has applied everything resets its channel, keeps its delay and replicates again", async () => {
  await replica.sql("STOP REPLICA IO_THREAD");
  await replica.sql(`DO WAIT_FOR_EXECUTED_GTID_SET('${String(await readRetrieved())}')`);
  await restartWithLostPosition();
  const executed = await replica.executedGtids();
  replica.mysql.setDelay(3_600_000);
  await Promise.all([primary.sql("CREATE DATABASE repaired"), replica.run(1, follow)]);
  expect(await replica.executedGtids()).toBe(executed);
  replica.mysql.setDelay(0);
  const list = () => replica.sql("SHOW DATABASES LIKE 'repaired'");
  await waitUntil("the database to be replicated", async () => (await list()).length === 1);
});

test("a replica keeps a relay log with acknowledged transactions that it has not applied", async () => {
  await replica.sql("STOP REPLICA SQL_THREAD");
  await primary.sql("CREATE DATABASE unapplied");
  await replica.sql("STOP REPLICA IO_THREAD");
  const retrieved = await readRetrieved();
  await restartWithLostPosition();
  await expect(replica.run(1, follow)).rejects.toThrow("applier metadata");
  expect(await readRetrieved()).toBe(retrieved);
});
