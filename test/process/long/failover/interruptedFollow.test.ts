/** Tests the deadlocks that mysqld can enter while replication starts (mysql.md, Starting replication). */
import { afterAll, beforeAll, expect, test } from "vitest";
import { startFirstTerm, type LabFollowAction } from "../../../kit/lab/firstTerm";
import { MysqldLab, type LabMember } from "../../../kit/lab/mysqldLab";
import { sleep } from "../../../kit/waits";

let lab: MysqldLab;
let replica: LabMember;
let follow: LabFollowAction;

beforeAll(async () => {
  lab = await MysqldLab.open();
  const primary = await lab.memberWithData(1, { graceMs: 600_000 });
  replica = await lab.memberWithData(2);
  follow = await startFirstTerm(primary, [replica]);
}, 300_000);
afterAll(() => lab.close());

test("a replica can vote, whenever the election interrupts the start of its replication", async () => {
  const pid = await replica.pid();
  await replica.sql("SET GLOBAL replica_parallel_workers=32");
  for (let delayMs = 0; delayMs < 100; delayMs += 2) {
    await replica.sql("STOP REPLICA");
    const following = replica.tryRun(1, follow);
    const setOption = `SET GLOBAL max_binlog_size=${(100 + delayMs) * 2 ** 20}`;
    replica.mysql.runner.runInReceiverLane("failed to set the option", (session) => session.query(setOption));
    await sleep(delayMs);
    await Promise.all([following, replica.run(1, { name: "stopReceiver" })]);
  }
  expect(await replica.pid()).toBe(pid);
}, 180_000);

test("a replica's mysqld that never responds again is killed, and replicates after its restart", async () => {
  const from = replica.events.length;
  process.kill(await replica.pid(), "SIGSTOP");
  await replica.waitForEvent("the exit", ({ type }) => type === "mysqldExited", { from, limitMs: 120_000 });
  await replica.startMysqld(1);
  expect(await replica.run(1, follow)).toMatchObject({ type: "followed" });
}, 300_000);
