/** Takes differential backups of a real cluster and restores them in every way that a full backup allows. */
import { execFileSync } from "node:child_process";
import { renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import type { RestoreJobConfig } from "../../../../api/wire/backups";
import { bundleEntryPoint } from "../../../../scripts/images/bundle";
import {
  buildJobMysqldConfig,
  COPIED_DATA_MYSQLD_OPTIONS,
  JobMysqld,
} from "../../../../workloads/job/mysqld";
import { resolveMysqlClientCommands } from "../../../kit/dumps/clients";
import { LoopbackService } from "../../../kit/applications/service";
import { extractCommit } from "../../../kit/extractRelease";
import { startClusterArchiver } from "../../../kit/backup/archiveJob";
import {
  buildJobEncryptionConfig,
  listLeftoverFiles,
  prepareBackupJobConfig,
  prepareRestoreJobConfig,
  startBackupJobProcess,
} from "../../../kit/backup/backupJob";
import { LoopbackCluster, type LoopbackInstance } from "../../../kit/process/cluster";
import { waitUntil } from "../../../kit/waits";
import { readDocCommands } from "../../../samples/docCommands";
import { InPlaceRestoreDriver } from "../../../kit/backup/inPlaceRestoreDriver";
import { readKeyringSealingKeyId } from "../../../kit/backup/keyringStatus";
import { findFilesContainingText } from "../../../kit/backup/plainTextSearch";
import { declareRestoreAccount } from "../../../kit/backup/restoreLogin";
import type { BackupJobSuccess } from "../../../kit/backup/jobAssertions";
import { initialiseForWriters, openPrimaryService, startRelaxedCluster } from "../../../kit/loopback/steps";

const [FIRST_KEY, SECOND_KEY] = ["first key, long enough", "second key, long enough"];
const LONG_MS = 300_000;
/** A marker that must not appear in any file of an encrypted cluster. */
const TEXT = "known-text-0123456789";
const COPIES = {
  dropped: "",
  truncated: "",
  rebuilt: "",
  old_name: "",
  zipped: "KEY_BLOCK_SIZE=4",
  sparse: "COMPRESSION='zlib'",
};
const BEFORE_FULL = [
  "CREATE DATABASE shop",
  "CREATE TABLE shop.large (id INT AUTO_INCREMENT PRIMARY KEY, bytes VARBINARY(1000))",
  "INSERT INTO shop.large (bytes) WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 150) SELECT RANDOM_BYTES(1000) FROM n a, n b",
  ...Object.entries(COPIES).flatMap(([name, clause]) => [
    `CREATE TABLE shop.${name} (id INT PRIMARY KEY, bytes VARBINARY(1000)) ${clause}`,
    `INSERT INTO shop.${name} SELECT * FROM shop.large LIMIT 200`,
  ]),
];
const BEFORE_DIFFERENTIAL = [
  ...["large", "zipped", "sparse"].map(
    (name) => `UPDATE shop.${name} SET bytes = '${TEXT}' WHERE id % 2000 = 7`,
  ),
  "DROP TABLE shop.dropped",
  "TRUNCATE TABLE shop.truncated",
  "ALTER TABLE shop.rebuilt FORCE",
  "RENAME TABLE shop.old_name TO shop.new_name",
  "CREATE TABLE shop.created (id INT PRIMARY KEY) PARTITION BY HASH (id) PARTITIONS 2",
  "INSERT INTO shop.created VALUES (1), (2)",
];
const CHECKSUMS = `CHECKSUM TABLE ${[...Object.keys(COPIES), "large", "new_name", "created"].map((name) => `shop.${name}`).join(", ")}`;

const formatChecksums = (rows: readonly object[]): string[] =>
  rows.map((row) => Object.values(row).join(" "));

describe.each([
  { kind: "a plain", isEncrypted: false, subnet: 231 },
  { kind: "an encrypted", isEncrypted: true, subnet: 233 },
])("a differential backup of $kind cluster", ({ isEncrypted, subnet }) => {
  let cluster: LoopbackCluster;
  let primary: LoopbackInstance;
  let service: LoopbackService;
  let full: BackupJobSuccess;
  let differential: BackupJobSuccess;
  let backedUp: string[];
  let jobCount = 0;

  const locate = (...names: string[]): string => join(cluster.directory, ...names);
  const buildCommonConfig = () => ({
    store: { kind: "directory", path: locate("store") } as const,
    ...(isEncrypted && {
      key: locate("key"),
      encryption: buildJobEncryptionConfig(cluster, String(++jobCount)),
    }),
  });
  const buildBackupConfig = (uid: string, base?: string) =>
    prepareBackupJobConfig(cluster, primary, { ...buildCommonConfig(), uid, base });
  const buildRestoreConfig = (overrides: Partial<RestoreJobConfig> = {}) => {
    rmSync(locate("volume"), { recursive: true, force: true });
    return prepareRestoreJobConfig(cluster, {
      ...buildCommonConfig(),
      path: differential.path,
      data: locate("volume"),
      ...overrides,
    });
  };
  const readChecksums = async (instance = primary) => formatChecksums(await instance.sql(CHECKSUMS));

  async function runJob(command: string, config: object, bundle?: string): Promise<BackupJobSuccess> {
    const { result } = await startBackupJobProcess(cluster.directory, command, config, { bundle }).exit;
    if ("error" in result) throw new Error(result.error);
    return result;
  }

  async function readDatadirChecksums(datadir: string, config: RestoreJobConfig): Promise<string[]> {
    const program = buildJobMysqldConfig(config, new AbortController().signal);
    const server = await JobMysqld.start(program, datadir, COPIED_DATA_MYSQLD_OPTIONS);
    return formatChecksums(await server.query(CHECKSUMS).finally(() => server.kill()));
  }

  /** Afterwards, the key that the base was encrypted with no longer exists. */
  async function replaceEncryptionKey(): Promise<void> {
    const before = await readKeyringSealingKeyId(primary);
    await cluster.writeKey({ current: SECOND_KEY, former: FIRST_KEY });
    await waitUntil("the new key", async () => (await readKeyringSealingKeyId(primary)) !== before);
    await cluster.writeKey({ current: SECOND_KEY });
  }

  beforeAll(async () => {
    cluster = await startRelaxedCluster({
      subnet,
      members: 1,
      ...(isEncrypted && { encryptionKey: FIRST_KEY }),
    });
    primary = await initialiseForWriters(cluster, LONG_MS);
    service = await openPrimaryService(cluster);
    writeFileSync(locate("key"), "0123456789abcdef".repeat(4));
    for (const statement of BEFORE_FULL) await primary.sql(statement);
    full = await runJob("backup", buildBackupConfig("11111111"));
    for (const statement of BEFORE_DIFFERENTIAL) await primary.sql(statement);
    if (isEncrypted) await replaceEncryptionKey();
    backedUp = await readChecksums();
    differential = await runJob("backup", buildBackupConfig("22222222", full.path));
  }, 600_000);
  afterAll(async () => {
    service?.close();
    await cluster?.close();
  });

  test("is much smaller than its base, and is reported again by a retried Job", async () => {
    expect(differential.base).toBe(full.path);
    expect(differential.storedBytes).toBeLessThan(full.storedBytes / 3);
    expect(listLeftoverFiles(locate("scratch"))).toEqual([]);
    const retry = { ...buildBackupConfig("22222222", full.path), path: differential.path };
    expect(await runJob("backup", retry)).toEqual(differential);
  });

  test("bootstraps a new cluster as the latest backup", async () => {
    const config = buildRestoreConfig({ path: cluster.intent.clusterId });
    await runJob("restore", config);
    expect((await findFilesContainingText(config.data, TEXT)).length === 0).toBe(isEncrypted);
    const restored = await startRelaxedCluster({
      subnet: subnet + 1,
      members: 1,
      restoredVolume: config.data,
      clusterId: `7d3c1a52-0000-4000-8000-000000000${subnet}`,
      ...(isEncrypted && { encryptionKey: SECOND_KEY }),
    });
    try {
      expect(await readChecksums(await restored.waitForPrimary({ limitMs: LONG_MS }))).toEqual(backedUp);
    } finally {
      await restored.close();
    }
  });

  test("fills the volume of a member that rejoins", async () => {
    const config = buildRestoreConfig({ joins: true });
    await runJob("restore", config);
    expect(await readDatadirChecksums(locate("volume/mysql"), config)).toEqual(backedUp);
  });

  test("is the starting point of a point-in-time recovery", async () => {
    const { clusterId } = cluster.intent;
    const archive = startClusterArchiver(cluster, service, { key: buildCommonConfig().key });
    try {
      await primary.sql("DELETE FROM shop.large WHERE id < 50");
      const expected = await readChecksums();
      const [row] = await primary.sql("SELECT DATE_FORMAT(UTC_TIMESTAMP(6), '%Y-%m-%dT%H:%i:%s.%fZ') at");
      await primary.sql("DELETE FROM shop.large WHERE id < 100");
      await archive.waitForTransactionsOf(primary, LONG_MS);
      const config = buildRestoreConfig({ path: clusterId, to: { time: String(row?.["at"]) } });
      expect((await runJob("restore", config)).path).toBe(differential.path);
      expect(await readDatadirChecksums(locate("volume/mysql"), config)).toEqual(expected);
    } finally {
      await archive.kill();
    }
  });

  test("restores a single database", async () => {
    await primary.sql("DELETE FROM shop.created WHERE id = 1");
    const access = { id: "aaaaaaaa", login: await declareRestoreAccount(cluster, service.port) };
    const clients = await resolveMysqlClientCommands();
    await runJob("databases", { ...buildRestoreConfig({ clients }), ...access, databases: ["shop"] });
    await runJob("exchange", { ...access, step: "take" });
    expect(await readChecksums()).toEqual(backedUp);
  });

  test("restores the cluster in place", async () => {
    await primary.sql("DROP DATABASE shop");
    await runJob("restore", buildRestoreConfig({ data: join(primary.directory, "data"), beside: true }));
    await new InPlaceRestoreDriver(cluster, primary).swap("prepared");
    expect(await readChecksums(await cluster.waitForPrimary({ limitMs: LONG_MS }))).toEqual(backedUp);
  });

  // The manual procedure does not support encryption at rest.
  if (!isEncrypted)
    test("opens in mysqld after the commands in the manual", async () => {
      const steps = [
        [full, "unpack"],
        [differential, "save the merge script"],
        [differential, "merge"],
      ] as const;
      for (const [{ path }, mark] of steps) {
        const commands = readDocCommands(mark, "manual-restore.md").join("\n");
        execFileSync("bash", ["-euo", "pipefail", "-c", commands], { cwd: locate("store", path) });
      }
      const datadir = locate("store", differential.path, "data");
      expect(await readDatadirChecksums(datadir, buildRestoreConfig())).toEqual(backedUp);
    });

  if (!isEncrypted)
    test.each(["c43395c4", "182b52a9"])(
      "is rejected by release %s, which restores its base",
      async (commit) => {
        const program = locate(`${commit}.js`);
        extractCommit(commit, locate(commit));
        await bundleEntryPoint(locate(commit), "backup/main.ts", program);
        await expect(runJob("restore", buildRestoreConfig(), program)).rejects.toThrow("has format 4");
        const { gtids } = await runJob("restore", buildRestoreConfig({ path: full.path }), program);
        expect(gtids).toBe(full.gtids);
      },
    );

  test("keeps its base from being deleted, and every Job reports a base that is lost anyway", async () => {
    const { store } = buildCommonConfig();
    expect(await runJob("delete", { store, path: full.path })).toEqual({ neededBy: [differential.path] });
    renameSync(locate("store", full.path), locate("lost"));
    expect(await runJob("list", { store })).toMatchObject({ differentials: 1, missingBases: [full.path] });
    await expect(runJob("restore", buildRestoreConfig())).rejects.toThrow(`${full.path} is missing`);
    expect(listLeftoverFiles(locate("volume"))).toEqual([]);
    // The in-place restore gave the cluster a new ID, so the default path would be in another folder.
    const config = { ...buildBackupConfig("33333333", full.path), path: `${differential.path}-next` };
    const { base, fullBecause } = await runJob("backup", config);
    expect([base, fullBecause?.reason]).toEqual([undefined, "BaseMissing"]);
  });
});
