/**
 * Wrote the fixtures in this folder. It has to run against the release's own code: copy it to the same path in a
 * checkout of 9a3ef729a, and import it from a test file in test/released. The controller's fakes need Vitest.
 */
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { constants, zstdCompressSync } from "node:zlib";
import { test } from "vitest";
import { ANNOTATION } from "../../../api/kinds/labels";
import { toDefaultedCluster } from "../../../capabilities/core/cluster/cluster";
import { findMissingOriginRecords } from "../../../capabilities/core/cluster/volumes/originRecord";
import { bundlePodPrograms } from "../../../scripts/images/bundle";
import { startClusterArchiver } from "../../kit/backup/archiveJob";
import {
  buildJobEncryptionConfig,
  getDirectoryStore,
  prepareRestoreJobConfig,
  startBackupJobProcess,
} from "../../kit/backup/backupJob";
import { expectJobSuccess, takeTestBackup } from "../../kit/backup/jobAssertions";
import { buildSampleCluster } from "../../kit/controller/fakes";
import { runAsAgent, runAsApplication } from "../../kit/loopback/sessions";
import { initialiseForWriters, startRelaxedCluster } from "../../kit/loopback/steps";
import { LoopbackAccountsController } from "../../kit/process/accountsController";
import { TEST_MYSQL_ACCOUNTS, type LoopbackCluster } from "../../kit/process/cluster";
import { waitUntil } from "../../kit/waits";

const KEYS = { former: "the first key of release 0.7.0", current: "the second key of release 0.7.0" };
const LIMIT_MS = 300_000;

function save(file: string, content: Buffer): void {
  const params = { [constants.ZSTD_c_compressionLevel]: 15, [constants.ZSTD_c_windowLog]: 26 };
  writeFileSync(join(__dirname, `${file}.zst`), zstdCompressSync(content, { params }));
}

const saveFolder = (name: string, folder: string): void =>
  save(`${name}.tar`, execFileSync("tar", ["c", "-C", folder, "."], { maxBuffer: 1 << 30 }));

async function declareAccounts(cluster: LoopbackCluster): Promise<void> {
  const controller = new LoopbackAccountsController(cluster);
  controller.applyDatabase("mine");
  controller.applyUser("clerk", { grants: [{ scope: "mine.*", privileges: ["SELECT", "INSERT"] }] });
  await controller.waitUntilReady("MySQLDatabase", "mine");
  await controller.waitUntilReady("MySQLUser", "clerk");
  await controller.close();
  const builtIn = Object.entries({ ...TEST_MYSQL_ACCOUNTS, keys: KEYS }).map(([name, keys]) => ({
    kind: "Secret",
    metadata: { name: `shop-${name}` },
    data: Object.fromEntries(Object.entries(keys).map(([key, value]) => [key, btoa(value)])),
  }));
  const declared = ["MySQLDatabase", "MySQLUser", "Secret"].flatMap((kind) => controller.kube.all(kind));
  const items = [...builtIn, ...declared.filter(({ metadata }) => metadata.name !== "shop-ca")];
  save("objects.json", Buffer.from(JSON.stringify({ items })));
}

async function recordStore(cluster: LoopbackCluster): Promise<void> {
  const primary = await initialiseForWriters(cluster, LIMIT_MS);
  const insert = (note: string) => runAsAgent(primary, `INSERT INTO mine.entry (note) VALUES ('${note}')`);
  await declareAccounts(cluster);
  await runAsAgent(primary, "CREATE TABLE mine.entry (id SERIAL PRIMARY KEY, note TEXT)");
  await insert("été 東京 😀");

  // Encrypted pages cannot be compressed, and this tablespace would add 16 MB to the repository.
  await runAsAgent(primary, "ALTER TABLESPACE mysql ENCRYPTION = 'N'");
  const encryption = buildJobEncryptionConfig(cluster, "backup");
  const { folder: _folder, ...key } = encryption;
  await takeTestBackup(cluster, primary, { key, encryption });
  const archiver = startClusterArchiver(cluster, primary, { key });
  try {
    await insert("archived with the first key");
    await archiver.waitForTransactionsOf(primary);
    const readKeyId = () => archiver.lastCheckpoint?.encrypted?.keyId;
    await waitUntil("a checkpoint", async () => readKeyId() !== undefined, LIMIT_MS);
    const firstKeyId = readKeyId();
    await cluster.writeKey(KEYS);
    await waitUntil("the second key", async () => readKeyId() !== firstKeyId, LIMIT_MS);
    await insert("archived with the second key");
    await archiver.waitForTransactionsOf(primary);
  } finally {
    await archiver.stop();
  }
  saveFolder("store", getDirectoryStore(cluster).path);
}

async function recordRestoredVolume(source: LoopbackCluster): Promise<void> {
  const primary = await initialiseForWriters(source, LIMIT_MS);
  await runAsApplication(
    primary,
    "CREATE TABLE orders (id INT PRIMARY KEY)",
    "INSERT INTO orders VALUES (1)",
    "CREATE EVENT `purge` ON SCHEDULE EVERY 1 SECOND DO DELETE FROM orders",
  );
  const path = await takeTestBackup(source, primary);
  await primary.terminate();
  const data = join(source.directory, "restored");
  const config = prepareRestoreJobConfig(source, { store: getDirectoryStore(source), path, data });
  await expectJobSuccess(startBackupJobProcess(source.directory, "restore", config));

  const clusterId = "7d3c1a52-0000-4000-8000-000000000070";
  const restored = await startRelaxedCluster({ subnet: 185, members: 1, restoredVolume: data, clusterId });
  try {
    const member = await restored.waitForPrimary({ limitMs: LIMIT_MS });
    await restored.putIntent({ initialised: true });
    await waitUntil("the hold", async () => (await member.status()).heldEvents?.length === 1, LIMIT_MS);
    await restored.putIntent({ stopped: true });
    await member.terminate();
    saveFolder("volume", join(member.directory, "data"));
  } finally {
    await restored.close();
  }
}

function recordClaim(): void {
  const spec = {
    version: "9.7",
    encryption: { keyring: { secretName: "shop-keys" } },
    bootstrap: { restore: { backup: "nightly", to: { time: "2027-01-09T09:41:00Z" } } },
  };
  const cluster = toDefaultedCluster(buildSampleCluster(spec));
  const metadata = { name: "data-shop-0-0", annotations: { [ANNOTATION.restored]: "cluster/base/nightly" } };
  const records = findMissingOriginRecords({ cluster, initialised: false }, [{ metadata }]);
  const annotations = { ...metadata.annotations, ...records.get(metadata.name) };
  const text = JSON.stringify({ spec, claim: { metadata: { ...metadata, annotations } } }, null, 2);
  writeFileSync(join(__dirname, "retainedVolume.json"), `${text}\n`);
}

test("records the claim", recordClaim);

test("records the store", async () => {
  await bundlePodPrograms();
  const cluster = await startRelaxedCluster({ subnet: 185, members: 1, encryptionKey: KEYS.former });
  await recordStore(cluster).finally(() => cluster.close());
}, 600_000);

test("records the volume", async () => {
  await bundlePodPrograms();
  // The event is enabled, and leaves the row only because the scheduler is off.
  const cluster = await startRelaxedCluster({ subnet: 184, members: 1, config: { event_scheduler: "OFF" } });
  await recordRestoredVolume(cluster).finally(() => cluster.close());
}, 600_000);
