/**
 * An earlier release allowed redo log checksums to be disabled. A crash must lose no commit after the agent
 * is upgraded or the option is removed.
 */
import { createHash } from "node:crypto";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, expect, test } from "vitest";
import { LoopbackCluster, type LoopbackInstance } from "../../../kit/process/cluster";
import { waitUntil } from "../../../kit/waits";
import { crashPrimary, initialiseCluster, startRelaxedCluster } from "../../../kit/loopback/steps";

let cluster: LoopbackCluster;
afterEach(() => cluster.close());

/** Uses a new table, which disappears entirely if crash recovery stops too early. */
async function writeWithoutChecksums(instance: LoopbackInstance, table: string): Promise<void> {
  await instance.sql("SET GLOBAL innodb_log_checksums=OFF");
  // An idle mysqld would otherwise flush the pages soon.
  await instance.sql("SET GLOBAL innodb_idle_flush_pct=0");
  await instance.sql(`CREATE TABLE porpoise.${table} (id INT PRIMARY KEY)`);
  await instance.sql(`INSERT INTO porpoise.${table} VALUES (1), (2)`);
}

const areChecksumsEnabled = async (instance: LoopbackInstance): Promise<boolean> =>
  JSON.stringify(await instance.sql("SELECT @@innodb_log_checksums checked")) === '[{"checked":1}]';

/** The agent removes the option once crash recovery no longer needs redo records without checksums. */
const isCheckpointed = async (instance: LoopbackInstance): Promise<boolean> =>
  !(await readFile(join(instance.directory, "data/mysql.cnf"), "utf8")).includes("innodb_log_checksums");

const countRows = (instance: LoopbackInstance, table: string) =>
  instance.sql(`SELECT COUNT(*) n FROM porpoise.${table}`);

test("an upgraded agent enables redo log checksums without a restart, and later crashes lose no commit", async () => {
  cluster = await startRelaxedCluster({ subnet: 48, members: 1 });
  const instance = await initialiseCluster(cluster);
  await waitUntil("its options", async () => (await instance.status()).options?.pending !== true);
  await writeWithoutChecksums(instance, "before");
  const { term, pid } = await instance.status();
  const bundle = `${await readFile(join(instance.binDirectory, "agent.js"), "utf8")}\n// renewed\n`;
  await instance.uploadAgent(bundle, createHash("sha256").update(bundle).digest("hex"));
  await cluster.waitForPrimary({ above: term });
  await waitUntil("checksums", () => areChecksumsEnabled(instance));
  expect(await instance.mysqldPid()).toBe(pid?.mysqld);
  await instance.sql("INSERT INTO porpoise.before VALUES (3)");
  await crashPrimary(cluster, instance);
  expect(await countRows(instance, "before")).toEqual([{ n: 3 }]);
  await waitUntil("its pages are written", () => isCheckpointed(instance), 60_000);
  await instance.sql("INSERT INTO porpoise.before VALUES (4)");
  await crashPrimary(cluster, instance);
  expect(await countRows(instance, "before")).toEqual([{ n: 4 }]);
});

test("a crash just after removing innodb_log_checksums=OFF loses no commit", async () => {
  const config = { innodb_log_checksums: "OFF" };
  cluster = await startRelaxedCluster({ subnet: 48, members: 1, config });
  const instance = await cluster.waitForPrimary();
  await cluster.putIntent({ initialised: true, onlineConfig: config });
  await waitUntil("checksums", () => areChecksumsEnabled(instance));
  await writeWithoutChecksums(instance, "removed");
  await cluster.writeConfig({});
  await crashPrimary(cluster, instance);
  expect(await countRows(instance, "removed")).toEqual([{ n: 2 }]);
  await waitUntil("its pages are written", () => isCheckpointed(instance), 60_000);
  await crashPrimary(cluster, instance);
  expect(await countRows(instance, "removed")).toEqual([{ n: 2 }]);
});
