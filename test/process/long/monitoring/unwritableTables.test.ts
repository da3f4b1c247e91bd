/** Compares the tables that a group's primary reports as unwritable with those that MySQL rejects. */
import type { Connection } from "mysql2/promise";
import { expect, onTestFinished, test } from "vitest";
import { getMysqlErrorNumber } from "../../../../agent/mysqld/connections/session";
import { MYSQL_ADMIN_PORT } from "../../../../api/wire/agent";
import { POD_ENV } from "../../../../api/wire/paths";
import { LoopbackCluster } from "../../../kit/process/cluster";
import { RELAXED_FAILOVER_TIMING } from "../../../kit/process/options";
import { waitUntil } from "../../../kit/waits";
import { initialiseCluster } from "../../../kit/loopback/steps";
import { openConnection } from "../../../kit/process/query";
import { getAgentLogin } from "../../../kit/process/podSetup";

const buildChild = (reference: string): string =>
  `(id INT PRIMARY KEY, p INT, FOREIGN KEY (p) REFERENCES ${reference})`;
const TABLES = {
  keyed: "(id INT PRIMARY KEY)",
  unique_key: "(id INT NOT NULL UNIQUE)",
  no_key: "(id INT) PARTITION BY HASH (id) PARTITIONS 2",
  nullable_key: "(id INT NOT NULL, n INT, UNIQUE (id, n))",
  prefix_key: "(id VARCHAR(20) NOT NULL, UNIQUE (id(5)))",
  functional_key: "(id INT NOT NULL, UNIQUE ((id + 1)))",
  update_parent: "(id INT PRIMARY KEY)",
  update_child: buildChild("update_parent (id) ON UPDATE CASCADE"),
  null_parent: "(id INT PRIMARY KEY)",
  plain_parent: "(id INT PRIMARY KEY)",
  null_child: buildChild(
    "null_parent (id) ON DELETE SET NULL, q INT, FOREIGN KEY (q) REFERENCES plain_parent (id)",
  ),
  restrict_child: buildChild("keyed (id) ON DELETE RESTRICT"),
  sibling: buildChild("update_parent (id)"),
  grandchild: buildChild("update_child (id)"),
  great_grandchild: buildChild("grandchild (id)"),
};

async function listRejectedTables(session: Connection): Promise<string[]> {
  const rejected = new Set<string>();
  for (const name of [...Object.keys(TABLES), "invisible_key"]) {
    await session.query("BEGIN");
    for (const sql of [
      `INSERT INTO ${name} (id) VALUES (1)`,
      `UPDATE ${name} SET id = 2`,
      `DELETE FROM ${name}`,
    ])
      await session.query(sql).catch((error: unknown) => {
        if (getMysqlErrorNumber(error) !== 3098) throw error;
        rejected.add(`lab.${name}`);
      });
    await session.query("ROLLBACK");
  }
  return [...rejected].sort();
}

test("a group's primary reports the tables that return error 3098 in each mode", async () => {
  const cluster = await LoopbackCluster.start({
    ...RELAXED_FAILOVER_TIMING,
    // Group Replication accepts only an address that an interface has: here, 127.0.0.1.
    subnet: 0,
    usesCachedData: true,
    members: 1,
    env: { ...RELAXED_FAILOVER_TIMING.env, [POD_ENV.topology]: "group" },
    config: { admin_port: String(MYSQL_ADMIN_PORT), show_gipk_in_create_table_and_information_schema: "OFF" },
  });
  onTestFinished(() => cluster.close());
  const primary = await initialiseCluster(cluster, 120_000);
  await waitUntil("the accounts", async () => !(await primary.status()).accountsDue);
  const readReport = async () => (await primary.status()).unwritableTables;
  const listReportedTables = async (): Promise<string[]> =>
    Object.values((await readReport()) ?? {})
      .flatMap((sample) => sample?.examples ?? [])
      .sort();
  await expect.poll(readReport, { timeout: 30_000 }).toEqual({});

  const session = await openConnection({ ...getAgentLogin(primary.directory), multipleStatements: true });
  onTestFinished(() => session.destroy());
  await session.query(`CREATE DATABASE lab; USE lab; CREATE VIEW a_view AS SELECT 1;
    SET sql_generate_invisible_primary_key=ON; CREATE TABLE invisible_key (id INT);
    SET sql_generate_invisible_primary_key=OFF`);
  for (const [name, definition] of Object.entries(TABLES))
    await session.query(`CREATE TABLE ${name} ${definition}`);

  // A change of mode starts a scan immediately.
  const switchMode = async (isMulti: boolean): Promise<void> => {
    await cluster.putIntent({ writers: isMulti ? "one" : undefined });
    await waitUntil("a scan in the new mode", async () => {
      const report = await readReport();
      return report !== undefined && (report.withCascade !== undefined) === isMulti;
    });
    await cluster.waitForPrimary();
  };
  for (const isMulti of [true, false]) {
    await switchMode(isMulti);
    const rejected = await listRejectedTables(session);
    expect.soft(rejected).toHaveLength(isMulti ? 10 : 4);
    expect.soft(await listReportedTables()).toEqual(rejected);
  }

  await session.query("ALTER TABLE no_key ADD PRIMARY KEY (id); INSERT INTO no_key VALUES (1)");
  for (const name of ["a", "b", "c", "d"]) await session.query(`CREATE TABLE ${name} (id INT)`);
  await switchMode(true);
  expect((await readReport())?.withoutKey).toEqual({
    count: 7,
    examples: ["lab.a", "lab.b", "lab.c", "lab.d", "lab.functional_key"],
  });
});
