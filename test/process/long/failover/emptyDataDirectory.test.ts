/** Tests how complete agents react when an existing member's data directory is emptied. */
import { mkdir, rename } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, expect, test } from "vitest";
import { LoopbackCluster } from "../../../kit/process/cluster";
import { sleep, waitUntil } from "../../../kit/waits";
import { NO_DATA_LOSS, runFaultUnderWrites, checkDataIntegrity } from "../../../kit/clients/loopbackWriters";
import type { LoopbackInstance } from "../../../kit/process/instance";
import { findReplica, initialiseForWriters, startRelaxedCluster } from "../../../kit/loopback/steps";

let cluster: LoopbackCluster;
afterEach(() => cluster.close());

async function startCluster(members: number): Promise<LoopbackInstance> {
  cluster = await startRelaxedCluster({ subnet: 31, members });
  const primary = await initialiseForWriters(cluster);
  return primary;
}
const datadir = ({ directory }: LoopbackInstance): string => join(directory, "data/mysql");
/** Leaves an empty directory, because the harness would repopulate a missing one. */
async function empty(instance: LoopbackInstance): Promise<void> {
  await rename(datadir(instance), `${datadir(instance)}.lost`);
  await mkdir(datadir(instance));
}

test("a replica with an emptied data directory is cloned and rejoins without data loss", async () => {
  const primary = await startCluster(3);
  const replica = findReplica(cluster, primary);
  const { memberId } = await replica.status();
  const { writers } = await runFaultUnderWrites(cluster, "emptied", async () => {
    await replica.terminate();
    await empty(replica);
    await replica.start();
    const isCloneEvent = (event: string): boolean => event.startsWith(`Cloned: ${replica.name}`);
    await waitUntil("the clone", async () => (await cluster.events()).some(isCloneEvent));
  });
  const same = await cluster.waitForPrimary();
  expect([same.name, (await replica.status()).memberId]).toEqual([primary.name, memberId]);
  expect(await checkDataIntegrity(cluster, same, writers)).toEqual(NO_DATA_LOSS);
});

test("a single instance with an emptied data directory stays unready, reports why and resumes once the data is back", async () => {
  const primary = await startCluster(1);
  await primary.sql("CREATE TABLE app.kept (id INT PRIMARY KEY)");
  const { term } = await primary.status();
  await primary.terminate();
  await empty(primary);
  await primary.start();
  const phase = async (): Promise<string> => (await primary.status()).phase;
  await waitUntil("the reason", async () =>
    (await phase()).startsWith("the data directory is missing or empty"),
  );
  await sleep(3_000);
  expect(await primary.status()).toMatchObject({ role: "replica", ready: false, term });
  await rename(`${datadir(primary)}.lost`, datadir(primary));
  await cluster.waitForPrimary({ above: term });
  expect(await primary.sql("SELECT id FROM app.kept")).toEqual([]);
});
