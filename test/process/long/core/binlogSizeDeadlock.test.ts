/**
 * `SET GLOBAL max_binlog_size` concurrently with START REPLICA deadlocks mysqld and blocks all logins, so the
 * agent must never run both at the same time.
 */
import { afterAll, beforeAll, expect, test } from "vitest";
import { MysqldLab, type LabMember } from "../../../kit/lab/mysqldLab";
import { waitUntil } from "../../../kit/waits";
import { startSemiSyncPair } from "../../../kit/lab/semiSyncPair";
import type { LabFollowAction } from "../../../kit/lab/firstTerm";

let lab: MysqldLab;
let replica: LabMember;
let followAction: LabFollowAction;
beforeAll(async () => {
  lab = await MysqldLab.open();
  ({ replica, followAction } = await startSemiSyncPair(lab));
}, 300_000);
afterAll(() => lab.close());

test("repeatedly changing max_binlog_size while starting replication does not deadlock", async () => {
  const sizes = [8_192, 4_096];
  for (let turn = 0; turn < 100; turn += 1) {
    await replica.sql("STOP REPLICA");
    const end = replica.run(1, followAction, 20_000);
    replica.mysql.applyOnlineConfig({ max_binlog_size: String(sizes[turn % 2]) });
    expect(await end).toEqual({ type: "followed", term: 1 });
  }
  const read = "SELECT @@global.max_binlog_size bytes";
  await waitUntil("the last size", async () => (await replica.sql(read))[0]?.["bytes"] === 4_096);
});
