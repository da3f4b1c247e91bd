/**
 * With `performance_schema=OFF`, which is common on small servers, mysqld reports no clone progress. Cloning
 * must still work.
 */
import { afterAll, beforeAll, expect, test } from "vitest";
import type { MysqldAction } from "../../../../agent/raft/core/types";
import { MYSQLD_BOOT_TIMEOUT_MS, MysqldLab, type LabMember } from "../../../kit/lab/mysqldLab";
import { sleep, waitUntil } from "../../../kit/waits";
import { startSemiSyncPair } from "../../../kit/lab/semiSyncPair";

let lab: MysqldLab;
let member: LabMember;
let clone: MysqldAction;

beforeAll(async () => {
  lab = await MysqldLab.open();
  const { replica, followAction } = await startSemiSyncPair(lab);
  clone = { ...followAction, name: "clone", donor: replica.id };
  // At this bandwidth, about 60 MB takes three times the stall timeout.
  const userConfig =
    "performance_schema=OFF\nclone_max_data_bandwidth=8\nclone_max_concurrency=1\nclone_delay_after_data_drop=3\n";
  member = await lab.memberWithData(3, { userConfig, limits: { cloneStallMs: 2_500 } });
  await member.startMysqld(1);
}, 300_000);
afterAll(() => lab.close());

const findCloneSession = async (): Promise<number | undefined> => {
  const list = await member.sql("SHOW PROCESSLIST");
  const found = list.find((row) => String(row["Info"]).startsWith("CLONE INSTANCE"));
  return found && Number(found["Id"]);
};

test("without the Performance Schema, a clone that outlasts the stall timeout completes", async () => {
  expect(await member.run(1, clone, MYSQLD_BOOT_TIMEOUT_MS)).toMatchObject({ type: "cloned" });
});

test("without the Performance Schema, a clone killed after dropping the data counts as failed, not aborted", async () => {
  const end = member.tryRun(1, clone, MYSQLD_BOOT_TIMEOUT_MS);
  // Once it has dropped the data, its session no longer shows the statement.
  let id: number | undefined;
  await waitUntil("the clone to start", async () => (id = await findCloneSession()) !== undefined);
  await sleep(2_000);
  await member.sql(`KILL QUERY ${id}`);
  expect(await end).toMatchObject({
    type: "failed",
    reason: expect.stringMatching(/^failed to clone from /),
  });
});
