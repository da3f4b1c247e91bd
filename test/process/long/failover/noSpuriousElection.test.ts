/** Tests events that must cause no election, or only a requested one, with complete agents. */
import { readFile } from "node:fs/promises";
import { afterAll, beforeAll, expect, test } from "vitest";
import { LoopbackCluster } from "../../../kit/process/cluster";
import { waitUntil } from "../../../kit/waits";
import { NO_DATA_LOSS, runFaultUnderWrites, checkDataIntegrity } from "../../../kit/clients/loopbackWriters";
import { findReplica, initialiseForWriters, startRelaxedCluster } from "../../../kit/loopback/steps";

let cluster: LoopbackCluster;

beforeAll(async () => {
  cluster = await startRelaxedCluster({ subnet: 22 });
  await initialiseForWriters(cluster);
});
afterAll(() => cluster.close());

test("killing a replica's agent causes neither an election nor a mysqld restart", async () => {
  const primary = await cluster.waitForPrimary();
  const { term } = await primary.status();
  const replica = findReplica(cluster, primary);
  const [mysqld, agent] = [await replica.mysqldPid(), await replica.agentPid()];
  const { outageMs, writers } = await runFaultUnderWrites(cluster, "follower-agent", async () => {
    process.kill(agent, "SIGKILL");
    await waitUntil("a new agent", async () => {
      const pid = await replica.agentPid().catch(() => agent);
      return pid !== agent;
    });
  });
  console.log(`follower's agent killed: longest pause ${outageMs} ms`);
  const same = await cluster.waitForPrimary();
  expect([same.name, (await same.status()).term]).toEqual([primary.name, term]);
  expect(await replica.mysqldPid()).toBe(mysqld);
  expect(await checkDataIntegrity(cluster, same, writers)).toEqual(NO_DATA_LOSS);
});

test("SIGTERM to a replica's pod stops mysqld cleanly without waiting for sessions", async () => {
  const primary = await cluster.waitForPrimary();
  const replica = findReplica(cluster, primary);
  await replica.terminate();
  const log = await readFile(replica.logFile, "utf8");
  expect(log).toContain("Shutdown complete");
  expect(log).not.toContain("Forcing close of thread"); // mysqld logs this after waiting 10 s for a session.
  await replica.start();
  await cluster.waitForPrimary();
});

test("POST /v1/transfer switches over to the requested instance", async () => {
  const primary = await cluster.waitForPrimary();
  const { term } = await primary.status();
  const target = findReplica(cluster, primary);
  expect((await target.requestAgent("POST", "/v1/transfer", { reason: "test" })).status).toBe(409);
  const { outageMs, writers } = await runFaultUnderWrites(cluster, "transfer", async () => {
    const reply = await primary.requestAgent("POST", "/v1/transfer", { to: target.name, reason: "test" });
    expect(JSON.parse(reply.body)).toEqual({ accepted: true, term });
    await waitUntil(
      "the target is published",
      async () => (await cluster.endpoint())?.instance === target.name,
    );
  });
  console.log(`transfer: last OK -> first OK ${outageMs} ms`);
  const next = await cluster.waitForPrimary({ above: term });
  const expectedEvent = `SwitchedOver: ${target.name} took over as primary in term ${term + 1}`;
  expect((await cluster.events()).filter((event) => event.startsWith(expectedEvent))).toHaveLength(1);
  expect(await checkDataIntegrity(cluster, next, writers)).toEqual(NO_DATA_LOSS);
});

test("I9: a replica with an errant transaction stops serving and keeps its data until it is rebuilt", async () => {
  const primary = await cluster.waitForPrimary();
  const replica = findReplica(cluster, primary);
  await replica.sql("SET GLOBAL super_read_only=OFF");
  await replica.sql("SET GLOBAL read_only=OFF");
  const client = await replica.connect();
  await client.query("INSERT INTO app.ids VALUES ('foreign')");
  client.destroy();
  await waitUntil(
    "the errant transaction to be detected",
    async () => (await replica.status()).errant !== "",
  );
  expect((await replica.status()).errant).toMatch(/^[0-9a-f-]{36}:\d+$/);
  await waitUntil("the replica to stop serving reads", async () => (await replica.probe("/replica")) === 503);
  await expect(replica.connect()).rejects.toThrow(/offline mode/);
  expect(await replica.sql("SELECT id FROM app.ids WHERE id = 'foreign'")).toEqual([{ id: "foreign" }]);
  expect((await cluster.endpoint())?.instance).toBe(primary.name);
  expect(await primary.sql("SELECT 1 FROM app.ids WHERE id = 'foreign'")).toEqual([]);

  // onDivergence: rebuild.
  await cluster.putIntent({ rebuildDiverged: true });
  await waitUntil("the replica to be rebuilt", async () => (await replica.status()).errant === "");
  await cluster.waitForPrimary();
  expect(await checkDataIntegrity(cluster, primary, [])).toEqual(NO_DATA_LOSS);
  const events = await cluster.events();
  expect(events.some((event) => /^TransactionsDiscarded: .*kept in discarded\//.test(event))).toBe(true);
});
