/**
 * `performance_schema=OFF`, as small servers have it: mysqld tells nothing of a copy, and the member comes
 * back all the same.
 */
import { afterAll, beforeAll, expect, test } from "vitest";
import type { Verb } from "../../../agent/raft/types";
import { BOOT_MS, Lab, type Member } from "../mysqld";
import { sleep, waitUntil } from "../../../testkit/waits";
import { openLeader } from "../openLeader";

let lab: Lab;
let member: Member;
let clone: Verb;

beforeAll(async () => {
  lab = await Lab.open();
  const { replica, toFollow } = await openLeader(lab);
  clone = { ...toFollow, verb: "clone", donor: replica.id };
  // Some 60 MB at that speed take three times as long as may pass without a sign.
  const userConfig =
    "performance_schema=OFF\nclone_max_data_bandwidth=8\nclone_max_concurrency=1\nclone_delay_after_data_drop=3\n";
  member = await (await lab.member(3, { userConfig, limits: { cloneStallMs: 2_500 } })).fromTemplate();
  await member.run(1, { verb: "startMysqld" }, BOOT_MS);
}, 300_000);
afterAll(() => lab.close());

const copying = async (): Promise<number | undefined> => {
  const list = await member.sql("SHOW PROCESSLIST");
  const found = list.find((row) => String(row["Info"]).startsWith("CLONE INSTANCE"));
  return found && Number(found["Id"]);
};

test("one that takes longer than a standstill may is finished", async () => {
  expect(await member.run(1, clone, BOOT_MS)).toMatchObject({ type: "cloned" });
});

test("one that ends midway is not taken for one that never began: the old data are gone", async () => {
  const end = member.tryRun(1, clone, BOOT_MS);
  // Once it has dropped the data, its session no longer shows the statement.
  let id: number | undefined;
  await waitUntil("it begins", async () => (id = await copying()) !== undefined);
  await sleep(2_000);
  await member.sql(`KILL QUERY ${id}`);
  expect(await end).toMatchObject({ type: "failed", reason: expect.stringMatching(/^cloning from /) });
});
