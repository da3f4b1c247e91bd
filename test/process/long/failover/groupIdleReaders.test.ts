/** Tests changes of a group's primary while a session's lock blocks the applier of each secondary. */
import { expect, onTestFinished } from "vitest";
import type { LoopbackCluster, LoopbackInstance } from "../../../kit/process/cluster";
import { sleep, waitUntil } from "../../../kit/waits";
import { startGroupCluster, testInNamespace } from "../../../kit/process/groupCluster";
import { runAsApplication } from "../../../kit/loopback/sessions";

const POLL = { timeout: 30_000, interval: 250 };
/** This is longer than a former primary stays closed after the primary Service has stopped naming it. */
const SLOW_PROMOTION_MS = 6_000;

/** A session that has read the table and keeps its transaction open. */
interface IdleReader {
  readonly instance: LoopbackInstance;
  readonly id: number;
  isConnected(): Promise<boolean>;
  close(): void;
}

async function openIdleReader(instance: LoopbackInstance): Promise<IdleReader> {
  const connection = await instance.connect();
  connection.on("error", () => undefined);
  onTestFinished(() => connection.destroy());
  await connection.query("BEGIN");
  await connection.query("SELECT COUNT(*) FROM k");
  const isConnected = (): Promise<boolean> =>
    connection.ping().then(
      () => true,
      () => false,
    );
  return { instance, id: connection.threadId, isConnected, close: () => connection.destroy() };
}

/** Waits until all members are ready and have applied everything. */
async function waitForCurrentMembers(cluster: LoopbackCluster): Promise<LoopbackInstance> {
  const primary = await cluster.waitForPrimary({ limitMs: 120_000 });
  await waitUntil("all members to catch up", async () => {
    const all = await Promise.all(cluster.instances.map((one) => one.status()));
    return all.every(({ executed }) => executed === all[0]?.executed);
  });
  return primary;
}

/** Returns when the status of each secondary names the reader that keeps it from adding `column`. */
async function blockSecondaries(cluster: LoopbackCluster, column: string) {
  const primary = await waitForCurrentMembers(cluster);
  const readers = await Promise.all(cluster.instances.filter((one) => one !== primary).map(openIdleReader));
  await runAsApplication(primary, `ALTER TABLE k ADD ${column} INT`);
  for (const { instance, id } of readers) {
    const cause = `is waiting for a lock on table app.k held by connection ${id} (user app`;
    await expect.poll(async () => (await instance.status()).phase, POLL).toContain(cause);
    expect((await instance.status()).lagsFor).toContain(cause);
  }
  return { primary, readers, term: (await primary.status()).term };
}

/** Expects a new primary that has disconnected its own reader only, and then closes the other reader. */
async function expectPromotion(
  cluster: LoopbackCluster,
  { readers, term }: { readonly readers: readonly IdleReader[]; readonly term: number },
  reason: string,
): Promise<LoopbackInstance> {
  const next = await cluster.waitForPrimary({ above: term, ready: 1 });
  await runAsApplication(next, "INSERT INTO k () VALUES ()");
  expect((await next.status()).lastFailover).toMatchObject({ reason });
  for (const reader of readers) {
    expect(await reader.isConnected(), reader.instance.name).toBe(reader.instance !== next);
    reader.close();
  }
  return next;
}

const requestSwitchover = (primary: LoopbackInstance, to?: string) =>
  primary.requestAgent("POST", "/v1/transfer", { reason: "a test", to });

async function startClusterWithTable(): Promise<LoopbackCluster> {
  const { cluster, primary } = await startGroupCluster();
  await runAsApplication(primary, "CREATE TABLE k (id INT AUTO_INCREMENT PRIMARY KEY)");
  return cluster;
}

testInNamespace("idle readers delay neither a crash failover nor a switchover of a group", async () => {
  const cluster = await startClusterWithTable();
  const crashed = await blockSecondaries(cluster, "a");
  process.kill(await crashed.primary.mysqldPid(), "SIGKILL");
  await expectPromotion(cluster, crashed, "leader-silent");

  const deleted = await blockSecondaries(cluster, "b");
  for (const to of [undefined, deleted.readers[0]?.instance.name])
    expect((await requestSwitchover(deleted.primary, to)).body).toMatch(/has [\d.]+ s of replication lag/);
  await runAsApplication(deleted.primary, "INSERT INTO k () VALUES ()");
  const terminated = deleted.primary.terminate();
  await expectPromotion(cluster, deleted, "transfer");
  await terminated;
});

testInNamespace("idle readers do not delay a change of leader in a multi-primary group", async () => {
  const cluster = await startClusterWithTable();
  await waitForCurrentMembers(cluster);
  const earlierClients = await Promise.all(cluster.instances.map((one) => one.connect()));
  for (const client of earlierClients) client.on("error", () => undefined);
  await cluster.putIntent({ writers: "all" });
  // Each member disconnects its clients once, and may accept writes for a moment before it does.
  for (const client of earlierClients)
    await waitUntil("a member to disconnect its clients", () =>
      client.ping().then(
        () => false,
        () => true,
      ),
    );
  for (const one of cluster.instances)
    await waitUntil(`${one.name} to accept writes`, async () => {
      const [row] = await one.sql("SELECT @@auto_increment_increment step, @@offline_mode offline");
      return row?.["step"] === 9 && row["offline"] === 0 && (await one.status()).group?.writers.length === 3;
    });
  const deleted = await blockSecondaries(cluster, "a");
  expect((await requestSwitchover(deleted.primary)).body).toMatch(/has [\d.]+ s of replication lag/);
  const terminated = deleted.primary.terminate();
  const next = await cluster.waitForPrimary({ above: deleted.term, ready: 1 });
  await runAsApplication(next, "INSERT INTO k (a) VALUES (1)");
  expect((await next.status()).lastFailover).toMatchObject({ reason: "transfer" });
  await terminated;
});

testInNamespace("a group's former primary rejects clients throughout a slow failover", async () => {
  const cluster = await startClusterWithTable();
  const primary = await waitForCurrentMembers(cluster);
  const { term } = await primary.status();
  // A promotion spares the agent's account, so its locks stand in for a backlog that takes long to apply.
  const locks = await Promise.all(
    cluster.instances.filter((one) => one !== primary).map((replica) => replica.connectAsAgent()),
  );
  const unlock = (): void => locks.forEach((connection) => connection.destroy());
  onTestFinished(unlock);
  for (const connection of locks) await connection.query("LOCK TABLES app.k READ");
  await runAsApplication(primary, "ALTER TABLE k ADD a INT");
  process.kill(await primary.mysqldPid(), "SIGKILL");

  const readPhase = async (): Promise<string> => (await primary.status()).phase;
  await expect.poll(readPhase, { ...POLL, timeout: 90_000 }).toMatch(/in the group with primary/);
  for (const endsAt = performance.now() + SLOW_PROMOTION_MS; performance.now() < endsAt; await sleep(250))
    await expect(runAsApplication(primary, "DO 1")).rejects.toMatchObject({ code: "ER_SERVER_OFFLINE_MODE" });
  expect((await cluster.endpoint())?.instance).toBe(primary.name);

  unlock();
  const next = await cluster.waitForPrimary({ above: term });
  expect((await cluster.endpoint())?.instance).toBe(next.name);
  await runAsApplication(primary, "SELECT a FROM k");
});
