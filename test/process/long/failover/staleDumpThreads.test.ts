/**
 * Tests how a switchover target handles the dump threads of replicas that were repointed to it in advance.
 */
import { afterEach, beforeEach, expect, test } from "vitest";
import { getReplicationAccount } from "../../../../agent/mysqld/sql";
import { startFirstTerm, type LabFollowAction } from "../../../kit/lab/firstTerm";
import {
  LAB_CLUSTER_ID,
  MysqldLab,
  LONG_FENCE_TIMEOUTS,
  LAB_SECRETS,
  type LabMember,
} from "../../../kit/lab/mysqldLab";

let lab: MysqldLab;
let leader: LabMember;
let successor: LabMember;
let third: LabMember;
let followAction: LabFollowAction;

beforeEach(async () => {
  lab = await MysqldLab.open();
  const member = async (number: number) =>
    lab.memberWithData(number, { graceMs: 600_000, limits: LONG_FENCE_TIMEOUTS });
  [leader, successor, third] = [await member(1), await member(2), await member(3)];
  followAction = await startFirstTerm(leader, [successor, third]);
  await leader.run(1, { name: "quiesce" });
  await leader.run(1, { name: "fence" });
  await successor.sql(`DO WAIT_FOR_EXECUTED_GTID_SET('${await leader.executedGtids()}')`);
  successor.mysql.expectReceivers();
  await third.run(1, { ...followAction, repointTarget: successor.id });
  await expect.poll(dumpThreads, { timeout: 20_000 }).toHaveLength(1);
}, 300_000);
afterEach(() => lab.close());

const dumpThreads = () =>
  successor.sql(`SELECT id FROM performance_schema.processlist
    WHERE user = '${getReplicationAccount(LAB_SECRETS).username}' AND command IN ('Binlog Dump GTID', 'Killed')`);

test("kills dump threads from a cancelled switchover before enabling semi-sync", async () => {
  await successor.run(2, { name: "stopReceiver" });
  await third.run(2, { name: "stopReceiver" });
  await successor.run(2, { name: "drain" });
  expect(await dumpThreads()).toEqual([]);
  await successor.run(2, { name: "arm", requiredAcks: 1 });
  const elected = { leaderUuid: await successor.uuid(), electedSet: await successor.executedGtids() };
  await third.run(2, { ...followAction, ...elected, leader: successor.id });
  await successor.run(2, { name: "barrier", clusterId: LAB_CLUSTER_ID });
});

test("keeps the dump threads when the switchover completes", async () => {
  const before = await dumpThreads();
  await successor.run(2, { name: "stopReceiver", awaitedGtids: await leader.executedGtids() });
  await successor.run(2, { name: "drain" });
  await successor.run(2, { name: "arm", requiredAcks: 1 });
  await successor.run(2, { name: "barrier", clusterId: LAB_CLUSTER_ID });
  expect(await dumpThreads()).toEqual(before);
});
