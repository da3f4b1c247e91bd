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
async function writeWithoutChecksums(only: LoopbackInstance, table: string): Promise<void> {
  await only.sql("SET GLOBAL innodb_log_checksums=OFF");
  // An idle mysqld would otherwise flush the pages soon.
  await only.sql("SET GLOBAL innodb_idle_flush_pct=0");
  await only.sql(`CREATE TABLE porpoise.${table} (id INT PRIMARY KEY)`);
  await only.sql(`INSERT INTO porpoise.${table} VALUES (1), (2)`);
}

const areChecksumsEnabled = async (only: LoopbackInstance): Promise<boolean> =>
  JSON.stringify(await only.sql("SELECT @@innodb_log_checksums checked")) === '[{"checked":1}]';

/** The agent removes the option once crash recovery no longer needs redo records without checksums. */
const isCheckpointed = async (only: LoopbackInstance): Promise<boolean> =>
  !(await readFile(join(only.directory, "data/mysql.cnf"), "utf8")).includes("innodb_log_checksums");

const countRows = (only: LoopbackInstance, table: string) =>
  only.sql(`SELECT COUNT(*) n FROM porpoise.${table}`);

test("an upgraded agent enables redo log checksums without a restart, and later crashes lose no commit", async () => {
  cluster = await startRelaxedCluster({ subnet: 48, members: 1 });
  const only = await initialiseCluster(cluster);
  await waitUntil("its options", async () => (await only.status()).options?.pending !== true);
  await writeWithoutChecksums(only, "before");
  const { term, pid } = await only.status();
  const bundle = `${await readFile(join(only.binDirectory, "agent.js"), "utf8")}\n// renewed\n`;
  await only.uploadAgent(bundle, createHash("sha256").update(bundle).digest("hex"));
  await cluster.waitForPrimary({ above: term });
  await waitUntil("checksums", () => areChecksumsEnabled(only));
  expect(await only.mysqldPid()).toBe(pid?.mysqld);
  await only.sql("INSERT INTO porpoise.before VALUES (3)");
  await crashPrimary(cluster, only);
  expect(await countRows(only, "before")).toEqual([{ n: 3 }]);
  await waitUntil("its pages are written", () => isCheckpointed(only), 60_000);
  await only.sql("INSERT INTO porpoise.before VALUES (4)");
  await crashPrimary(cluster, only);
  expect(await countRows(only, "before")).toEqual([{ n: 4 }]);
});

test("a crash just after removing innodb_log_checksums=OFF loses no commit", async () => {
  const config = { innodb_log_checksums: "OFF" };
  cluster = await startRelaxedCluster({ subnet: 48, members: 1, config });
  const only = await cluster.waitForPrimary();
  await cluster.putIntent({ initialised: true, onlineConfig: config });
  await waitUntil("checksums", () => areChecksumsEnabled(only));
  await writeWithoutChecksums(only, "removed");
  await cluster.writeConfig({});
  await crashPrimary(cluster, only);
  expect(await countRows(only, "removed")).toEqual([{ n: 2 }]);
  await waitUntil("its pages are written", () => isCheckpointed(only), 60_000);
  await crashPrimary(cluster, only);
  expect(await countRows(only, "removed")).toEqual([{ n: 2 }]);
});
