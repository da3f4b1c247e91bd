/** An encrypted replica cluster of a plain source stores no plain row. The tests depend on each other's order. */
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { findFilesContainingText } from "../../../kit/backup/plainTextSearch";
import type { LoopbackInstance } from "../../../kit/process/cluster";
import { TwoSiteHarness } from "../../../kit/process/twoSites";
import { waitUntil } from "../../../kit/waits";

const TEXT = "known-text-0123456789";
const COLUMNS = "(id INT PRIMARY KEY, note TEXT)";

const sites = new TwoSiteHarness(112);
beforeAll(() => sites.start({ a: 1, b: 2 }, {}, { encryptionKey: "a key that is long enough" }));
afterAll(() => sites.close());

async function runAll(instance: LoopbackInstance, statements: readonly string[]): Promise<void> {
  const session = await instance.connectAsAgent();
  for (const statement of statements)
    await session.query(statement).catch((cause: unknown) => Promise.reject(new Error(statement, { cause })));
  await session.end();
}

/** Waits for the row in the table on every member, and searches the volumes once its pages are written. */
async function expectNoPlainRows(lastTable: string): Promise<void> {
  for (const instance of sites.clusters.b.instances) {
    await waitUntil(`the row in ${lastTable}`, async () => {
      const rows = await instance.sql(`SELECT 1 FROM ${lastTable}`).catch(() => []);
      if (rows.length === 0) throw new Error(JSON.stringify((await instance.status()).site));
      return true;
    });
    await runAll(instance, ["SET GLOBAL innodb_max_dirty_pages_pct=0"]);
    await waitUntil(
      "the pages to be written",
      async () => {
        const [row] = await instance.sql("SHOW GLOBAL STATUS LIKE 'Innodb_buffer_pool_pages_dirty'");
        return Number(row?.["Value"]) === 0;
      },
      120_000,
    );
    expect(await findFilesContainingText(join(instance.directory, "data"), TEXT)).toEqual([]);
  }
}

test("replicated DDL creates encrypted databases and tables, even if it asks for plain ones", async () => {
  const tables = {
    "fresh.t": COLUMNS,
    "fresh.explicit": `${COLUMNS} ENCRYPTION='N'`,
    "fresh.in_system": `${COLUMNS} TABLESPACE innodb_system`,
    "fresh.in_shared": `${COLUMNS} TABLESPACE shared`,
    "fresh.parts": `${COLUMNS} PARTITION BY HASH (id) PARTITIONS 2`,
    "fresh.alike": "LIKE fresh.explicit",
    "dumped.t": COLUMNS,
    "mysql.own": COLUMNS,
    "mysql.in_system": `${COLUMNS} TABLESPACE innodb_system ENCRYPTION='N'`,
    "mysql.alike": "LIKE fresh.explicit",
  };
  await runAll(await sites.leader("a"), [
    "SET SESSION binlog_transaction_compression=ON",
    "GRANT CREATE, TABLE_ENCRYPTION_ADMIN ON *.* TO app",
    "CREATE DATABASE fresh",
    "CREATE DATABASE dumped /*!80016 DEFAULT ENCRYPTION='N' */",
    "CREATE TABLESPACE shared",
    ...Object.entries(tables).flatMap(([table, definition]) => [
      `CREATE TABLE ${table} ${definition}`,
      `INSERT INTO ${table} VALUES (1, '${TEXT}')`,
    ]),
    "ALTER DATABASE fresh ENCRYPTION 'n'",
    "ALTER TABLE fresh.t ENCRYPTION='N'",
    "ALTER TABLE fresh.alike TABLESPACE=innodb_system",
    "CREATE TABLE mysql.selected (PRIMARY KEY (id)) SELECT * FROM fresh.t",
    "CREATE TABLE fresh.selected (PRIMARY KEY (id)) ENCRYPTION='N' SELECT * FROM fresh.t",
  ]);
  await expectNoPlainRows("fresh.selected");
  expect(await sites.waitUntilCaughtUp("b")).not.toHaveProperty("problem");
  const [channel] = await (await sites.leader("b")).sql("SHOW REPLICA STATUS FOR CHANNEL 'site'");
  expect(channel).toMatchObject({ Replica_IO_Running: "Yes", Last_IO_Errno: 0 });
});

test("after the promotion, new tables are encrypted, and the plain former source receives no rows", async () => {
  await sites.switchOverTo("b");
  await runAll(await sites.leader("b"), [
    `CREATE TABLE fresh.later ${COLUMNS}`,
    `INSERT INTO fresh.later VALUES (1, '${TEXT}')`,
  ]);
  await expectNoPlainRows("fresh.later");
  await sites.waitForStatus("a", ({ problem = "" }) => problem.includes("the source is encrypted"));
  expect(await (await sites.leader("a")).sql("SHOW TABLES FROM fresh LIKE 'later'")).toEqual([]);
});

test("neither root nor a replicated account can create a plain table", async () => {
  const primary = await sites.leader("b");
  const holders =
    "SELECT user FROM mysql.global_grants WHERE priv = 'TABLE_ENCRYPTION_ADMIN' AND user IN ('root', 'app')";
  await waitUntil("the revocation", async () => (await primary.sql(holders)).length === 0);
  await primary.waitForApplicationLogin();
  const session = await primary.connect();
  for (const statement of [
    "CREATE DATABASE plain ENCRYPTION='N'",
    `CREATE TABLE fresh.plain ${COLUMNS} ENCRYPTION='N'`,
  ])
    await expect(session.query(statement)).rejects.toThrow(/encryption differ/);
  await expect(session.query(`CREATE TABLE mysql.plain ${COLUMNS}`)).rejects.toThrow("Got error 168");
  await session.end();
});
