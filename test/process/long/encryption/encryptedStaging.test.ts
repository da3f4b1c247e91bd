/** Refreshes staging in place from a production cluster with other encryption settings (docs/staging.md). */
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { RestoreJobConfig } from "../../../../api/wire/backups";
import { readTablespaceEncryption } from "../../../../agent/mysqld/storage/tablespaces";
import {
  buildJobEncryptionConfig,
  getDirectoryStore,
  prepareRestoreJobConfig,
  startBackupJobProcess,
} from "../../../kit/backup/backupJob";
import { InPlaceRestoreDriver } from "../../../kit/backup/inPlaceRestoreDriver";
import { takeTestBackup } from "../../../kit/backup/jobAssertions";
import { findFilesContainingText, PlainTextWatcher } from "../../../kit/backup/plainTextSearch";
import { runAsAgent } from "../../../kit/loopback/sessions";
import { initialiseCluster, startRelaxedCluster } from "../../../kit/loopback/steps";
import type { LoopbackCluster, LoopbackClusterOptions, LoopbackInstance } from "../../../kit/process/cluster";

const [PRODUCTION_KEY, STAGING_KEY] = ["the key of production", "the key of staging, too"];
const LONG_MS = 300_000;
const TEXT = "known-text-0123456789";

interface Site {
  readonly cluster: LoopbackCluster;
  readonly instance: LoopbackInstance;
  /** The path of its backup. */
  readonly path: string;
}

const clusters: LoopbackCluster[] = [];
let encrypted: Site;
let plain: Site;
let staging: Site;
let driver: InPlaceRestoreDriver;

/** The keys that the controller gives to every Job of a cluster without a separate backup key. */
function getJobKeys(cluster: LoopbackCluster) {
  if (cluster.options.encryptionKey === undefined) return {};
  const encryption = buildJobEncryptionConfig(cluster, "job");
  const { folder: _folder, ...key } = encryption;
  return { key, encryption };
}

async function open(name: string, options: LoopbackClusterOptions): Promise<Site> {
  const cluster = await startRelaxedCluster({ members: 1, ...options });
  clusters.push(cluster);
  await initialiseCluster(cluster, LONG_MS);
  const instance = await cluster.waitForPrimary();
  await runAsAgent(
    instance,
    "CREATE DATABASE shop",
    "CREATE TABLE shop.notes (id INT PRIMARY KEY, note TEXT)",
    `INSERT INTO shop.notes VALUES (1, '${TEXT} ${name}')`,
  );
  return { cluster, instance, path: await takeTestBackup(cluster, instance, getJobKeys(cluster)) };
}

beforeAll(async () => {
  encrypted = await open("encrypted", { subnet: 220, encryptionKey: PRODUCTION_KEY });
  plain = await open("plain", { subnet: 218 });
  staging = await open("staging", { subnet: 219, encryptionKey: STAGING_KEY });
  driver = new InPlaceRestoreDriver(staging.cluster, staging.instance);
}, 900_000);
afterAll(async () => {
  for (const cluster of clusters) await cluster.close();
});

const getVolume = ({ instance }: Site): string => join(instance.directory, "data");

/** Runs the Job that stages the backup of `from` alongside the data of `to`. */
async function prepare(to: Site, from: Site, request: Partial<RestoreJobConfig> = {}) {
  const config = prepareRestoreJobConfig(to.cluster, {
    store: getDirectoryStore(from.cluster),
    path: from.path,
    data: getVolume(to),
    beside: true,
    ...getJobKeys(to.cluster),
    ...request,
  });
  return (await startBackupJobProcess(to.cluster.directory, "restore", config).exit).result;
}

/** Swaps and accepts the data, and restarts staging without the keys in its memory. */
async function expectRefreshedFrom(name: string): Promise<void> {
  const { cluster, instance } = staging;
  await driver.swap("prepared");
  expect(await driver.sendRequest({ step: "discard", what: "former" })).toMatchObject({ status: 200 });
  await cluster.waitForPrimary({ limitMs: LONG_MS });
  expect(await readTablespaceEncryption({ query: (sql) => instance.sql(sql) })).toMatchObject({ plain: 0 });
  await instance.kill();
  await rm(instance.tmpfsDirectory, { recursive: true });
  await instance.start();
  await cluster.waitForPrimary({ limitMs: LONG_MS });
  expect(await instance.sql("SELECT note FROM shop.notes")).toEqual([{ note: `${TEXT} ${name}` }]);
}

test("staging with another key needs production's only as its former key, and stores no plain row", async () => {
  const watcher = new PlainTextWatcher(TEXT);
  watcher.watch(getVolume(staging));
  expect((await prepare(staging, encrypted)).error).toMatch(/key\.former/);
  await staging.cluster.writeKey({ current: STAGING_KEY, former: PRODUCTION_KEY });
  expect(await prepare(staging, encrypted)).toMatchObject({ path: encrypted.path });
  await staging.cluster.writeKey({ current: STAGING_KEY });
  await expectRefreshedFrom("encrypted");
  expect(await watcher.close()).toEqual([]);
});

test("plain staging cannot be refreshed from encrypted production, even with its backup key", async () => {
  const { key } = getJobKeys(encrypted.cluster);
  const acceptDifferences = ["all", "plainFiles"] as const;
  expect((await prepare(plain, encrypted, { acceptDifferences })).error).toMatch(/is encrypted/);
  expect((await prepare(plain, encrypted, { acceptDifferences, ...(key && { key }) })).error).toMatch(
    /encrypted at rest\. Set spec\.encryption/,
  );
  expect(await findFilesContainingText(getVolume(plain), `${TEXT} encrypted`)).toEqual([]);
});

test("encrypted staging takes the files of plain production only with consent, and encrypts them", async () => {
  expect(await prepare(staging, plain)).toMatchObject({ differences: ["plainFiles"] });
  expect(await findFilesContainingText(getVolume(staging), TEXT)).toEqual([]);
  expect(await prepare(staging, plain, { acceptDifferences: ["plainFiles"] })).toMatchObject({
    path: plain.path,
  });
  await expectRefreshedFrom("plain");
});
