/**
 * An account with the replication user's name and a more specific host shadows the real one. It must not lock
 * replicas out for long.
 */
import { afterAll, beforeAll, expect, test } from "vitest";
import { waitUntil } from "../../../testkit/waits";
import { firstTerm, type Follow } from "../firstTerm";
import { CLUSTER, Lab, PATIENT_FENCE, SECRETS, type Member } from "../mysqld";

let lab: Lab;
let leader: Member;
let follower: Member;
let toFollow: Follow;

beforeAll(async () => {
  lab = await Lab.open();
  const limits = { filesMs: 200, ...PATIENT_FENCE };
  leader = await (await lab.member(1, { limits })).fromTemplate();
  follower = await (await lab.member(2, { limits })).fromTemplate();
  toFollow = await firstTerm(leader, [follower]);
}, 300_000);
afterAll(() => lab.close());

const RIVAL = "CREATE USER 'porpoise_repl'@'127.%' IDENTIFIED BY 'x'";
const rivals = (member: Member) =>
  member.sql("SELECT host FROM mysql.user WHERE user = 'porpoise_repl' AND host <> '%'");

/** Creates the account without binary logging, because no replica could acknowledge it. */
async function makeUnlogged(): Promise<void> {
  const connection = await leader.connect(SECRETS.system, true);
  for (const statement of ["SET SESSION sql_log_bin = 0", RIVAL]) await connection.query(statement);
  connection.destroy();
}

test("the primary drops an account that shadows the replication account on all members", async () => {
  await leader.sql(RIVAL);
  await waitUntil("the shadowing account to be dropped", async () => (await rivals(follower)).length === 0);
  expect(await rivals(leader)).toEqual([]);
});

test("the primary drops a shadowing account even while no replica can connect", async () => {
  await follower.run(1, { verb: "stopReceiver" });
  await makeUnlogged();
  await waitUntil(
    "the replica to connect",
    async () => (await follower.tryRun(1, toFollow)).type === "followed",
  );
  await leader.sql("CREATE DATABASE acknowledged");
});

test("a new primary drops a shadowing account before it needs acknowledgements", async () => {
  await leader.run(2, { verb: "fence" });
  await leader.sql("SET GLOBAL super_read_only = OFF");
  await makeUnlogged();
  await leader.run(2, { verb: "drain" });
  await leader.run(2, { verb: "arm", k: 1 });
  expect(await rivals(leader)).toEqual([]);
  const [row] = await leader.sql("SELECT @@gtid_executed electedSet");
  const electedSet = String(row?.["electedSet"]).replaceAll("\n", "");
  expect(await follower.run(2, { ...toFollow, electedSet })).toEqual({ type: "followed", term: 2 });
  await leader.run(2, { verb: "barrier", clusterId: CLUSTER });
  await leader.run(2, { verb: "open" });
});
