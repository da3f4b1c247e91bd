/** Checks the scan of AUTO_INCREMENT columns on a real server, with the exporter's privileges. */
import type { Connection } from "mysql2/promise";
import { afterAll, beforeAll, expect, test } from "vitest";
import { queryAutoIncrementUsage } from "../../../../workloads/metrics/autoIncrement";
import { connectAsExporter, createExporterAccount } from "../../../kit/monitoring/processes";
import { connectAsApplication, LoopbackCluster } from "../../../kit/process/cluster";
import { waitUntil } from "../../../kit/waits";
import { initialiseCluster, startRelaxedCluster } from "../../../kit/loopback/steps";

const SLOW_MS = 120_000;

let cluster: LoopbackCluster;
let application: Connection;
let exporter: Connection;

async function connect(): Promise<void> {
  const { host } = await cluster.waitForPrimary({ limitMs: SLOW_MS });
  const logIn = async (): Promise<boolean> =>
    Boolean((application = await connectAsApplication(host, 10_000)));
  await waitUntil("the application account to accept logins", logIn, SLOW_MS);
  exporter = await connectAsExporter(host);
}

const disconnect = (): void => [application, exporter].forEach((connection) => connection.destroy());

async function scan(): Promise<Record<string, number>> {
  const usage = await queryAutoIncrementUsage(exporter);
  return Object.fromEntries(usage.map(({ table, ratio }) => [table, Math.round(100 * ratio)]));
}

beforeAll(async () => {
  cluster = await startRelaxedCluster({ subnet: 52, members: 1, intentLimitMs: SLOW_MS });
  await initialiseCluster(cluster, SLOW_MS);
  await createExporterAccount(cluster);
  await connect();
  for (const [table, type, value, options = ""] of [
    ["signed", "INT", "2000000000"],
    ["positive", "INT UNSIGNED", "2000000000"],
    ["huge", "BIGINT UNSIGNED", "18446744073709551000"],
    ["small", "SMALLINT", "3300"],
    ["parts", "SMALLINT", "30000", "PARTITION BY HASH (id) PARTITIONS 3"],
  ]) {
    await application.query(`CREATE TABLE ${table} (id ${type} AUTO_INCREMENT PRIMARY KEY) ${options}`);
    await application.query(`INSERT INTO ${table} VALUES (${value})`);
  }
  await application.query("CREATE TABLE plain (id INT PRIMARY KEY)");
  await application.query("CREATE VIEW copied AS SELECT id FROM signed");
});
afterAll(async () => {
  await cluster.close();
  disconnect();
});

const USED_PERCENT = { signed: 93, positive: 47, huge: 100, small: 10, parts: 92 };

test("reports signed, unsigned and partitioned columns without being able to read them", async () => {
  expect(await scan()).toEqual(USED_PERCENT);
  await expect(exporter.query("SELECT id FROM app.signed")).rejects.toThrow("denied");
});

/** MySQL reports the counter of such a table one too low, which the rounding hides. */
test("reports the counters of tables that have not been used since a restart", async () => {
  const primary = await cluster.waitForPrimary({ limitMs: SLOW_MS });
  const { term } = await primary.status();
  disconnect();
  process.kill(await primary.mysqldPid(), "SIGKILL");
  await cluster.waitForPrimary({ above: term, limitMs: SLOW_MS });
  await connect();
  expect(await scan()).toEqual(USED_PERCENT);
});

test("a locked table does not hide the others", async () => {
  await application.query("LOCK TABLES parts WRITE, small WRITE");
  const found = await scan().finally(() => application.query("UNLOCK TABLES"));
  expect(found).toMatchObject({ signed: 93 });
});

test("counts values that a rollback used up, although MySQL has cached an older counter", async () => {
  await application.query("SELECT auto_increment FROM information_schema.tables WHERE table_name = 'small'");
  for (const statement of ["BEGIN", "INSERT INTO small VALUES (29500)", "ROLLBACK"])
    await application.query(statement);
  expect(await scan()).toMatchObject({ small: 90 });
});
