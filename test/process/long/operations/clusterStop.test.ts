/**
 * When a cluster is stopped under write load, the primary stops accepting writes before any pod is removed.
 */
import { afterAll, beforeAll, expect, test } from "vitest";
import type { MemberStatus } from "../../../../api/wire/memberStatus";
import { LoopbackCluster } from "../../../kit/process/cluster";
import { sleep, waitUntil } from "../../../kit/waits";
import { checkDataIntegrity, UniqueIdWriter } from "../../../kit/clients/loopbackWriters";
import { initialiseForWriters, startRelaxedCluster } from "../../../kit/loopback/steps";

let cluster: LoopbackCluster;
let writers: UniqueIdWriter[];

beforeAll(async () => {
  cluster = await startRelaxedCluster({ subnet: 18 });
  await initialiseForWriters(cluster);
  writers = [1, 2, 3, 4].map((each) => new UniqueIdWriter(cluster, `stop-${each}`));
});
afterAll(async () => {
  await Promise.all(writers.map((writer) => writer.stop()));
  await cluster.close();
});

const acked = (): number => writers.reduce((sum, { acks }) => sum + acks.length, 0);
const statuses = (): Promise<MemberStatus[]> =>
  Promise.all(cluster.instances.map((instance) => instance.status()));

test("stopping a cluster ends writes without a failover or data loss, and cancelling the stop elects a primary", async () => {
  await waitUntil("writes", () => acked() > 50);
  const primary = await cluster.waitForPrimary();
  const before = await primary.status();
  await cluster.putIntent({ stopped: true });
  await waitUntil("the primary to step down", async () =>
    (await statuses()).every(({ role }) => role !== "primary"),
  );
  // Once each writer has seen an error, every OK that was in flight has been read.
  const errorCounts = writers.map(({ errors }) => errors.length);
  await waitUntil("an error on every writer", () =>
    writers.every(({ errors }, at) => errors.length > (errorCounts[at] ?? 0)),
  );
  const written = acked();
  const sets = async (): Promise<Set<string | undefined>> =>
    new Set((await statuses()).map(({ executed }) => executed));
  await waitUntil("the same data everywhere", async () => (await sets()).size === 1);
  // Longer than any election timeout.
  await sleep(6_000);
  expect((await statuses()).map(({ role, term }) => `${role} ${term}`)).toEqual(
    Array(3).fill(`replica ${before.term}`),
  );
  expect(acked(), "no write since").toBe(written);
  expect((await primary.status()).pid?.mysqld, "its mysqld was not killed").toBe(before.pid?.mysqld);
  await cluster.putIntent({ stopped: false });
  const next = await cluster.waitForPrimary({ above: before.term });
  await waitUntil("writes again", () => acked() > written + 20);
  await Promise.all(writers.map((writer) => writer.stop()));
  const { lostByInstance, divergentInstances } = await checkDataIntegrity(cluster, next, writers);
  expect(Object.values(lostByInstance)).toEqual([0, 0, 0]);
  expect(divergentInstances).toEqual([]);
});
