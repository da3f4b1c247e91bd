/**
 * Tests point-in-time recovery and a reverted in-place restore of an encrypted cluster. Neither the store nor
 * a volume may contain plain text.
 */
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, writeFileSync } from "node:fs";
import { copyFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { scanBinlogFile } from "../../../../agent/binlog/scan";
import type { RestoreJobConfig } from "../../../../api/wire/backups";
import { KeyringManager } from "../../../../lib/keyring/manager";
import { LoopbackService } from "../../../kit/applications/service";
import { startClusterArchiver, ArchiverProcess } from "../../../kit/backup/archiveJob";
import {
  getDirectoryStore,
  buildJobEncryptionConfig,
  prepareRestoreJobConfig,
  startBackupJobProcess,
} from "../../../kit/backup/backupJob";
import { LoopbackCluster, type LoopbackInstance } from "../../../kit/process/cluster";
import { waitUntil } from "../../../kit/waits";
import { readKeyringSealingKeyId } from "../../../kit/backup/keyringStatus";
import { InPlaceRestoreDriver } from "../../../kit/backup/inPlaceRestoreDriver";
import { findFilesContainingText, PlainTextWatcher } from "../../../kit/backup/plainTextSearch";
import { UniqueIdWriter } from "../../../kit/clients/loopbackWriters";
import { initialiseForWriters, openPrimaryService, startRelaxedCluster } from "../../../kit/loopback/steps";
import { runAsAgent } from "../../../kit/loopback/sessions";
import { takeTestBackup } from "../../../kit/backup/jobAssertions";

const [FIRST_KEY, SECOND_KEY] = ["first key, long enough", "second key, long enough"];
const LONG_MS = 300_000;
/** A marker in every row that must not appear in any file. */
const TEXT = "known-text-0123456789";

let cluster: LoopbackCluster;
let service: LoopbackService;
let archive: ArchiverProcess;
let stagingInstance: LoopbackInstance;
/** The backup's path in the store. */
let path = "";
let key = "";
const store = () => getDirectoryStore(cluster);

beforeAll(async () => {
  cluster = await startRelaxedCluster({ subnet: 212, members: 2, encryptionKey: FIRST_KEY });
  stagingInstance = await initialiseForWriters(cluster, LONG_MS);
  service = await openPrimaryService(cluster);
  key = join(cluster.directory, "key");
  writeFileSync(key, "0123456789abcdef".repeat(4));
  await write("early");
  const encryption = buildJobEncryptionConfig(cluster, "backup");
  path = await takeTestBackup(cluster, stagingInstance, { key, encryption });
  archive = startClusterArchiver(cluster, service, { key });
}, 600_000);
afterAll(async () => {
  await archive?.kill();
  service?.close();
  await cluster?.close();
});

/** Writes rows with the label and returns their number. */
async function write(label: string): Promise<number> {
  const writer = new UniqueIdWriter(cluster, `${TEXT}-${label}`);
  await waitUntil("some rows", () => writer.acks.length > 50, 120_000);
  await writer.stop();
  return writer.acks.length;
}

const labels = ["early", "later", "last"] as const;

const countRowsByLabel = async (instance: LoopbackInstance): Promise<number[]> => {
  const count = (label: string): string => `SUM(id LIKE '${TEXT}-${label}-%') ${label}`;
  const [row = {}] = await instance.sql(`SELECT ${labels.map(count).join(", ")} FROM app.ids`);
  return labels.map((label) => Number(row[label]));
};

let written: number[] = [];
let restoreDriver: InPlaceRestoreDriver;

/** Also returns the files on the volume and in the scratch space that held plain rows at any time. */
async function restoreToNewVolume(request: Partial<RestoreJobConfig>) {
  const directory = mkdtempSync(join(cluster.directory, "job-"));
  const watcher = new PlainTextWatcher(TEXT);
  watcher.watch(directory);
  const config = prepareRestoreJobConfig(cluster, {
    store: store(),
    path: cluster.intent.clusterId,
    data: join(directory, "volume"),
    key,
    encryption: buildJobEncryptionConfig(cluster, "restore"),
    ...request,
  });
  const { result } = await startBackupJobProcess(directory, "restore", config).exit;
  return { result, data: config.data, plainFiles: await watcher.close() };
}

test("point-in-time recovery restores exactly the rows before the target, and never writes them in plain text", async () => {
  const early = (await countRowsByLabel(stagingInstance))[0] ?? 0;
  const later = await write("later");
  const [row] = await stagingInstance.sql("SELECT DATE_FORMAT(UTC_TIMESTAMP(6), '%Y-%m-%dT%H:%i:%s.%fZ') at");
  written = [early, later, await write("last")];
  await archive.waitForTransactionsOf(stagingInstance);
  expect(await findFilesContainingText(store().path, TEXT)).toEqual([]);

  const { result, data, plainFiles } = await restoreToNewVolume({ to: { time: String(row?.["at"]) } });
  expect(result).toMatchObject({ restoredTo: expect.stringMatching(/Z$/) });
  expect(plainFiles).toEqual([]);
  const clusterId = "7d3c1a52-0000-4000-8000-000000000213";
  const restored = await startRelaxedCluster({
    subnet: 213,
    members: 1,
    restoredVolume: data,
    clusterId,
    encryptionKey: FIRST_KEY,
  });
  try {
    const firstPrimary = await restored.waitForPrimary({ limitMs: LONG_MS });
    expect(await countRowsByLabel(firstPrimary)).toEqual([early, later, 0]);
  } finally {
    await restored.close();
  }
});

test("a replayed index build sorts in memory, and uses the disk only if the user accepts plain files", async () => {
  await runAsAgent(
    await cluster.waitForPrimary(),
    "CREATE TABLE app.notes (id INT AUTO_INCREMENT PRIMARY KEY, note VARCHAR(700) CHARSET latin1)",
    `INSERT INTO app.notes (note) WITH RECURSIVE numbers (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM numbers WHERE n < 140)
      SELECT CONCAT('${TEXT}', RAND(), REPEAT('x', 600)) FROM numbers a, numbers b`,
    "ALTER TABLE app.notes ADD KEY (note)",
  );
  await archive.waitForTransactionsOf(await cluster.waitForPrimary());
  const to = { latest: true } as const;
  const isRestored = { restoredTo: expect.any(String) as string };
  expect(await restoreToNewVolume({ to })).toMatchObject({ result: isRestored, plainFiles: [] });

  const encryption = buildJobEncryptionConfig(cluster, "small");
  mkdirSync(encryption.folder);
  execFileSync("mount", ["-t", "tmpfs", "-o", "size=20m", "tmpfs", encryption.folder]);
  onTestFinished(() => void execFileSync("umount", [encryption.folder]));
  expect(await restoreToNewVolume({ to, encryption })).toMatchObject({
    result: {
      error: expect.stringContaining("Raise spec.backup.job.memoryLimit"),
      differences: ["plainFiles"],
    },
    plainFiles: [],
  });
  const accepted = await restoreToNewVolume({ to, encryption, acceptDifferences: ["plainFiles"] });
  expect(accepted.result).toMatchObject(isRestored);
  expect(accepted.plainFiles.map((file) => /#\d+$/.test(file))).toContain(true);
});

/** Checks whether the active data directory's keyring can decrypt the binary log. */
async function canDecryptLog(log: string): Promise<boolean> {
  const encryption = buildJobEncryptionConfig(cluster, "nobody");
  const datadir = join(stagingInstance.directory, "data/mysql");
  const keys = await new KeyringManager({ datadir, command: [], encryption }).loadBinlogKeys();
  return scanBinlogFile(log, () => true, keys).then(
    () => true,
    () => false,
  );
}

/** Runs the Job that stages the backup alongside the active data. */
const prepare = () => {
  const data = join(stagingInstance.directory, "data");
  const encryption = buildJobEncryptionConfig(cluster, "beside");
  const config = prepareRestoreJobConfig(cluster, {
    store: store(),
    path,
    data,
    key,
    beside: true,
    encryption,
  });
  return startBackupJobProcess(cluster.directory, "restore", config).exit;
};

test("an in-place restore can be reverted after the key was replaced and the old key deleted", async () => {
  restoreDriver = new InPlaceRestoreDriver(cluster, stagingInstance);
  const data = join(stagingInstance.directory, "data");
  expect(await prepare()).toMatchObject({ code: 0 });
  const log = join(cluster.directory, "binlog.before");
  await copyFile(join(data, "mysql/binlog.000001"), log);
  await restoreDriver.swap("prepared");
  await cluster.waitForPrimary({ limitMs: LONG_MS });
  for (const instance of cluster.instances)
    expect(await countRowsByLabel(instance)).toEqual([written[0], 0, 0]);
  expect(await findFilesContainingText(data, TEXT)).toEqual([]);
  // Earlier logs, such as those in discarded/, must stay readable.
  expect(await canDecryptLog(log)).toBe(true);

  const before = await readKeyringSealingKeyId(stagingInstance);
  await cluster.writeKey({ current: SECOND_KEY, former: FIRST_KEY });
  for (const instance of cluster.instances)
    await waitUntil("the new key", async () => (await readKeyringSealingKeyId(instance)) !== before);
  await cluster.writeKey({ current: SECOND_KEY });

  await restoreDriver.swap("former");
  await cluster.waitForPrimary({ limitMs: LONG_MS });
  for (const instance of cluster.instances) expect(await countRowsByLabel(instance)).toEqual(written);
});

test("restores an older backup in place with the previous key, and restarts after the restore is accepted", async () => {
  const wrongKeyError =
    /^the encryption key in Secret shop-keyring \(entry "key"\) cannot decrypt .*, which was encrypted with a different key\. Add that key/;
  expect((await prepare()).result).toEqual({ error: expect.stringMatching(wrongKeyError) });
  await cluster.writeKey({ current: SECOND_KEY, former: FIRST_KEY });
  expect(await prepare()).toMatchObject({ code: 0 });
  await cluster.writeKey({ current: SECOND_KEY });
  await restoreDriver.swap("prepared");
  expect(await restoreDriver.sendRequest({ step: "discard", what: "former" })).toMatchObject({ status: 200 });
  await stagingInstance.kill();
  await rm(stagingInstance.tmpfsDirectory, { recursive: true });
  await stagingInstance.start();
  await cluster.waitForPrimary({ limitMs: LONG_MS });
  for (const instance of cluster.instances)
    expect(await countRowsByLabel(instance)).toEqual([written[0], 0, 0]);
});
