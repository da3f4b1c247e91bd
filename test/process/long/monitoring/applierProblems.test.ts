/** Tests recovery from applier errors and the reported causes of replication lag. */
import { afterAll, beforeAll, expect, test } from "vitest";
import { LoopbackCluster, type LoopbackInstance } from "../../../kit/process/cluster";
import { waitUntil } from "../../../kit/waits";
import { findReplica, initialiseForWriters, startRelaxedCluster } from "../../../kit/loopback/steps";
import { runAsAgent } from "../../../kit/loopback/sessions";

let cluster: LoopbackCluster;

beforeAll(async () => {
  cluster = await startRelaxedCluster({ subnet: 17 });
  await initialiseForWriters(cluster);
  for (const each of cluster.instances)
    await waitUntil(`the table on ${each.name}`, () => each.sql("SELECT 1 FROM app.ids").then(() => true));
});
afterAll(() => cluster.close());

/** Runs a statement directly on a replica, bypassing the binary log and super_read_only. */
const runUnlogged = (instance: LoopbackInstance, statement: string): Promise<void> =>
  runAsAgent(
    instance,
    "SET sql_log_bin=0",
    "SET GLOBAL super_read_only=OFF",
    statement,
    "SET GLOBAL super_read_only=ON",
  );

const readApplierState = async (instance: LoopbackInstance): Promise<unknown> =>
  (await instance.sql("SHOW REPLICA STATUS"))[0]?.["Replica_SQL_Running"];

test("the applier restarts automatically once a conflicting table is dropped", async () => {
  const primary = await cluster.waitForPrimary();
  const replica = findReplica(cluster, primary);
  await runUnlogged(replica, "CREATE TABLE app.in_the_way (id INT PRIMARY KEY)");
  const client = await primary.connect();
  await client.query("CREATE TABLE app.in_the_way (id INT PRIMARY KEY, v INT)");
  await client.query("INSERT INTO app.in_the_way VALUES (1, 2)");
  client.destroy();
  await waitUntil("the applier stops", async () => (await readApplierState(replica)) === "No");
  await waitUntil("the replica to stop serving reads", async () => (await replica.probe("/replica")) === 503);
  await runUnlogged(replica, "DROP TABLE app.in_the_way");
  await waitUntil("the applier runs", async () => (await readApplierState(replica)) === "Yes");
  await cluster.waitForPrimary({ ready: 3 });
  const rows = (): Promise<unknown[]> => replica.sql("SELECT id FROM app.in_the_way WHERE v = 2");
  await waitUntil("the row", async () => (await rows()).length === 1);
});

/** Returns the causes of replication lag that the members report. */
const readLagCause = async (): Promise<string> =>
  (await Promise.all(cluster.instances.map((each) => each.status().catch(() => undefined))))
    .map((status) => status?.lagsFor ?? "")
    .join("");

test("reports the table, the connection and the remedy when an open transaction blocks the applier", async () => {
  const primary = await cluster.waitForPrimary();
  const replica = findReplica(cluster, primary);
  const [writer, reader] = [await primary.connect(), await replica.connect()];
  await writer.query("CREATE TABLE app.report (id INT PRIMARY KEY)");
  await waitUntil("the table", () => replica.sql("SELECT 1 FROM app.report").then(() => true));
  await reader.beginTransaction();
  await reader.query("SELECT * FROM app.report");
  await writer.query("ALTER TABLE app.report ADD note INT");
  const expectedCause = new RegExp(
    `is waiting for a lock on table app.report held by connection ${reader.threadId} \\(user app, in a transaction since`,
  );
  await waitUntil("the lag cause to be reported", async () => expectedCause.test(await readLagCause()));
  expect((await replica.status()).lagBlockerId).toBe(reader.threadId);
  reader.destroy();
  await waitUntil("the column", () => replica.sql("SELECT note FROM app.report").then(() => true));
  await waitUntil("the lag cause to clear", async () => (await readLagCause()) === "");
  expect((await replica.status()).lagBlockerId).toBeUndefined();
  writer.destroy();
});

test("reports row locks on a replica that block the applier", async () => {
  const primary = await cluster.waitForPrimary();
  const replica = findReplica(cluster, primary);
  const [writer, reader] = [await primary.connect(), await replica.connect()];
  await writer.query("CREATE TABLE app.locked (id INT PRIMARY KEY, v INT)");
  await writer.query("INSERT INTO app.locked VALUES (1, 1)");
  await waitUntil("the row", async () => (await replica.sql("SELECT 1 FROM app.locked")).length === 1);
  await reader.beginTransaction();
  await reader.query("SELECT * FROM app.locked FOR SHARE");
  await writer.query("UPDATE app.locked SET v = 2");
  const expectedCause = `is waiting for row locks in app.locked held by connection ${reader.threadId} (user app`;
  await waitUntil("the lag cause to be reported", async () => (await readLagCause()).includes(expectedCause));
  reader.destroy();
  writer.destroy();
});

test("reports a table without a primary key as the cause of replication lag", async () => {
  const primary = await cluster.waitForPrimary();
  const writer = await primary.connect();
  await writer.query("CREATE TABLE app.keyless (v INT, pad CHAR(200))");
  await writer.query("SET SESSION cte_max_recursion_depth=100000");
  const rows = "WITH RECURSIVE n (v) AS (SELECT 1 UNION ALL SELECT v + 1 FROM n WHERE v < 60000)";
  await writer.query(`INSERT INTO app.keyless ${rows} SELECT v, 'x' FROM n`);
  const isReported = async () =>
    /is scanning table app.keyless to apply row changes, .* no primary key/.test(await readLagCause());
  // A short lag has no reported cause, so the backlog doubles until it takes long enough on this machine.
  for (let statements = 1, reported = false; !reported; statements *= 2) {
    expect(statements, "the statements needed to cause a reported lag").toBeLessThan(100);
    for (let count = 0; count < statements; count++)
      await writer.query("UPDATE app.keyless SET v = -v WHERE v % 4 = 0");
    const [{ gtids }] = await primary.sql("SELECT @@gtid_executed gtids");
    await waitUntil("a lag cause or the end of the backlog", async () => {
      reported = await isReported();
      const applied = await Promise.all(
        cluster.instances.map((each) => each.sql(`SELECT GTID_SUBSET('${gtids}', @@gtid_executed) done`)),
      );
      return reported || applied.every(([{ done }]) => done === 1);
    });
  }
  await writer.query("DROP TABLE app.keyless");
  // Apply the setting that configure.md recommends.
  await cluster.putIntent({ onlineConfig: { sql_generate_invisible_primary_key: "ON" } });
  const key =
    "SELECT COUNT(*) n FROM information_schema.statistics WHERE table_name = 'keyed' AND index_name = 'PRIMARY'";
  const create = async (): Promise<boolean> => {
    const later = await primary.connect(); // A session keeps the value it started with.
    await later.query("DROP TABLE IF EXISTS app.keyed");
    await later.query("CREATE TABLE app.keyed (v INT)");
    later.destroy();
    return (await primary.sql(key))[0]?.["n"] === 1;
  };
  await waitUntil("a table has a key", create);
  for (const each of cluster.instances)
    await waitUntil(`the primary key on ${each.name}`, async () => (await each.sql(key))[0]?.["n"] === 1);
  writer.destroy();
});
