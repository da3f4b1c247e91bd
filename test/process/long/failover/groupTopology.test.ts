/** Tests `topology: group` with three real members. `MYSQL=8.4` selects that series. */
import { join } from "node:path";
import { expect, onTestFinished } from "vitest";
import { SESSION_IDLE_TIMEOUT_MS } from "../../../../agent/mysqld/connections/ownConnections";
import { LOOPBACK_PORTS, type LoopbackCluster, type LoopbackInstance } from "../../../kit/process/cluster";
import { prepareMysqlPackage } from "../../../kit/process/mysqlPackage";
import { sleep, waitUntil } from "../../../kit/waits";
import { GROUP_TEST_CONFIG, startGroupCluster, testInNamespace } from "../../../kit/process/groupCluster";
import {
  buildJobEncryptionConfig,
  getDirectoryStore,
  prepareRestoreJobConfig,
  startBackupJobProcess,
} from "../../../kit/backup/backupJob";
import { InPlaceRestoreDriver } from "../../../kit/backup/inPlaceRestoreDriver";
import { expectJobSuccess, takeTestBackup } from "../../../kit/backup/jobAssertions";
import { findFilesContainingText, PlainTextWatcher } from "../../../kit/backup/plainTextSearch";
import { ReconnectingWriters } from "../../../kit/clients/reconnectingWriters";
import { runAsAgent, runAsApplication } from "../../../kit/loopback/sessions";

const SIZE_LIMIT = "group_replication_transaction_size_limit";
const MARKER = "text-that-must-be-encrypted";
const CREATE_NOTES = "CREATE TABLE notes (id INT AUTO_INCREMENT PRIMARY KEY, body LONGTEXT)";
const INSERT_NOTE = `INSERT INTO notes (body) VALUES ('${MARKER}')`;
const POLL = { timeout: 30_000, interval: 250 };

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

/** Reads the general log. A login after clients were disconnected can fail (mysql.md, Offline mode). */
async function expectLoginBeforeOfflineMode(formerPrimary: LoopbackInstance): Promise<void> {
  const log = await formerPrimary.sql(
    `SELECT thread_id id, IF(command_type = 'Connect', 'login', CONVERT(argument USING utf8mb4)) entry
      FROM mysql.general_log ORDER BY event_time`,
  );
  const entries = log.map(({ entry }) => String(entry));
  const closedAt = entries.findIndex((entry) => entry.startsWith("SET GLOBAL offline_mode=ON"));
  const change = log[entries.findIndex((entry) => entry.includes("group_replication_set_as_primary"))];
  expect(closedAt).toBeGreaterThan(-1);
  expect(change).toBeDefined();
  expect(log.slice(closedAt)).not.toContainEqual({ id: change?.["id"], entry: "login" });
}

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
  await primary.sql("SET GLOBAL log_output='TABLE', GLOBAL general_log=ON");
  expect(await requestSwitchover(primary)).toMatchObject({ status: 200 });
  const next = await cluster.waitForPrimary({ above: term });
  await writers.waitForCommits(20);
  const report = await writers.stop();
  console.log(`switchover after ${statement}`, report);
  expect(next.name).not.toBe(primary.name);
  expect.soft(Object.keys(report.errors).join()).not.toMatch(/PRIMARY_CHANGE_IS_RUNNING/);
  await expect(idle.query("COMMIT")).rejects.toThrow();
  await primary.sql("SET GLOBAL general_log=OFF");
  await expectLoginBeforeOfflineMode(primary);
}

testInNamespace(
  "a group switches over without error 4094, and applies the transaction size limit",
  async () => {
    const { cluster, primary } = await startGroupCluster({ config: { [SIZE_LIMIT]: "1M" } });
    await runAsApplication(primary, CREATE_NOTES);
    await sleep(2 * SESSION_IDLE_TIMEOUT_MS); // The agents close the sessions with which they joined.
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

testInNamespace("an encrypted group survives a lost primary, a clone and a total outage", async () => {
  const { cluster, primary } = await startGroupCluster({ encryptionKey: "a key that is long enough" });
  const expectEncrypted = async (notes: number): Promise<void> => {
    await runAsApplication(await cluster.waitForPrimary(), INSERT_NOTE);
    await expectNotes(cluster, notes);
    for (const one of cluster.instances) {
      expect(await findFilesContainingText(join(one.directory, "data"), MARKER)).toEqual([]);
      await expect.poll(async () => (await one.status()).keyring?.tablespaces?.plain, POLL).toBe(0);
    }
  };
  await runAsApplication(primary, CREATE_NOTES);
  await expectEncrypted(1);
  // Group Replication turns read_only off for a clone, which must still be able to create this table's file.
  await runAsAgent(primary, "CREATE TABLE app.own (id INT PRIMARY KEY)", "RENAME TABLE app.own TO mysql.own");

  // Without the binary logs, the emptied member can only be cloned.
  for (const one of cluster.instances) {
    await one.sql("FLUSH LOCAL BINARY LOGS");
    const [current] = await one.sql("SHOW BINARY LOG STATUS");
    await one.sql(`PURGE BINARY LOGS TO '${String(current?.["File"])}'`);
  }
  const { term } = await primary.status();
  await primary.wipe();
  await cluster.putIntent({});
  await cluster.waitForPrimary({ above: term, limitMs: 180_000 });
  expect(await primary.sql("SELECT state state FROM performance_schema.clone_status")).toEqual([
    { state: "Completed" },
  ]);
  await expectEncrypted(2);

  // Each member rotates its master keys when it starts, and must still read its earlier logs.
  const rotation = new Date().toISOString();
  await cluster.putIntent({ keyRotation: rotation });
  await Promise.all(cluster.instances.map((one) => one.kill()));
  await Promise.all(cluster.instances.map((one) => one.start()));
  await expectEncrypted(3);
  for (const one of cluster.instances) expect((await one.status()).keyring).toMatchObject({ rotation });
});

/** Watches every member's volume, and its memory-backed directory, which shows that the search finds such files. */
async function expectPlainFilesOnlyInMemory(
  cluster: LoopbackCluster,
  work: () => Promise<void>,
): Promise<void> {
  const watcher = new PlainTextWatcher(MARKER);
  onTestFinished(async () => void (await watcher.close()));
  for (const one of cluster.instances) {
    watcher.watch(join(one.directory, "data"));
    watcher.watch(one.temporaryDirectory);
  }
  await work();
  const files = await watcher.close();
  const isInMemory = (file: string) =>
    cluster.instances.some((one) => file.startsWith(one.temporaryDirectory));
  expect(files.filter((file) => !isInMemory(file))).toEqual([]);
  expect(files).not.toEqual([]);
}

testInNamespace(
  "an encrypted group sorts in memory, and a restore returns its rows to every member",
  async () => {
    const { cluster, primary } = await startGroupCluster({ encryptionKey: "a key that is long enough" });
    await runAsApplication(primary, CREATE_NOTES);
    await expectPlainFilesOnlyInMemory(cluster, async () => {
      await runAsApplication(
        primary,
        `INSERT INTO notes (body) VALUES (RPAD('${MARKER}', 600, 'x'))`,
        ...Array.from({ length: 13 }, () => "INSERT INTO notes (body) SELECT CONCAT(body, id) FROM notes"),
        "ALTER TABLE notes ADD KEY (body(700))",
      );
      await expectOnAllMembers(
        cluster,
        "SELECT COUNT(*) FROM information_schema.statistics WHERE table_name = 'notes'",
        2,
      );
      for (const one of cluster.instances)
        await runAsApplication(
          one,
          "SELECT body FROM notes ORDER BY body LIMIT 8000, 1",
          "CREATE TEMPORARY TABLE copy (id INT PRIMARY KEY, body TEXT) SELECT * FROM notes",
        );
    });

    const checksum = "SELECT SUM(CRC32(CONCAT(id, body))) FROM app.notes";
    const backedUp = Number((await primary.sql(`SELECT (${checksum}) v`))[0]?.["v"]);
    const path = await takeTestBackup(cluster, primary, {
      encryption: buildJobEncryptionConfig(cluster, "backup"),
    });
    await runAsApplication(primary, "DELETE FROM notes WHERE id < 100", INSERT_NOTE);
    const restore = prepareRestoreJobConfig(cluster, {
      store: getDirectoryStore(cluster),
      path,
      data: join(primary.directory, "data"),
      beside: true,
      encryption: buildJobEncryptionConfig(cluster, "beside"),
    });
    await expectJobSuccess(startBackupJobProcess(cluster.directory, "restore", restore));
    await new InPlaceRestoreDriver(cluster, primary).swap("prepared");
    await cluster.waitForPrimary({ limitMs: 180_000 });
    await expectOnAllMembers(cluster, checksum, backedUp);
    for (const one of cluster.instances)
      expect(await findFilesContainingText(join(one.directory, "data"), MARKER)).toEqual([]);
  },
);

const NEWEST = prepareMysqlPackage("9.7");

testInNamespace(
  "a group is upgraded from 8.4 to 9.7 by restarting its primary last",
  async () => {
    const { cluster, primary } = await startGroupCluster();
    await runAsApplication(primary, CREATE_NOTES);
    await cluster.writeConfig({ ...GROUP_TEST_CONFIG, ...NEWEST.config });
    const upgrade = async (instance: LoopbackInstance): Promise<void> => {
      await instance.terminate();
      instance.mysqldCommand = NEWEST.command;
      await instance.start();
      await runAsApplication(await cluster.waitForPrimary({ limitMs: 180_000 }), INSERT_NOTE);
    };
    for (const one of cluster.instances) if (one !== primary) await upgrade(one);

    const [other] = await primary.sql(
      "SELECT member_id id FROM performance_schema.replication_group_members WHERE member_role = 'SECONDARY'",
    );
    await expect
      .soft(primary.sql(`SELECT group_replication_set_as_primary('${String(other?.["id"])}')`))
      .rejects.toThrow(/version/);
    expect.soft((await requestSwitchover(primary)).body).toContain("oldest MySQL version");

    await upgrade(primary);
    await expectOnAllMembers(cluster, "@@version LIKE '9.7.%'", 1);
    await expectNotes(cluster, 3);
    expect((await (await cluster.waitForPrimary()).status()).lastFailover).toMatchObject({
      reason: "transfer",
    });
  },
  "8.4",
);
