/**
 * Backs up a real cluster to each kind of object store, archives its binary log there, restores it to a point
 * in time and deletes the backup. The bundled Jobs reach the stores only through an HTTPS proxy.
 */
import { join } from "node:path";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { startClusterArchiver } from "../../../kit/backup/archiveJob";
import {
  prepareBackupJobConfig,
  prepareRestoreJobConfig,
  startBackupJobProcess,
} from "../../../kit/backup/backupJob";
import { LoopbackCluster } from "../../../kit/process/cluster";
import type { LoopbackInstance } from "../../../kit/process/instance";
import { RELAXED_FAILOVER_TIMING } from "../../../kit/process/options";
import { startCompanyNetwork, type CompanyNetwork } from "../../../kit/stores/companyNetwork";
import {
  DISABLE_CLOUD_METADATA_ENV,
  MINIO_KMS_KEY,
  startAzureBlobServer,
  startGcsServer,
  startMinioServer,
} from "../../../kit/stores/servers";
import { runAsApplication } from "../../../kit/loopback/sessions";
import { initialiseForWriters } from "../../../kit/loopback/steps";

const ONE_INSTANCE = { usesCachedData: true, members: 1, ...RELAXED_FAILOVER_TIMING };
const READ_ROWS = "SELECT id, SHA2(payload, 256) digest FROM app.orders ORDER BY id";
let cluster: LoopbackCluster;
let primary: LoopbackInstance;
let network: CompanyNetwork;

/** Each row has 1 KiB that does not compress. */
const insertRows = (count: number) =>
  runAsApplication(
    primary,
    `INSERT INTO app.orders (payload) SELECT RANDOM_BYTES(1024) FROM JSON_TABLE('[${Array(count).fill(0).join()}]', '$[*]' COLUMNS (n INT PATH '$')) numbers`,
  );

async function readClock(): Promise<string> {
  const [row] = await primary.sql("SELECT DATE_FORMAT(UTC_TIMESTAMP(6), '%Y-%m-%dT%H:%i:%s.%fZ') at");
  return String(row?.["at"]);
}

async function runJob(command: string, config: object) {
  const { code, result } = await startBackupJobProcess(cluster.directory, command, config, {
    env: DISABLE_CLOUD_METADATA_ENV,
  }).exit;
  expect(code, JSON.stringify(result)).toBe(0);
  return result;
}

beforeAll(async () => {
  cluster = await LoopbackCluster.start({ subnet: 55, ...ONE_INSTANCE });
  network = await startCompanyNetwork(cluster.directory);
  primary = await initialiseForWriters(cluster, 300_000);
  await runAsApplication(
    primary,
    "CREATE TABLE app.orders (id INT AUTO_INCREMENT PRIMARY KEY, payload VARBINARY(1024))",
  );
  await insertRows(20_000); // The backup needs a multipart upload.
});
afterAll(async () => {
  await network?.stop();
  await cluster?.close();
});

test.each([
  { name: "Azurite", start: startAzureBlobServer, settings: {} },
  { name: "fake-gcs-server", start: startGcsServer, settings: {} },
  {
    name: "MinIO",
    start: startMinioServer,
    settings: { storageClass: "REDUCED_REDUNDANCY", kmsKeyId: MINIO_KMS_KEY },
  },
])("restores exactly the rows from before a mistake from $name", async ({ name, start, settings }) => {
  const directory = join(cluster.directory, name);
  const server = await start(directory);
  onTestFinished(() => server.child.stop("SIGKILL"));
  const endpoint = await network.publish(server.config().endpoint);
  const store = { ...server.config(), ...settings, endpoint, httpsProxy: network.httpsProxy };
  const { clusterId } = cluster.intent;

  const backup = prepareBackupJobConfig(cluster, primary, { store, uid: "11111111" });
  await runJob("backup", backup);
  const archiver = startClusterArchiver(cluster, primary, {
    directory,
    storeParentDirectory: directory,
    store,
  });
  onTestFinished(() => archiver.kill());
  const waitUntilArchived = async (): Promise<void> => {
    const nowMs = Date.parse(await readClock());
    await archiver.waitForState("all is archived", ({ to = "" }) => Date.parse(to) > nowMs, 60_000);
  };
  await insertRows(100);
  await waitUntilArchived();
  await runAsApplication(primary, "UPDATE app.orders SET payload = RANDOM_BYTES(1024) ORDER BY id LIMIT 50");
  const expected = await primary.sql(READ_ROWS);
  const time = await readClock();
  await runAsApplication(primary, "DELETE FROM app.orders ORDER BY id LIMIT 100");
  await waitUntilArchived();
  expect(await archiver.stop()).toBe(0);

  const data = join(directory, "volume");
  await runJob("restore", prepareRestoreJobConfig(cluster, { store, path: clusterId, data, to: { time } }));
  const restored = await LoopbackCluster.start({
    subnet: 56,
    restoredVolume: data,
    clusterId: "7d3c1a52-0000-4000-8000-000000000056",
    ...ONE_INSTANCE,
  });
  onTestFinished(() => restored.close());
  expect(expected).toHaveLength(20_100);
  expect(await (await restored.waitForPrimary({ limitMs: 300_000 })).sql(READ_ROWS)).toEqual(expected);

  expect(await runJob("list", { store })).toMatchObject({ backups: 1 });
  await runJob("delete", { store, path: backup.path });
  expect(await runJob("list", { store })).toMatchObject({ backups: 0 });
});
