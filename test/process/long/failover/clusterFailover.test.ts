/**
 * Tests failover with complete agents and real mysqld processes, without Kubernetes. bench/ measures failover
 * times.
 */
import { afterAll, beforeAll, expect, test } from "vitest";
import type { FailoverRecord } from "../../../../api/wire/memberStatus";
import { LoopbackCluster, type LoopbackInstance } from "../../../kit/process/cluster";
import { RELAXED_FAILOVER_TIMING } from "../../../kit/process/options";
import { waitUntil } from "../../../kit/waits";
import {
  NO_DATA_LOSS,
  createWriterTable,
  runFaultUnderWrites,
  checkDataIntegrity,
} from "../../../kit/clients/loopbackWriters";
import { freezeProcess } from "../../../kit/faults/freeze";
import { initialiseCluster } from "../../../kit/loopback/steps";

let cluster: LoopbackCluster;

beforeAll(async () => {
  cluster = await LoopbackCluster.start(RELAXED_FAILOVER_TIMING);
});
afterAll(() => cluster.close());

/** Waits for the record of the failover away from the instance that was primary in `term`. */
async function waitForFailoverRecord(
  from: LoopbackInstance,
  term: number,
): Promise<FailoverRecord | undefined> {
  let found: FailoverRecord | undefined;
  await waitUntil("the failover record", async () => {
    const all = await Promise.all(cluster.instances.map((each) => each.status().catch(() => undefined)));
    const records = all.flatMap((status) => status?.lastFailover ?? []);
    found = records.find((record) => record.from === from.name && record.term > term);
    return found !== undefined;
  });
  return found;
}

test("three empty members form a cluster with one published primary and two replicas", async () => {
  const primary = await initialiseCluster(cluster);
  await waitUntil("the endpoint", async () => (await cluster.endpoint())?.instance === primary.name);
  expect(await primary.probe("/primary")).toBe(200);
  for (const replica of cluster.instances.filter((each) => each !== primary)) {
    expect([
      await replica.probe("/primary"),
      await replica.probe("/replica"),
      await replica.probe("/readyz"),
    ]).toEqual([503, 200, 200]);
    expect((await replica.status()).phase).toBe(`replicating from ${primary.name}`);
  }
  await createWriterTable(cluster);
});

test("I1: killing the primary's mysqld under write load loses no acknowledged commit, and the member rejoins", async () => {
  const primary = await cluster.waitForPrimary();
  const { term } = await primary.status();
  const pid = await primary.mysqldPid();
  const { outageMs, writers } = await runFaultUnderWrites(cluster, "sigkill", async () => {
    process.kill(pid, "SIGKILL");
    await waitUntil("another primary", async () => (await cluster.endpoint())?.instance !== primary.name);
  });
  console.log(`mysqld SIGKILL: last OK -> first OK ${outageMs} ms`);
  const next = await cluster.waitForPrimary({ above: term });
  expect(await checkDataIntegrity(cluster, next, writers)).toEqual(NO_DATA_LOSS);
  const record = await waitForFailoverRecord(primary, term);
  console.log("phases:", JSON.stringify(record?.phasesMs));
  expect(record).toMatchObject({ to: next.name, reason: "mysqld-died" });
});

test("I7: killing the primary's agent fences its mysqld and fails over without data loss", async () => {
  const primary = await cluster.waitForPrimary();
  const { term } = await primary.status();
  const agent = await primary.agentPid();
  const { outageMs, writers } = await runFaultUnderWrites(cluster, "leader-agent", async () => {
    process.kill(agent, "SIGKILL");
    await waitUntil("a newer term", async () => {
      const terms = await Promise.all(
        cluster.instances.map((each) =>
          each.status().then(
            (s) => s.term,
            () => 0,
          ),
        ),
      );
      return Math.max(...terms) > term;
    });
  });
  console.log(`primary's agent killed: last OK -> first OK ${outageMs} ms`);
  const next = await cluster.waitForPrimary({ above: term });
  expect(await checkDataIntegrity(cluster, next, writers)).toEqual(NO_DATA_LOSS);
});

test("SIGTERM to the primary's pod triggers a switchover, and the pod rejoins as a replica", async () => {
  const primary = await cluster.waitForPrimary();
  const { term } = await primary.status();
  const { outageMs, writers } = await runFaultUnderWrites(cluster, "sigterm", async () => {
    await primary.terminate();
    await waitUntil("another primary", async () => (await cluster.endpoint())?.instance !== primary.name);
  });
  console.log(`SIGTERM of the pod: last OK -> first OK ${outageMs} ms`);
  expect(await waitForFailoverRecord(primary, term)).toMatchObject({ reason: "transfer" });
  await primary.start();
  await waitUntil("a replica again", async () => {
    const { role, ready } = await primary.status();
    return role === "replica" && ready;
  });
  const next = await cluster.waitForPrimary({ above: term });
  expect(await checkDataIntegrity(cluster, next, writers)).toEqual(NO_DATA_LOSS);
});

test("fails over from a frozen mysqld, which is killed and rejoins", async () => {
  const primary = await cluster.waitForPrimary();
  const { term } = await primary.status();
  const pid = await primary.mysqldPid();
  const { writers } = await runFaultUnderWrites(cluster, "hangs", async () => {
    await freezeProcess(pid); // No SIGCONT follows: fencing kills the process.
    await waitUntil("another primary", async () => (await cluster.endpoint())?.instance !== primary.name);
  });
  const next = await cluster.waitForPrimary({ above: term });
  expect(await checkDataIntegrity(cluster, next, writers)).toEqual(NO_DATA_LOSS);
});
