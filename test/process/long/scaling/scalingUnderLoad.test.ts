/** Scales a cluster of real agents up and down, and replaces a member, under write load. */
import { afterAll, afterEach, beforeAll, beforeEach, expect, test } from "vitest";
import { parseGtidSet } from "../../../../api/mysql/gtid";
import { LoopbackCluster } from "../../../kit/process/cluster";
import { waitUntil } from "../../../kit/waits";
import { checkDataIntegrity, UniqueIdWriter } from "../../../kit/clients/loopbackWriters";
import { findReplica, initialiseForWriters, startRelaxedCluster } from "../../../kit/loopback/steps";

let cluster: LoopbackCluster;
let writers: UniqueIdWriter[];

beforeAll(async () => {
  cluster = await startRelaxedCluster({ subnet: 13 });
  await initialiseForWriters(cluster);
  writers = [1, 2].map((each) => new UniqueIdWriter(cluster, `scaling-${each}`, 10));
  await waitForWrites(20);
});
afterAll(async () => {
  await Promise.all(writers.map((writer) => writer.stop()));
  await cluster.close();
});

/** Each test continues from the state that the previous one left. */
let failed = false;
beforeEach((context) => context.skip(failed, "an earlier test failed"));
afterEach(({ task }) => {
  failed ||= task.result?.state === "fail";
});

/** Waits until the writers have `more` acknowledged ids than now. */
async function waitForWrites(more: number): Promise<void> {
  const count = (): number => writers.reduce((sum, { acks }) => sum + acks.length, 0);
  const from = count();
  await waitUntil("writes", () => count() >= from + more);
}

const listInstanceNames = (): string[] => cluster.instances.map(({ name }) => name);

test("learners replicate without acknowledging, and a delayed learner serves no reads", async () => {
  const learner = await cluster.add({ role: "learner" });
  const late = await cluster.add({ role: "learner", delayMs: 3_600_000 });
  const primary = await cluster.waitForPrimary({ ready: 5 });
  const { configuration, peers } = await primary.status();
  expect(configuration?.voters).toHaveLength(3);
  const roles = peers?.filter(({ role }) => role === "learner").map(({ name }) => name);
  expect(roles?.sort()).toEqual([learner.name, late.name].sort());
  expect([(await learner.status()).role, (await late.status()).role]).toEqual(["learner", "learner"]);
  const semi = "SHOW GLOBAL STATUS LIKE 'Rpl_semi_sync_replica_status'";
  for (const one of [learner, late]) expect(await one.sql(semi)).toMatchObject([{ Value: "OFF" }]);
  expect(await primary.sql("SHOW GLOBAL STATUS LIKE 'Rpl_semi_sync_source_clients'")).toMatchObject([
    { Value: "2" },
  ]);
  expect([await learner.probe("/replica"), await late.probe("/replica")]).toEqual([200, 503]);
  expect((await late.status()).phase).toMatch(/replicating from .* with a configured delay of 3600 s/);
  // Every transaction is newer than the delay, so all are received and none is applied.
  await waitForWrites(50);
  const [row] = await late.sql("SHOW REPLICA STATUS");
  expect(parseGtidSet(String(row?.["Retrieved_Gtid_Set"]).replace(/\s/g, "")).size).toBeGreaterThan(1);
  expect(await late.sql("SELECT @@global.gtid_executed executed")).toEqual([{ executed: "" }]);
  await cluster.removeFromIntent([learner.name, late.name]);
  await cluster.drop(learner);
  await cluster.drop(late);
});

test("scaling from 3 to 5 instances adds two voters and requires two acknowledgements", async () => {
  await cluster.add({ role: "voter" });
  await cluster.add({ role: "voter" });
  const { configuration } = await cluster.waitForVoters(listInstanceNames());
  expect([configuration?.voters.length, configuration?.k]).toEqual([5, 2]);
  await waitForWrites(20);
});

test("I1: a five-instance cluster fails over and the former primary rejoins", async () => {
  const primary = await cluster.waitForPrimary({ ready: 5 });
  const { term } = await primary.status();
  process.kill(await primary.mysqldPid(), "SIGKILL");
  await waitUntil("another primary", async () => (await cluster.endpoint())?.instance !== primary.name);
  await waitForWrites(20);
  await cluster.waitForPrimary({ above: term, ready: 5 });
});

test("scaling from 5 to 3 instances requires one acknowledgement again", async () => {
  const primary = await cluster.waitForPrimary({ ready: 5 });
  const leaving = cluster.instances.filter((each) => each !== primary).slice(-2);
  await cluster.removeFromIntent(leaving.map(({ name }) => name));
  const staying = cluster.instances.filter((each) => !leaving.includes(each)).map(({ name }) => name);
  const { configuration } = await cluster.waitForVoters(staying);
  expect(configuration?.k).toBe(1);
  for (const instance of leaving) await cluster.drop(instance);
  await waitForWrites(20);
});

test("a member with a wiped volume is replaced automatically", async () => {
  const primary = await cluster.waitForPrimary({ ready: 3 });
  const before = await primary.status();
  const wiped = findReplica(cluster, primary);
  const { memberId } = await wiped.status();
  await wiped.wipe();
  await cluster.putIntent({}, [wiped]); // The controller sends the intent to every agent that it sees.
  await waitUntil("the new member votes", async () => {
    const status = await primary.status().catch(() => undefined);
    const ids = status?.configuration?.voters.filter((id) => id.startsWith(`${wiped.name}.`)) ?? [];
    return status?.membership === undefined && ids.length === 1 && ids[0] !== memberId;
  });
  expect((await primary.status()).term).toBe(before.term);
  await waitForWrites(20);
});

test("scaling from 4 to 3 excludes a member whose agent is dead but whose mysqld still acknowledges", async () => {
  const fourth = await cluster.add({ role: "voter" });
  const primary = await cluster.waitForPrimary({ ready: 4 });
  await cluster.waitForVoters(listInstanceNames());
  const supervisor = fourth.supervisor?.pid ?? 0;
  process.kill(supervisor, "SIGSTOP"); // Otherwise the supervisor would restart the agent.
  process.kill(await fourth.agentPid(), "SIGKILL");
  await cluster.removeFromIntent([fourth.name], [fourth]);
  const staying = cluster.instances.filter((each) => each !== fourth).map(({ name }) => name);
  const { configuration } = await cluster.waitForVoters(staying);
  expect(configuration?.k).toBe(1);
  const locked = "SELECT host FROM mysql.user WHERE user LIKE '%repl%' AND account_locked = 'Y'";
  expect(await primary.sql(locked)).toEqual([{ host: fourth.host }]);
  expect(await primary.sql("SHOW GLOBAL STATUS LIKE 'Rpl_semi_sync_source_clients'")).toMatchObject([
    { Value: "2" },
  ]);
  await waitForWrites(20);
  process.kill(supervisor, "SIGCONT");
  await cluster.drop(fourth);
});

test("I1, I10: after scaling, every member has all acknowledged rows and equal checksums", async () => {
  const primary = await cluster.waitForPrimary({ ready: 3 });
  await Promise.all(writers.map((writer) => writer.stop()));
  const acks = writers.reduce((sum, writer) => sum + writer.acks.length, 0);
  console.log(`${acks} acknowledged ids; ${(await cluster.events()).join(" | ")}`);
  const { lostByInstance, divergentInstances } = await checkDataIntegrity(cluster, primary, writers);
  expect(Object.values(lostByInstance)).toEqual([0, 0, 0]);
  expect(divergentInstances).toEqual([]);
});
