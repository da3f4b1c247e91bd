/** Tests the loss of the primary while both replicas have a backlog, which makes a promotion slow. */
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { Connection } from "mysql2/promise";
import { afterAll, beforeAll, expect, test } from "vitest";
import { LoopbackCluster, type LoopbackInstance } from "../../../kit/process/cluster";
import { RELAXED_FAILOVER_TIMING } from "../../../kit/process/options";
import { requestSwitchover } from "../../../kit/process/switchover";
import { sleep, waitUntil } from "../../../kit/waits";
import { initialiseCluster, startRelaxedCluster } from "../../../kit/loopback/steps";
import { runAsApplication } from "../../../kit/loopback/sessions";

/** Longer than a member stays closed after it has left the primary Service. */
const OBSERVATION_MS = 6_000;
const READ_ONLY_ERROR = "ER_OPTION_PREVENTS_STATEMENT";

let cluster: LoopbackCluster;
beforeAll(async () => {
  const env = { ...RELAXED_FAILOVER_TIMING.env, PORPOISE_SHUTDOWN_LIMIT_MS: "115000" };
  cluster = await startRelaxedCluster({ subnet: 176, env });
  const primary = await initialiseCluster(cluster);
  await waitUntil("the application's table", async () => {
    await runAsApplication(primary, "CREATE TABLE IF NOT EXISTS t (id INT AUTO_INCREMENT PRIMARY KEY)");
    return true;
  });
}, 300_000);
afterAll(() => cluster.close());

/** Returns "ok" or the error code. */
const tryWrite = (instance: LoopbackInstance): Promise<string> =>
  runAsApplication(instance, "INSERT INTO t VALUES ()").then(
    () => "ok",
    (error: { code?: string }) => String(error.code),
  );

const listOthers = (instance: LoopbackInstance): LoopbackInstance[] =>
  cluster.instances.filter((other) => other !== instance);

const isReplicating = async (instance: LoopbackInstance): Promise<boolean> =>
  (await instance.status()).phase.startsWith("replicating from");

/** Returns the distinct results of writing to the instance for OBSERVATION_MS. */
async function observeWrites(instance: LoopbackInstance): Promise<string[]> {
  const results = new Set<string>();
  for (const endsAt = performance.now() + OBSERVATION_MS; performance.now() < endsAt; await sleep(100))
    results.add(await tryWrite(instance));
  return [...results];
}

/** Keeps the instance's applier from writing to the table, until the connection is closed. */
async function blockApplier(instance: LoopbackInstance): Promise<Connection> {
  await waitUntil("the table to be replicated", async () => Boolean(await instance.sql("TABLE app.t")));
  const connection = await instance.connect();
  await connection.query("LOCK TABLES t READ");
  return connection;
}

const sliceFile = (): string => join(cluster.publishDirectory, "primary.json");

/** A slice from a later term cannot be overwritten, so the Service stays as it is in a slow failover. */
async function freezePrimaryService(): Promise<() => Promise<void>> {
  const slice = await readFile(sliceFile(), "utf8");
  await writeFile(sliceFile(), JSON.stringify({ ...JSON.parse(slice), term: 1_000 }));
  return () => writeFile(sliceFile(), slice);
}

test("a former primary rejects clients for as long as the primary Service may route to it", async () => {
  const former = await cluster.waitForPrimary();
  await waitUntil("its publication", async () => (await cluster.endpoint())?.instance === former.name);
  const { term } = await former.status();
  const unfreeze = await freezePrimaryService();
  process.kill(await former.mysqldPid(), "SIGKILL");
  const primary = await cluster.waitForPrimary({ above: term, ready: 2 });
  await waitUntil("the former primary to follow", () => isReplicating(former), 120_000);
  expect(await observeWrites(former)).toEqual(["ER_SERVER_OFFLINE_MODE"]);
  expect((await former.status()).phase).toContain("once writers are no longer routed here");

  // The container restarts while no member can read the slice.
  await writeFile(sliceFile(), "unreadable");
  await former.kill();
  await former.start();
  await waitUntil("the former primary to follow", () => isReplicating(former), 120_000);
  expect(await observeWrites(former)).toEqual(["ER_SERVER_OFFLINE_MODE"]);

  // The closed member acknowledges commits, and a replica that was never published opens as usual.
  const [third] = listOthers(former).filter((instance) => instance !== primary) as [LoopbackInstance];
  await third.kill();
  expect(await tryWrite(primary)).toBe("ok");
  await third.start();
  await waitUntil("the replica to open", async () => (await tryWrite(third)) === READ_ONLY_ERROR);

  await unfreeze();
  await waitUntil("the Service to move", async () => (await cluster.endpoint())?.instance === primary.name);
  expect(await tryWrite(former)).toBe("ER_SERVER_OFFLINE_MODE");
  await cluster.waitForPrimary();
  expect(await tryWrite(former)).toBe(READ_ONLY_ERROR);
}, 400_000);

test("a replica that finds its address in the primary Service disconnects its clients, and can be elected", async () => {
  const primary = await cluster.waitForPrimary();
  const [replica] = listOthers(primary) as [LoopbackInstance];
  const unfreeze = await freezePrimaryService();
  const endpoints = [{ instance: replica.name, pod: replica.name, ip: replica.host }];
  await writeFile(
    sliceFile(),
    JSON.stringify({ ...JSON.parse(await readFile(sliceFile(), "utf8")), endpoints }),
  );
  process.kill(await replica.agentPid(), "SIGKILL");
  await waitUntil("the replica to close", async () => (await tryWrite(replica)) === "ER_SERVER_OFFLINE_MODE");
  const response = await primary.requestAgent("GET", "/v1/primary-addresses");
  expect(JSON.parse(response.body)).toEqual({ addresses: [replica.host] });
  await requestSwitchover(primary, replica.name);
  await waitUntil("the replica to accept writes", async () => (await tryWrite(replica)) === "ok");
  await unfreeze();
  await waitUntil("the Service to move", async () => (await cluster.endpoint())?.instance === replica.name);
}, 200_000);

test("a terminating primary serves until a replica has caught up, and then switches over to it", async () => {
  const primary = await cluster.waitForPrimary();
  const { term } = await primary.status();
  const [slow, fast] = listOthers(primary) as [LoopbackInstance, LoopbackInstance];
  const locks = await Promise.all([slow, fast].map(blockApplier));
  // The replicas report no lag yet when the pod begins to terminate.
  expect(await tryWrite(primary)).toBe("ok");
  const terminated = primary.terminate(120_000);
  expect(await observeWrites(primary)).toEqual(["ok"]);
  expect((await primary.status()).phase).toMatch(/waits up to \d+ s for shop-\d or shop-\d to catch up/);
  expect([(await cluster.endpoint())?.instance, await primary.probe("/primary")]).toEqual([
    primary.name,
    200,
  ]);

  locks[1]?.destroy();
  await waitUntil("the switchover", async () => (await tryWrite(fast)) === "ok");
  expect((await fast.status()).lastFailover).toMatchObject({ term: term + 1, reason: "transfer" });
  locks[0]?.destroy();
  await terminated;
  await primary.start();
}, 300_000);

test("a terminating primary stops waiting when the lagging replicas terminate too", async () => {
  const primary = await cluster.waitForPrimary({ limitMs: 120_000 });
  const locks = await Promise.all(listOthers(primary).map(blockApplier));
  expect(await tryWrite(primary)).toBe("ok");
  const terminated = primary.terminate(120_000);
  const isWaiting = async (): Promise<boolean> => (await primary.status()).phase.includes("to catch up");
  await waitUntil("the primary to wait", isWaiting);
  const others = listOthers(primary).map((instance) => instance.terminate());
  await waitUntil("the primary to stop waiting", async () => !(await isWaiting().catch(() => false)), 20_000);
  for (const lock of locks) lock.destroy();
  await Promise.all([terminated, ...others]);
}, 300_000);
