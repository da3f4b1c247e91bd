/**
 * Wrote the fixtures in this folder. It has to run against the release's own code: copy it and
 * ../localTransfer.ts to the same paths in a checkout of 87626221, and run it there with `node --import tsx`.
 */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { constants, zstdCompressSync } from "node:zlib";
import { saveCorruptionRecord } from "../../../agent/mysqld/storage/corruptionRecord";
import { formatBackupWriter, formatCopyFolder } from "../../../api/kinds/backupFolder";
import { ANNOTATION } from "../../../api/kinds/labels";
import { formatListingTimes } from "../../../api/kinds/listedNamespaces";
import { buildBackupPath } from "../../../api/wire/backups";
import { formatFinalArchiveRecord } from "../../../capabilities/core/cluster/lifecycle/finalArchive";
import { exportDump } from "../../../cli/plugin/dumps/exportDump";
import { bundlePodPrograms } from "../../../scripts/images/bundle";
import { ArchiverProcess } from "../../kit/backup/archiveJob";
import { getDirectoryStore, prepareBackupJobConfig, startBackupJobProcess } from "../../kit/backup/backupJob";
import { runAsAgent } from "../../kit/loopback/sessions";
import { initialiseCluster, startRelaxedCluster } from "../../kit/loopback/steps";
import { LOOPBACK_PORTS, TEST_MYSQL_ACCOUNTS, type LoopbackCluster } from "../../kit/process/cluster";
import { getAgentLogin } from "../../kit/process/podSetup";
import { buildLocalTransfer } from "../localTransfer";

const UID = "7d2e0b3c-0000-4000-8000-00009c41d07e";
const AT = new Date("2027-01-01T02:30:00Z");

function buildMetadata(folder: string): object {
  const listing = (...allowedNamespaces: string[]) => ({ metadata: {}, spec: { allowedNamespaces } });
  const annotations = {
    [ANNOTATION.backupWriter]: formatBackupWriter(UID, folder),
    [ANNOTATION.listedSince]: formatListingTimes(listing("east", "*"), listing("east"), AT),
    [ANNOTATION.finalArchive]: formatFinalArchiveRecord("archiving", AT),
  };
  return { name: "shop", namespace: "drill", uid: UID, annotations };
}

async function record(cluster: LoopbackCluster): Promise<void> {
  const primary = await initialiseCluster(cluster, 300_000);
  const { directory } = cluster;
  const { clusterId } = cluster.intent;
  const { username, password } = TEST_MYSQL_ACCOUNTS.system;
  await runAsAgent(
    primary,
    "CREATE DATABASE shop",
    "USE shop",
    "CREATE TABLE entry (id SERIAL PRIMARY KEY, note TEXT, raw BLOB, weight FLOAT, tags JSON, size INT AS (LENGTH(raw)))",
    `INSERT INTO entry (note, raw, weight, tags) VALUES ('été 東京 😀', X'00FF275C0A', 16777215, '{"a": [1, null]}')`,
    "CREATE VIEW notes AS SELECT note FROM entry",
    "CREATE TRIGGER trimmed BEFORE INSERT ON entry FOR EACH ROW BEGIN SET NEW.note = TRIM(NEW.note); END",
  );
  const login = [`--socket=${getAgentLogin(primary.directory).socketPath}`, `-u${username}`, `-p${password}`];
  await exportDump(buildLocalTransfer(join(__dirname, "export.sql.gz"), "shop", login));

  const folder = formatCopyFolder(clusterId, UID);
  const store = getDirectoryStore(cluster);
  const backup = buildBackupPath(folder, new Date(), "11111111", "clone");
  const config = { ...prepareBackupJobConfig(cluster, primary, { store, uid: "11111111" }), path: backup };
  const { result } = await startBackupJobProcess(directory, "backup", config).exit;
  assert("path" in result && result.path === backup, JSON.stringify(result));
  await primary.sql("INSERT INTO shop.entry (note) VALUES ('only in the archive')");
  const archiver = ArchiverProcess.start({
    directory: join(directory, "archive"),
    storeParentDirectory: directory,
    port: LOOPBACK_PORTS.mysql,
    source: { host: primary.host, port: LOOPBACK_PORTS.mysql },
    clusterId: folder,
    password,
    tls: join(directory, "agent-tls"),
  });
  await archiver.waitForTransactionsOf(primary).finally(() => archiver.stop());

  const content = execFileSync("tar", ["c", "-C", store.path, "."], { maxBuffer: 1 << 30 });
  const params = { [constants.ZSTD_c_compressionLevel]: 15 };
  writeFileSync(join(__dirname, "store.tar.zst"), zstdCompressSync(content, { params }));
  const copy = { clusterId, backup, metadata: buildMetadata(folder) };
  writeFileSync(join(__dirname, "copy.json"), `${JSON.stringify(copy, null, 2)}\n`);
}

async function main(): Promise<void> {
  const tablespaces = [{ space: 7, table: "shop.entry" }, { space: 9 }];
  await saveCorruptionRecord(__dirname, { since: AT.toISOString(), tablespaces });
  await bundlePodPrograms();
  const cluster = await startRelaxedCluster({ subnet: 184, members: 1 });
  await record(cluster).finally(() => cluster.close());
}

void main();
