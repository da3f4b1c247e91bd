/** A fenced member keeps mysqld stopped across restarts, while the other members keep serving. */
import { afterAll, beforeAll, expect, test } from "vitest";
import { LoopbackCluster, type LoopbackInstance } from "../../../kit/process/cluster";
import { sleep, waitUntil } from "../../../kit/waits";
import { NO_DATA_LOSS, checkDataIntegrity, UniqueIdWriter } from "../../../kit/clients/loopbackWriters";
import { initialiseForWriters, startRelaxedCluster } from "../../../kit/loopback/steps";

const LIMIT_MS = 120_000;
const FENCE = { by: "alice", since: "2026-11-21T12:00:00Z" };

let cluster: LoopbackCluster;
let writers: readonly UniqueIdWriter[] = [];
beforeAll(async () => {
  cluster = await startRelaxedCluster({ subnet: 214 });
  await initialiseForWriters(cluster, LIMIT_MS);
  writers = [1, 2].map((each) => new UniqueIdWriter(cluster, `w${each}`, 20));
});
afterAll(async () => {
  await Promise.all(writers.map((writer) => writer.stop()));
  await cluster.close();
});

const setFencedMembers = (...names: readonly string[]): Promise<void> =>
  cluster.putIntent({ fenced: names.map((name) => ({ name, ...FENCE })) });

async function waitUntilFenced(instance: LoopbackInstance): Promise<void> {
  const isStopped = async (): Promise<boolean> => {
    const status = await instance.status().catch(() => undefined);
    return status?.fenced !== undefined && status.mysqld === "down";
  };
  await waitUntil(`${instance.name} to be fenced`, isStopped, LIMIT_MS);
  await expect(instance.sql("SELECT 1")).rejects.toThrow();
}

test("a fenced replica stops mysqld, reports who fenced it and stays fenced across agent and pod restarts", async () => {
  const primary = await cluster.waitForPrimary();
  const [replica] = cluster.instances.filter((one) => one !== primary);
  if (!replica) throw new Error("no replica");
  await setFencedMembers(replica.name);
  await waitUntilFenced(replica);
  const { phase, fenced, ready, configuration } = await replica.status();
  expect({ phase, fenced, ready, voters: configuration?.voters.length }).toEqual({
    phase: "fenced by alice since 2026-11-21T12:00:00Z; mysqld is stopped until the instance is unfenced",
    fenced: FENCE,
    ready: false,
    voters: 3,
  });
  expect(await Promise.all([replica.probe("/livez"), replica.probe("/readyz")])).toEqual([200, 503]);

  process.kill(await replica.agentPid(), "SIGKILL");
  await waitUntilFenced(replica);
  await replica.terminate();
  await replica.start();
  await waitUntilFenced(replica);

  const before = writers.map(({ acks }) => acks.length);
  const haveNewWrites = (): boolean => writers.every(({ acks }, at) => acks.length > (before[at] ?? 0));
  await waitUntil("writes without it", haveNewWrites, LIMIT_MS);
  await setFencedMembers();
  await cluster.waitForPrimary({ limitMs: LIMIT_MS });
}, 300_000);

test("a fenced primary keeps running until a switchover completes", async () => {
  const primary = await cluster.waitForPrimary();
  const pid = await primary.mysqldPid();
  await setFencedMembers(primary.name);
  await sleep(2_000);
  expect(await primary.mysqldPid()).toBe(pid);
  await primary.requestAgent("POST", "/v1/transfer", { reason: "test" });
  await waitUntilFenced(primary);
  await setFencedMembers();
  const next = await cluster.waitForPrimary({ limitMs: LIMIT_MS });
  expect(next).not.toBe(primary);
  await Promise.all(writers.map((writer) => writer.stop()));
  expect(await checkDataIntegrity(cluster, next, writers)).toEqual(NO_DATA_LOSS);
}, 300_000);
