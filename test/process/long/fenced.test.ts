/** A fenced member keeps mysqld stopped across restarts, while the other members keep serving. */
import { afterAll, beforeAll, expect, test } from "vitest";
import { Cluster, type Instance } from "../../../testkit/process/cluster";
import { PATIENT } from "../../../testkit/process/options";
import { sleep, waitUntil } from "../../../testkit/waits";
import { CLEAN, prepareTable, verdict, Writer } from "../writers";

const LIMIT_MS = 120_000;
const FENCE = { by: "alice", since: "2026-11-21T12:00:00Z" };

let cluster: Cluster;
let writers: readonly Writer[] = [];
beforeAll(async () => {
  cluster = await Cluster.start({ ...PATIENT, net: 214, template: true });
  await cluster.settled({ limitMs: LIMIT_MS });
  await cluster.putIntent({ initialised: true });
  await prepareTable(cluster);
  writers = [1, 2].map((each) => new Writer(cluster, `w${each}`, 20));
});
afterAll(async () => {
  await Promise.all(writers.map((writer) => writer.stop()));
  await cluster.close();
});

const fencing = (...names: readonly string[]): Promise<void> =>
  cluster.putIntent({ fenced: names.map((name) => ({ name, ...FENCE })) });

async function isFenced(instance: Instance): Promise<void> {
  const look = async (): Promise<boolean> => {
    const status = await instance.status().catch(() => undefined);
    return status?.fenced !== undefined && status.mysqld === "down";
  };
  await waitUntil(`${instance.name} to be fenced`, look, LIMIT_MS);
  await expect(instance.sql("SELECT 1")).rejects.toThrow();
}

test("a fenced replica stops mysqld, reports who fenced it and stays fenced across agent and pod restarts", async () => {
  const primary = await cluster.settled();
  const [replica] = cluster.instances.filter((one) => one !== primary);
  if (!replica) throw new Error("no replica");
  await fencing(replica.name);
  await isFenced(replica);
  const { phase, fenced, ready, configuration } = await replica.status();
  expect({ phase, fenced, ready, voters: configuration?.voters.length }).toEqual({
    phase: "fenced by alice since 2026-11-21T12:00:00Z; mysqld is stopped until the instance is unfenced",
    fenced: FENCE,
    ready: false,
    voters: 3,
  });
  expect(await Promise.all([replica.probe("/livez"), replica.probe("/readyz")])).toEqual([200, 503]);

  process.kill(await replica.agentPid(), "SIGKILL");
  await isFenced(replica);
  await replica.terminate();
  await replica.start();
  await isFenced(replica);

  const before = writers.map(({ acks }) => acks.length);
  const goOn = (): boolean => writers.every(({ acks }, at) => acks.length > (before[at] ?? 0));
  await waitUntil("writes without it", goOn, LIMIT_MS);
  await fencing();
  await cluster.settled({ limitMs: LIMIT_MS });
}, 300_000);

test("a fenced primary keeps running until a switchover completes", async () => {
  const primary = await cluster.settled();
  const pid = await primary.mysqldPid();
  await fencing(primary.name);
  await sleep(2_000);
  expect(await primary.mysqldPid()).toBe(pid);
  await primary.ask("POST", "/v1/transfer", { reason: "test" });
  await isFenced(primary);
  await fencing();
  const next = await cluster.settled({ limitMs: LIMIT_MS });
  expect(next).not.toBe(primary);
  await Promise.all(writers.map((writer) => writer.stop()));
  expect(await verdict(cluster, next, writers)).toEqual(CLEAN);
}, 300_000);
