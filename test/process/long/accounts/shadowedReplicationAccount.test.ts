/**
 * An account with the replication user's name and a more specific host shadows the real one. It must not lock
 * replicas out for long.
 */
import { afterAll, beforeAll, expect, test } from "vitest";
import { waitUntil } from "../../../kit/waits";
import { startFirstTerm, type LabFollowAction } from "../../../kit/lab/firstTerm";
import {
  LAB_CLUSTER_ID,
  MysqldLab,
  LONG_FENCE_TIMEOUTS,
  LAB_SECRETS,
  type LabMember,
} from "../../../kit/lab/mysqldLab";
import { runAndClose } from "../../../kit/loopback/sessions";

let lab: MysqldLab;
let leader: LabMember;
let follower: LabMember;
let followAction: LabFollowAction;

beforeAll(async () => {
  lab = await MysqldLab.open();
  const limits = { secretPollMs: 200, ...LONG_FENCE_TIMEOUTS };
  leader = await lab.memberWithData(1, { limits });
  follower = await lab.memberWithData(2, { limits });
  followAction = await startFirstTerm(leader, [follower]);
}, 300_000);
afterAll(() => lab.close());

const CREATE_SHADOWING_ACCOUNT = "CREATE USER 'porpoise_repl'@'127.%' IDENTIFIED BY 'x'";
const listShadowingAccounts = (member: LabMember) =>
  member.sql("SELECT host FROM mysql.user WHERE user = 'porpoise_repl' AND host <> '%'");

/** Creates the account without binary logging, because no replica could acknowledge it. */
const createUnlogged = async (): Promise<void> =>
  runAndClose(await leader.connect(LAB_SECRETS.system, true), [
    "SET SESSION sql_log_bin = 0",
    CREATE_SHADOWING_ACCOUNT,
  ]);

test("the primary drops an account that shadows the replication account on all members", async () => {
  await leader.sql(CREATE_SHADOWING_ACCOUNT);
  await waitUntil(
    "the shadowing account to be dropped",
    async () => (await listShadowingAccounts(follower)).length === 0,
  );
  expect(await listShadowingAccounts(leader)).toEqual([]);
});

test("the primary drops a shadowing account even while no replica can connect", async () => {
  await follower.run(1, { name: "stopReceiver" });
  await createUnlogged();
  await waitUntil(
    "the replica to connect",
    async () => (await follower.tryRun(1, followAction)).type === "followed",
  );
  await leader.sql("CREATE DATABASE acknowledged");
});

test("a new primary drops a shadowing account before it needs acknowledgements", async () => {
  await leader.run(2, { name: "fence" });
  await leader.sql("SET GLOBAL super_read_only = OFF");
  await createUnlogged();
  await leader.run(2, { name: "drain" });
  await leader.run(2, { name: "arm", requiredAcks: 1 });
  expect(await listShadowingAccounts(leader)).toEqual([]);
  const [row] = await leader.sql("SELECT @@gtid_executed electedSet");
  const electedSet = String(row?.["electedSet"]).replaceAll("\n", "");
  expect(await follower.run(2, { ...followAction, electedSet })).toEqual({ type: "followed", term: 2 });
  await leader.run(2, { name: "barrier", clusterId: LAB_CLUSTER_ID });
  await leader.run(2, { name: "open" });
});
