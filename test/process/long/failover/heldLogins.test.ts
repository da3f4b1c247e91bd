/** Clients that reach the switchover target early are held until it accepts writes. */
import type { Connection, RowDataPacket } from "mysql2/promise";
import { afterAll, afterEach, beforeAll, expect, test } from "vitest";
import { LoopbackCluster, connectAsApplication, type LoopbackInstance } from "../../../kit/process/cluster";
import { sleep, waitUntil } from "../../../kit/waits";
import { createWriterTable } from "../../../kit/clients/loopbackWriters";
import { findReplica, startRelaxedCluster } from "../../../kit/loopback/steps";

let cluster: LoopbackCluster;
const releases: (() => void)[] = [];
const releaseAll = () => releases.splice(0).forEach((release) => release());

beforeAll(async () => {
  cluster = await startRelaxedCluster({ subnet: 174 });
  await cluster.waitForPrimary();
  await createWriterTable(cluster);
}, 300_000);
afterEach(releaseAll);
afterAll(() => cluster.close());

/** Returns the outcome of a connection's first statement. */
const runFirstStatement = (connection: Connection): Promise<string> =>
  connection
    .query<RowDataPacket[]>("SELECT @@read_only ro")
    .then(([[row]]) => (row?.["ro"] === 1 ? "reads only" : "writes"))
    .catch(() => "cut off")
    .finally(() => connection.destroy());

const readInitConnect = async (member: LoopbackInstance) =>
  (await member.sql("SELECT @@init_connect text"))[0]?.["text"];

/** Holds a table lock that blocks `read_only`. Fencing does not disconnect the system account. */
async function blockReadOnly(instance: LoopbackInstance): Promise<void> {
  const holder = await instance.connectAsAgent();
  releases.push(() => holder.destroy());
  await holder.query("LOCK TABLES porpoise.term WRITE");
}

/** Starts a switchover in which the primary cannot become read-only, and connects a client to the target. */
async function startBlockedSwitchover(
  runQuery = runFirstStatement,
): Promise<{ successor: LoopbackInstance; firstStatement: Promise<string> }> {
  for (let tries = 0; tries < 5; tries += 1) {
    const leader = await cluster.waitForPrimary();
    const successor = findReplica(cluster, leader);
    const { term } = await leader.status();
    await blockReadOnly(leader);
    await leader.requestAgent("POST", "/v1/transfer", { to: successor.name, reason: "a test" });
    for (let polls = 0; polls < 60; polls += 1, await sleep(10)) {
      const isHeld = await successor.sql("SELECT @@init_connect <> '' AND NOT @@offline_mode held").then(
        ([row]) => row?.["held"] === 1,
        () => false,
      );
      if (isHeld) return { successor, firstStatement: runQuery(await connectAsApplication(successor.host)) };
    }
    // On a busy machine the replicas may be repointed too slowly.
    releaseAll();
    await cluster.waitForPrimary({ above: term });
  }
  throw new Error("the successor never held logins");
}

test("a client held during a switchover runs its first statement on a writable primary", async () => {
  const { successor, firstStatement } = await startBlockedSwitchover();
  releaseAll();
  expect(await firstStatement).toBe("writes");
  expect(await cluster.waitForPrimary()).toBe(successor);
  expect(await readInitConnect(successor)).toBe("");
  const applier = async () => (await successor.sql("SHOW REPLICA STATUS"))[0]?.["Replica_SQL_Running"];
  await waitUntil("its idle applier is stopped", async () => (await applier()) === "No");
});

test("a client held during a switchover is subject to max_binlog_cache_size", async () => {
  await cluster.putIntent({ onlineConfig: { max_binlog_cache_size: String(2 ** 20) } });
  const creator = await connectAsApplication((await cluster.waitForPrimary()).host);
  await creator.query("CREATE TABLE app.large (v LONGTEXT)").finally(() => creator.destroy());
  const { firstStatement } = await startBlockedSwitchover(async (connection) => {
    const insert = (rows: number) =>
      connection.query(`INSERT INTO app.large VALUES ${Array(rows).fill("(REPEAT('x', 7000))").join()}`);
    await insert(1);
    return insert(300)
      .then(
        () => "written",
        (error) => `error ${error.errno}`,
      )
      .finally(() => connection.destroy());
  });
  releaseAll();
  expect(await firstStatement).toBe("error 1197");
});

test.each(["SIGKILL", "SIGSTOP"])(
  "held clients are disconnected when the target's agent receives %s",
  async (signal) => {
    const { successor, firstStatement } = await startBlockedSwitchover();
    const agent = await successor.agentPid();
    process.kill(agent, signal);
    if (signal === "SIGSTOP") releases.push(() => process.kill(agent, "SIGCONT"));
    expect(await firstStatement).toBe("cut off");
    releaseAll();
    await cluster.waitForPrimary();
    await waitUntil(
      "it serves again",
      async () => (await runFirstStatement(await connectAsApplication(successor.host))) !== "cut off",
    );
    expect(await readInitConnect(successor)).toBe("");
  },
);

test("a switchover preserves the user's init_connect", async () => {
  const text = "SET @here = 1";
  await cluster.putIntent({ onlineConfig: { init_connect: text } });
  const all = () => Promise.all(cluster.instances.map(readInitConnect));
  await waitUntil("it is set", async () => (await all()).every((one) => one === text));
  const leader = await cluster.waitForPrimary();
  const { term } = await leader.status();
  await leader.requestAgent("POST", "/v1/transfer", { reason: "a test" });
  const next = await cluster.waitForPrimary({ above: term });
  const [[row]] = await (await connectAsApplication(next.host)).query<RowDataPacket[]>("SELECT @here here");
  expect([row?.["here"], ...(await all())]).toEqual([1, text, text, text]);
});
