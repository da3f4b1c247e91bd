/** Tests `topology: group` with three real members. `MYSQL=8.4` selects that series. */
import { expect } from "vitest";
import { LOOPBACK_PORTS, type LoopbackCluster, type LoopbackInstance } from "../../../kit/process/cluster";
import { waitUntil } from "../../../kit/waits";
import { GROUP_TEST_CONFIG, startGroupCluster, testInNamespace } from "../../groupCluster";
import { ReconnectingWriters } from "../../reconnectingWriters";

const SIZE_LIMIT = "group_replication_transaction_size_limit";
const CREATE_NOTES = "CREATE TABLE notes (id INT AUTO_INCREMENT PRIMARY KEY, body LONGTEXT)";
const INSERT_NOTE = "INSERT INTO notes (body) VALUES ('a note')";
const POLL = { timeout: 30_000, interval: 250 };

async function runAsApplication(instance: LoopbackInstance, sql: string): Promise<void> {
  const connection = await instance.connect();
  await connection.query(sql).finally(() => connection.destroy());
}

async function expectOnAllMembers(
  cluster: LoopbackCluster,
  expression: string,
  value: number,
): Promise<void> {
  const read = async (one: LoopbackInstance) => Number((await one.sql(`SELECT (${expression}) v`))[0]?.["v"]);
  await expect.poll(() => Promise.all(cluster.instances.map(read)), POLL).toEqual([value, value, value]);
}

const expectNotes = (cluster: LoopbackCluster, count: number): Promise<void> =>
  expectOnAllMembers(cluster, "SELECT COUNT(*) FROM app.notes", count);

const requestSwitchover = (primary: LoopbackInstance) =>
  primary.requestAgent("POST", "/v1/transfer", { reason: "a test" });

/** Switches over under load while one client idles in a transaction that has run `statement`. */
async function switchOverDuringTransaction(cluster: LoopbackCluster, statement: string): Promise<void> {
  const primary = await cluster.waitForPrimary();
  const { term } = await primary.status();
  const writers = new ReconnectingWriters(async () => ({
    host: (await cluster.endpoint())?.ip ?? primary.host,
    port: LOOPBACK_PORTS.mysql,
    ssl: { rejectUnauthorized: false },
  }));
  await writers.waitForFirstCommits();
  const idle = await primary.connect();
  await idle.query("BEGIN");
  await idle.query(statement);
  expect(await requestSwitchover(primary)).toMatchObject({ status: 200 });
  const next = await cluster.waitForPrimary({ above: term });
  await writers.waitForCommits(20);
  const report = await writers.stop();
  console.log(`switchover after ${statement}`, report);
  expect(next.name).not.toBe(primary.name);
  expect.soft(Object.keys(report.errors).join()).not.toMatch(/PRIMARY_CHANGE_IS_RUNNING/);
  await expect(idle.query("COMMIT")).rejects.toThrow();
}

testInNamespace(
  "a group switches over without error 4094, and applies the transaction size limit",
  async () => {
    const { cluster, primary } = await startGroupCluster({ config: { [SIZE_LIMIT]: "1M" } });
    await runAsApplication(primary, CREATE_NOTES);
    for (const statement of [INSERT_NOTE, "SELECT * FROM notes"])
      await switchOverDuringTransaction(cluster, statement);
    await expectNotes(cluster, 0);

    const insertLargeRow = async () =>
      runAsApplication(
        await cluster.waitForPrimary(),
        "INSERT INTO notes (body) VALUES (REPEAT('x', 2000000))",
      );
    await expect(insertLargeRow()).rejects.toMatchObject({ errno: 3100 });
    await cluster.putIntent({ onlineConfig: { [SIZE_LIMIT]: "300000000" } });
    await expectOnAllMembers(cluster, `@@${SIZE_LIMIT}`, 300_000_000);
    await insertLargeRow();
    await cluster.writeConfig(GROUP_TEST_CONFIG);
    await cluster.putIntent({ onlineConfig: {} });
    await expectOnAllMembers(cluster, `@@${SIZE_LIMIT}`, 150_000_000);

    await cluster.putIntent({ writers: "all" });
    await expectOnAllMembers(cluster, "@@auto_increment_increment", 9);
    await expectOnAllMembers(cluster, "@@read_only OR @@offline_mode", 0);
    // Each member disconnects its clients once after the change of mode.
    for (const one of cluster.instances)
      await waitUntil(`a write on ${one.name}`, () =>
        runAsApplication(one, `REPLACE INTO notes (id) VALUES (${100 + one.ordinal})`).then(() => true),
      );
    await expectNotes(cluster, 4);
  },
);
