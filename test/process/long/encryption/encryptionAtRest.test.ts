/**
 * Tests an encrypted three-member cluster: volumes contain no plain text, and features that read files still
 * work.
 */
import { readdir, readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import type { Connection } from "mysql2/promise";
import { afterAll, beforeAll, expect, test } from "vitest";
import {
  getDirectoryStore,
  buildJobEncryptionConfig,
  prepareRestoreJobConfig,
  startBackupJobProcess,
} from "../../../kit/backup/backupJob";
import { LoopbackCluster, type LoopbackInstance } from "../../../kit/process/cluster";
import { waitUntil } from "../../../kit/waits";
import { readKeyringSealingKeyId } from "../../../kit/backup/keyringStatus";
import { findFilesContainingText, PlainTextWatcher } from "../../../kit/backup/plainTextSearch";
import { runAsApplication } from "../../../kit/loopback/sessions";
import { initialiseCluster, startRelaxedCluster } from "../../../kit/loopback/steps";
import { takeTestBackup } from "../../../kit/backup/jobAssertions";

const FIRST_KEY = "first key, long enough\n";
const LONG_MS = 300_000;
/** A marker in every row that must not appear in any file. */
const TEXT = "known-text-0123456789";

let cluster: LoopbackCluster;
beforeAll(async () => {
  cluster = await startRelaxedCluster({ subnet: 61, encryptionKey: FIRST_KEY });
});
afterAll(() => cluster.close());

const findPlainText = ({ directory }: LoopbackInstance): Promise<string[]> =>
  findFilesContainingText(join(directory, "data"), TEXT);

async function write(primary: LoopbackInstance, from: number, to: number): Promise<void> {
  let session: Connection | undefined;
  // The first primary creates the application account.
  await waitUntil("a login", async () => {
    session = await primary.connect().catch(() => undefined);
    return session !== undefined;
  });
  if (session === undefined) return;
  await session.query("CREATE TABLE IF NOT EXISTS notes (id INT PRIMARY KEY, note TEXT, KEY (note(30)))");
  for (let id = from; id < to; id += 1)
    await session.query("INSERT INTO notes VALUES (?, ?)", [id, `${TEXT} ${id}`]);
  await session.query("UPDATE notes SET note = CONCAT(note, '!') WHERE id = ?", [from]);
  await session.end();
}

const countNotes = async (instance: LoopbackInstance): Promise<number> =>
  Number((await instance.sql("SELECT COUNT(*) n FROM app.notes"))[0]?.["n"]);

const waitForRowCount = (rows: number): Promise<void> =>
  waitUntil(`${rows} rows on every member`, async () => {
    const counts = await Promise.all(cluster.instances.map((each) => countNotes(each).catch(() => -1)));
    return counts.every((count) => count === rows);
  });

test("no file on an encrypted data volume contains plain text", async () => {
  const primary = await initialiseCluster(cluster, LONG_MS);
  await write(primary, 0, 200);
  await waitForRowCount(200);
  for (const instance of cluster.instances) {
    expect(await findPlainText(instance)).toEqual([]);
    const [row] = await instance.sql(
      "SELECT COUNT(*) n FROM information_schema.innodb_tablespaces WHERE encryption = 'N' AND name NOT IN ('innodb_system', 'innodb_temporary')",
    );
    expect(row?.["n"]).toBe(0);
  }
});

test("a read replica stores no plain text while it joins, replicates and runs a report", async () => {
  const primary = await cluster.waitForPrimary();
  const replica = await cluster.add({ role: "learner" });
  const watcher = new PlainTextWatcher(TEXT);
  watcher.watch(replica.directory);
  try {
    await cluster.waitForPrimary({ ready: 4, limitMs: LONG_MS });
    await primary.sql("UPDATE app.notes SET note = CONCAT(note, '?')");
    await waitUntil(
      "the update on the read replica",
      async () => (await replica.sql("SELECT 1 FROM app.notes WHERE note LIKE '%?'")).length === 200,
    );
    const pairs = "SELECT a.id * 200 + b.id id, CONCAT(a.note, b.note) note FROM notes a, notes b";
    await runAsApplication(
      replica,
      `${pairs} ORDER BY 2 LIMIT 39000, 1`,
      `CREATE TEMPORARY TABLE report (id INT PRIMARY KEY) ${pairs}`,
    );
  } finally {
    expect.soft(await watcher.close()).toEqual([]);
    await cluster.removeFromIntent([replica.name]);
    await cluster.drop(replica);
  }
});

/** Kills the pod and deletes its in-memory files, keeping the volume. */
async function killPod(instance: LoopbackInstance): Promise<void> {
  await instance.kill();
  await rm(instance.tmpfsDirectory, { recursive: true });
}

test("an encrypted cluster keeps every row and accepts writes after all pods are killed", async () => {
  await Promise.all(cluster.instances.map(killPod));
  await Promise.all(cluster.instances.map((instance) => instance.start()));
  const primary = await cluster.waitForPrimary({ limitMs: LONG_MS });
  await write(primary, 200, 300);
  await waitForRowCount(300);
});

test("a member with an empty volume is cloned and encrypts the data with its own keyring", async () => {
  const primary = await cluster.waitForPrimary();
  const [replica] = cluster.instances.filter((each) => each !== primary);
  if (replica === undefined) throw new Error("no replica");
  await primary.sql("FLUSH BINARY LOGS");
  await primary.sql("PURGE BINARY LOGS BEFORE NOW() + INTERVAL 1 DAY");
  await replica.wipe();
  await cluster.putIntent({}, [replica]); // The controller sends the intent to every agent that it sees.
  await cluster.waitForPrimary({ limitMs: LONG_MS });
  await waitForRowCount(300);
  expect(await findPlainText(replica)).toEqual([]);
  await killPod(replica);
  await replica.start();
  await cluster.waitForPrimary({ limitMs: LONG_MS });
  await waitForRowCount(300);
});

test("each member uses rotated master keys after its next restart", async () => {
  await cluster.putIntent({ keyRotation: "2026-01-01T00:00:00Z" });
  for (const instance of cluster.instances) {
    await killPod(instance);
    await instance.start();
    await cluster.waitForPrimary({ limitMs: LONG_MS });
    expect((await instance.status()).keyring?.rotation).toBe("2026-01-01T00:00:00Z");
    const table = join(instance.directory, "data/mysql/app/notes.ibd");
    // The header names the master key (os0enc.h): "lCC", the key number, then the server UUID.
    let [number, server] = [0, ""];
    await waitUntil("the tablespace header to be flushed", async () => {
      const file = await readFile(table);
      const at = file.indexOf("lCC");
      [number, server] = [file.readUInt32BE(at + 3), file.toString("latin1", at + 7, at + 43)];
      return number > 1;
    });
    const keys = await instance.sql("SELECT key_id id FROM performance_schema.keyring_keys");
    expect(keys.map(({ id }) => id)).toContain(`INNODBKey-${server}-${number}`);
  }
  await waitForRowCount(300);
  // A killed primary reads its binary log and rejoins without a clone.
  const copies = (await cluster.events()).filter((event) => event.startsWith("Cloned"));
  expect(copies).toHaveLength(1);
});

test("after a key change, running members reseal their keyrings and a stopped member needs the previous key", async () => {
  const primary = await cluster.waitForPrimary();
  const [away, other] = cluster.instances.filter((each) => each !== primary);
  if (away === undefined || other === undefined) throw new Error("no replicas");
  const before = await readKeyringSealingKeyId(primary);
  await killPod(away);
  await cluster.writeKey({ current: '{"errors":["permission denied"]}' });
  await waitUntil("the refusal", async () =>
    /instead of a key/.test((await primary.status()).keyring?.problem ?? ""),
  );
  expect(await readKeyringSealingKeyId(primary)).toBe(before);
  await cluster.writeKey({ current: "second key, long enough" });
  for (const instance of [primary, other])
    await waitUntil("the new key", async () => (await readKeyringSealingKeyId(instance)) !== before);
  await away.start();
  await waitUntil(
    "the reason",
    async () => /key of Secret shop-keyring/.test((await away.status()).phase),
    LONG_MS,
  );
  expect((await away.status()).phase).toContain("add it to the Secret as key.former");
  expect(await readdir(join(away.directory, "data/mysql"))).toContain("mysql.ibd");
  await cluster.writeKey({ current: "second key, long enough", former: FIRST_KEY });
  await cluster.waitForPrimary({ limitMs: LONG_MS });
  await waitForRowCount(300);
  expect(new Set(await Promise.all(cluster.instances.map(readKeyringSealingKeyId))).size).toBe(1);
});

test("restoring a backup of encrypted data requires the user's key", async () => {
  const primary = await cluster.waitForPrimary({ limitMs: LONG_MS });
  const source = cluster.instances.find((each) => each !== primary) ?? primary;
  const store = getDirectoryStore(cluster);
  const encryption = buildJobEncryptionConfig(cluster, "backup");
  const path = await takeTestBackup(cluster, source, { encryption });
  const data = join(cluster.directory, "restored");
  const jobRequest = { store, path, data, clusterId: cluster.intent.clusterId };
  const without = startBackupJobProcess(
    cluster.directory,
    "restore",
    prepareRestoreJobConfig(cluster, jobRequest),
  );
  expect((await without.exit).result).toEqual({
    error: expect.stringContaining("data is encrypted at rest"),
  });
  const restore = prepareRestoreJobConfig(cluster, {
    ...jobRequest,
    encryption: buildJobEncryptionConfig(cluster, "restore"),
  });
  expect(await startBackupJobProcess(cluster.directory, "restore", restore).exit).toMatchObject({ code: 0 });
  expect(await findFilesContainingText(data, TEXT)).toEqual([]);
  expect(await readdir(join(data, "mysql"))).toContain("keyring.sealed");
});
