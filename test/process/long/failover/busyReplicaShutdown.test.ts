/** A replica that is stopped mid-transaction must shut down cleanly and lose no data. */
import type { Connection } from "mysql2/promise";
import { afterAll, beforeAll, expect, test } from "vitest";
import { waitUntil } from "../../../kit/waits";
import { startFirstTerm, type LabFollowAction } from "../../../kit/lab/firstTerm";
import { MysqldLab, LAB_SECRETS, type LabMember } from "../../../kit/lab/mysqldLab";
import { TruncatingRelay } from "../../../kit/faults/truncatingRelay";

let lab: MysqldLab;
let a: LabMember;
let b: LabMember;
let relay: TruncatingRelay;
let app: Connection;
let followAction: LabFollowAction;

beforeAll(async () => {
  lab = await MysqldLab.open();
  a = await lab.memberWithData(1, { graceMs: 600_000 });
  b = await lab.memberWithData(2);
  relay = await TruncatingRelay.open({ destination: a, sourceAddress: b.host });
  lab.addressOverrides.set(a.id, relay.address);
  followAction = await startFirstTerm(a, [b]);
  await a.run(1, { name: "setAcks", requiredAcks: 0 });
  app = await a.connect(LAB_SECRETS.app);
  await app.query("CREATE TABLE app.big (id INT PRIMARY KEY, v TEXT)");
  await waitForCatchUp();
});
afterAll(async () => {
  relay.close();
  await lab.close();
});

const waitForCatchUp = () =>
  waitUntil("the replica to catch up", async () => (await b.executedGtids()) === (await a.executedGtids()));
const waitForRow = (description: string, sql: string) =>
  waitUntil(description, async () => (await b.sql(sql)).length > 0);

async function expectCleanRestart(): Promise<void> {
  const pid = await b.pid();
  await b.mysql.stop({ clean: true, limitMs: 50_000 });
  const end = () => b.logLines.find((line) => line.includes(`mysqld ${pid} exited`));
  await waitUntil("mysqld to exit", () => end() !== undefined);
  expect(end(), b.logLines.slice(-80).join("\n")).toContain("code 0");
  relay.allow(Infinity);
  await b.startMysqld(1);
  await b.run(1, followAction);
  await waitForCatchUp();
  expect(await b.sql("CHECKSUM TABLE app.big")).toEqual(await a.sql("CHECKSUM TABLE app.big"));
}

test("a replica shuts down cleanly without waiting a minute for a partially received transaction", async () => {
  relay.allow(3_000_000); // The transaction is about 6 MB.
  await app.query(
    "INSERT INTO app.big WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 1000) SELECT i, REPEAT('x', 6000) FROM n",
  );
  await waitForRow(
    "a worker to apply part of the transaction",
    "SELECT 1 FROM performance_schema.data_locks WHERE object_name = 'big'",
  );
  await expectCleanRestart();
});

test("a replica shuts down cleanly while its applier is waiting for handler commit", async () => {
  await b.sql("SET GLOBAL binlog_group_commit_sync_delay=1000000");
  for (const id of [-1, -2, -3]) await app.query("INSERT INTO app.big VALUES (?, '')", [id]);
  await waitForRow(
    "a worker commits",
    "SELECT 1 FROM performance_schema.processlist WHERE state = 'waiting for handler commit'",
  );
  await expectCleanRestart();
});
