/**
 * Wrote the fixtures in this folder. It has to run against the release's own code: copy it to the same path in a
 * checkout of 09f228060, and import it from a test file in test/released. The controller's fakes need Vitest.
 */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { constants, zstdCompressSync } from "node:zlib";
import { test } from "vitest";
import { buildBackupPath } from "../../../api/wire/backups";
import { bundlePodPrograms } from "../../../scripts/images/bundle";
import { ArchiverProcess } from "../../kit/backup/archiveJob";
import { getDirectoryStore, prepareBackupJobConfig, startBackupJobProcess } from "../../kit/backup/backupJob";
import { resolveMysqlClientCommands } from "../../kit/dumps/clients";
import { runAsAgent } from "../../kit/loopback/sessions";
import { initialiseForWriters, startRelaxedCluster } from "../../kit/loopback/steps";
import { LoopbackAccountsController } from "../../kit/process/accountsController";
import { LOOPBACK_PORTS, TEST_MYSQL_ACCOUNTS, type LoopbackCluster } from "../../kit/process/cluster";

const REVOKED_ID = "dddddddd-0000-4000-8000-000000000060";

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
  const builtIn = Object.entries(TEST_MYSQL_ACCOUNTS).map(([account, keys]) => ({
    kind: "Secret",
    metadata: { name: `shop-${account}` },
    data: Object.fromEntries(Object.entries(keys).map(([key, value]) => [key, btoa(value)])),
  }));
  const declared = ["MySQLDatabase", "MySQLUser", "Secret"].flatMap((kind) => controller.kube.all(kind));
  const items = [...builtIn, ...declared.filter(({ metadata }) => metadata.name !== "shop-ca")];
  save("objects.json", Buffer.from(JSON.stringify({ items })));
}

async function record(cluster: LoopbackCluster): Promise<void> {
  const primary = await initialiseForWriters(cluster, 300_000);
  const { directory } = cluster;
  const { clusterId } = cluster.intent;
  await declareAccounts(cluster);
  await runAsAgent(
    primary,
    "CREATE TABLE mine.entry (id SERIAL PRIMARY KEY, note TEXT, at TIMESTAMP, day DATE AS (DATE(at)) STORED)",
    "SET time_zone = '+09:00'",
    "INSERT INTO mine.entry (note, at) VALUES ('été 東京 😀', '2027-01-05 01:00:00')",
  );

  const store = getDirectoryStore(cluster);
  const clients = await resolveMysqlClientCommands();
  for (const [command, uid, method] of [
    ["backup", "11111111", "clone"],
    ["dump", "22222222", "dump"],
  ] as const) {
    const path = buildBackupPath(clusterId, new Date(), uid, method);
    const config = { ...prepareBackupJobConfig(cluster, primary, { store, uid }), path, clients };
    const { code, result } = await startBackupJobProcess(directory, command, config).exit;
    assert.equal(code, 0, JSON.stringify(result));
  }
  await runAsAgent(
    primary,
    "SET time_zone = '+09:00'",
    "INSERT INTO mine.entry (note, at) VALUES ('only in the archive', '2027-01-06 01:00:00')",
  );
  const archiver = ArchiverProcess.start({
    directory: join(directory, "archive"),
    storeParentDirectory: directory,
    port: LOOPBACK_PORTS.mysql,
    source: { host: primary.host, port: LOOPBACK_PORTS.mysql },
    clusterId,
    password: TEST_MYSQL_ACCOUNTS.system.password,
    tls: join(directory, "agent-tls"),
  });
  await archiver.waitForTransactionsOf(primary).finally(() => archiver.stop());
  saveFolder("store", store.path);

  // A data swap that is abandoned revokes its cluster ID.
  await cluster.putIntent({ stopped: true, pendingClusterId: REVOKED_ID });
  await cluster.putIntent({ pendingClusterId: undefined });
  assert.deepEqual((await primary.status()).revokedClusterIds, [REVOKED_ID]);
  await primary.terminate();
  saveFolder("volume", join(primary.directory, "data"));
}

test("records the fixtures", async () => {
  await bundlePodPrograms();
  const cluster = await startRelaxedCluster({
    subnet: 185,
    members: 1,
    config: { default_time_zone: "+09:00" },
  });
  await record(cluster).finally(() => cluster.close());
}, 600_000);
