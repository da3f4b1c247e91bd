/**
 * Tests restores between encrypted and unencrypted clusters. Dumps and SQL files adopt the target's
 * encryption setting, a physical backup needs its key, and single databases can be restored into a running
 * cluster.
 */
import { cpSync, mkdirSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { buildBackupPath, type DumpJobConfig, type InitJobConfig } from "../../../../api/wire/backups";
import { isDatadirEncrypted } from "../../../../lib/keyring/volume";
import { LoopbackService } from "../../../kit/applications/service";
import {
  getDirectoryStore,
  prepareBackupJobConfig,
  buildJobEncryptionConfig,
  writeMysqldWrapperScript,
  prepareRestoreJobConfig,
  startBackupJobProcess,
} from "../../../kit/backup/backupJob";
import {
  TEST_MYSQL_ACCOUNTS,
  LoopbackCluster,
  type LoopbackInstance,
  type LoopbackClusterOptions,
} from "../../../kit/process/cluster";
import { waitUntil } from "../../../kit/waits";
import { resolveMysqlClientCommands } from "../../../kit/dumps/clients";
import { declareRestoreAccount } from "../../../kit/backup/restoreLogin";
import { findFilesContainingText } from "../../../kit/backup/plainTextSearch";
import { initialiseCluster, openPrimaryService, startRelaxedCluster } from "../../../kit/loopback/steps";
import { runAsAgent } from "../../../kit/loopback/sessions";

const KEY = "a key that nobody guesses";
const LONG_MS = 300_000;
/** A marker in the rows that must not appear in any file of an encrypted cluster. */
const TEXT = "known-text-0123456789";
const done = { code: 0, result: { path: expect.any(String) as string } };

let encrypted: LoopbackCluster;
let plain: LoopbackCluster;
let service: LoopbackService;
let login = "";
let clients: DumpJobConfig["clients"];

async function open(subnet: number, overrides: LoopbackClusterOptions): Promise<LoopbackCluster> {
  const cluster = await startRelaxedCluster({ subnet, members: 1, ...overrides });
  await initialiseCluster(cluster, LONG_MS);
  return cluster;
}

/** Runs statements as the system account. */
const run = async (cluster: LoopbackCluster, ...statements: readonly string[]) =>
  runAsAgent(await cluster.waitForPrimary(), ...statements);

beforeAll(async () => {
  clients = await resolveMysqlClientCommands();
  encrypted = await open(214, { encryptionKey: KEY });
  service = await openPrimaryService(encrypted);
  const shop = { owner: "retail/shop", name: "shop", present: true, adopt: false, readOnly: false };
  login = await declareRestoreAccount(encrypted, service.port, [{ ...shop, encrypted: true }]);
  await run(
    encrypted,
    "CREATE TABLE shop.notes (id INT PRIMARY KEY, note TEXT) PARTITION BY HASH (id) PARTITIONS 2",
    `INSERT INTO shop.notes VALUES (1, '${TEXT}'), (2, ' /*!80016 ENCRYPTION=''Y'' */')`,
  );
  plain = await open(215, {});
  await run(
    plain,
    "CREATE DATABASE shop",
    "CREATE TABLE shop.notes (id INT PRIMARY KEY, note TEXT)",
    `INSERT INTO shop.notes VALUES (1, '${TEXT}'), (2, ' /*!80016 ENCRYPTION=''Y'' */')`,
  );
}, 900_000);
afterAll(async () => {
  service?.close();
  await plain?.close();
  await encrypted?.close();
});

const jobKeys = (cluster: LoopbackCluster, job: string): object =>
  cluster === encrypted ? { encryption: buildJobEncryptionConfig(encrypted, job) } : {};

/** Takes a backup and returns its path in the cluster's store. */
async function backUp(cluster: LoopbackCluster, method: "backup" | "dump"): Promise<string> {
  const uid = method === "dump" ? "11111111" : "22222222";
  const source = await cluster.waitForPrimary();
  const config = {
    ...prepareBackupJobConfig(cluster, source, {
      store: getDirectoryStore(cluster),
      uid,
      ...jobKeys(cluster, method),
    }),

    clients,
    path: buildBackupPath(cluster.intent.clusterId, new Date(), uid, method === "dump" ? method : "clone"),
  };
  expect(await startBackupJobProcess(cluster.directory, method, config).exit).toMatchObject(done);
  return config.path;
}

/** Restores a backup onto a volume with the encryption settings of `to`. */
async function restoreVolume(to: LoopbackCluster, from: LoopbackCluster, path: string, request: object = {}) {
  const data = join(to.directory, `volume-${path.slice(-8)}-${from.options.subnet}`);
  const config = prepareRestoreJobConfig(to, {
    store: getDirectoryStore(from),
    path,
    data,
    ...jobKeys(to, "restore"),
    ...request,
  });
  return { data, ...(await startBackupJobProcess(to.directory, "restore", { ...config, clients }).exit) };
}

/** Starts a cluster on the restored data with the encryption settings of `to`. */
async function withRestoredCluster<T>(
  to: LoopbackCluster,
  restoredVolume: string,
  check: (first: LoopbackInstance) => Promise<T>,
): Promise<T> {
  const clusterId = "7d3c1a52-0000-4000-8000-000000000216";
  const key = to === encrypted ? { encryptionKey: KEY } : {};
  const cluster = await open(216, { restoredVolume, clusterId, ...key });
  try {
    return await check(await cluster.waitForPrimary());
  } finally {
    await cluster.close();
  }
}

const notes = [{ note: TEXT }, { note: " /*!80016 ENCRYPTION='Y' */" }];
const readNotes = (instance: LoopbackInstance) => instance.sql("SELECT note FROM shop.notes ORDER BY id");
const SELECT_UNENCRYPTED =
  "SELECT name FROM information_schema.innodb_tablespaces WHERE encryption = 'N' AND name NOT IN ('innodb_system', 'innodb_temporary')";

/** Asserts that the rows exist and that no file contains them in plain text. */
async function assertEncrypted(instance: LoopbackInstance): Promise<void> {
  expect(await readNotes(instance)).toEqual(notes);
  expect(await instance.sql(SELECT_UNENCRYPTED)).toEqual([]);
  expect(await findFilesContainingText(join(instance.directory, "data"), TEXT)).toEqual([]);
}

test("a dump of an encrypted cluster loads into both encrypted and unencrypted clusters", async () => {
  const path = await backUp(encrypted, "dump");
  const kept = await restoreVolume(encrypted, encrypted, path);
  expect(kept).toMatchObject(done);
  expect(await findFilesContainingText(kept.data, TEXT)).toEqual([]);
  await withRestoredCluster(encrypted, kept.data, assertEncrypted);
  const opened = await restoreVolume(plain, encrypted, path);
  expect(opened).toMatchObject(done);
  await withRestoredCluster(plain, opened.data, async (first) =>
    expect(await readNotes(first)).toEqual(notes),
  );
});

test("a dump of an unencrypted cluster is encrypted when loaded into an encrypted one", async () => {
  const { data, ...ended } = await restoreVolume(encrypted, plain, await backUp(plain, "dump"));
  expect(ended).toMatchObject(done);
  expect(await isDatadirEncrypted(join(data, "mysql")), "the tablespace with the accounts").toBe(true);
  expect(await findFilesContainingText(data, TEXT)).toEqual([]);
  await withRestoredCluster(encrypted, data, assertEncrypted);
});

test("restoring an encrypted physical backup without its key fails and gives the remedy", async () => {
  const { code, result } = await restoreVolume(plain, encrypted, await backUp(encrypted, "backup"));
  expect({ code, result }).toEqual({
    code: 1,
    result: { error: expect.stringMatching(/data is encrypted at rest\. Set spec.encryption/) },
  });
});

const REFUSED = {
  code: 1,
  result: {
    error: expect.stringContaining("is not encrypted, so its files") as string,
    differences: ["plainFiles"],
  },
};

test("an encrypted cluster refuses to clone an unencrypted one, or to adopt its snapshot", async () => {
  const source = await plain.waitForPrimary();
  const data = join(encrypted.directory, "volume-copied");
  mkdirSync(data);
  const config = {
    ...prepareBackupJobConfig(plain, source, { store: getDirectoryStore(plain), uid: "33333333" }),
    ...jobKeys(encrypted, "copy"),
    data,
  };
  expect(await startBackupJobProcess(encrypted.directory, "clone", config).exit).toEqual(REFUSED);
  expect(readdirSync(data)).toEqual([]);
  cpSync(join(source.directory, "data/mysql/mysql.ibd"), join(data, "mysql/mysql.ibd"));
  const adoption = { ...config, snapshot: "taken", options: {} };
  expect(await startBackupJobProcess(encrypted.directory, "adopt", adoption).exit).toEqual(REFUSED);
});

test("an unencrypted physical backup needs consent, and is then encrypted before clients can connect", async () => {
  await run(
    plain,
    "CREATE TABLESPACE together ADD DATAFILE 'together.ibd'",
    "CREATE TABLE shop.in_it (id INT PRIMARY KEY) TABLESPACE together",
    "SET SESSION sql_mode=''",
    "CREATE TABLE shop.old (at DATETIME NOT NULL DEFAULT '0000-00-00 00:00:00')",
    "INSERT INTO shop.old VALUES ('0000-00-00 00:00:00')",
    "CREATE DATABASE closed",
    "CREATE TABLE closed.t (id INT PRIMARY KEY)",
    "ALTER DATABASE closed READ ONLY = 1",
  );
  const path = await backUp(plain, "backup");
  const refused = await restoreVolume(encrypted, plain, path, { acceptDifferences: ["all"] });
  expect(refused).toMatchObject({
    ...REFUSED,
    result: { ...REFUSED.result, differences: ["all", "plainFiles"] },
  });
  expect(readdirSync(refused.data)).toEqual([]);
  const { data, ...ended } = await restoreVolume(encrypted, plain, path, {
    acceptDifferences: ["plainFiles"],
  });
  expect(ended).toMatchObject(done);
  await withRestoredCluster(encrypted, data, async (first) => {
    await assertEncrypted(first);
    expect(
      await first.sql(
        "SELECT options FROM information_schema.schemata_extensions WHERE schema_name = 'closed'",
      ),
    ).toEqual([{ OPTIONS: "READ ONLY=1" }]);
  });
});

test("a bootstrap removes ENCRYPTION='N' from a dump, and rejects plain tables in handwritten SQL", async () => {
  const folder = join(encrypted.directory, "sql");
  mkdirSync(folder);
  const dump = [
    "-- MySQL dump 10.13  Distrib 9.7.4",
    "CREATE DATABASE `shop` /*!80016 DEFAULT ENCRYPTION='N' */;",
    "USE `shop`;",
    "CREATE TABLE `notes` (",
    "  `id` int PRIMARY KEY, `note` text",
    ") ENGINE=InnoDB /*!80016 ENCRYPTION='N' */;",
    `INSERT INTO \`notes\` VALUES (1,'${TEXT}'),(2,' /*!80016 ENCRYPTION=\\'Y\\' */');`,
  ];
  writeFileSync(join(folder, "shop.sql"), `${dump.join("\n")}\n`);
  const data = join(encrypted.directory, "volume-sql");
  mkdirSync(data);
  const config: InitJobConfig = {
    data,
    options: {},
    database: TEST_MYSQL_ACCOUNTS.app.database,
    owner: TEST_MYSQL_ACCOUNTS.app.username,
    clients,
    sql: [{ title: "ConfigMap sql", folder }],
    encryption: buildJobEncryptionConfig(encrypted, "init"),
    mysqld: [writeMysqldWrapperScript(encrypted.directory, encrypted.mysqlPackage)],
  };
  writeFileSync(join(folder, "written.sql"), "CREATE TABLE shop.own (id INT PRIMARY KEY) ENCRYPTION='N';\n");
  const { result } = await startBackupJobProcess(encrypted.directory, "init", config).exit;
  expect(result.error).toMatch(/written\.sql, line 1: .*encryption/i);
  writeFileSync(join(folder, "written.sql"), "CREATE TABLE mysql.own (id INT PRIMARY KEY);\n");
  const refused = await startBackupJobProcess(encrypted.directory, "init", config).exit;
  expect(refused.result.error).toMatch(/written\.sql, line 1: .*error 168.*another database/);
  rmSync(join(folder, "written.sql"));
  expect(await startBackupJobProcess(encrypted.directory, "init", config).exit).toEqual({
    code: 0,
    result: {},
  });
  expect(await findFilesContainingText(data, TEXT)).toEqual([]);
  await withRestoredCluster(encrypted, data, assertEncrypted);
});

test("a database restored into a running encrypted cluster is encrypted", async () => {
  const path = await backUp(encrypted, "backup");
  await run(encrypted, "DELETE FROM shop.notes");
  const data = join(encrypted.directory, "scratch-databases");
  const jobRequest = { store: getDirectoryStore(encrypted), path, data, ...jobKeys(encrypted, "databases") };
  const config = {
    ...prepareRestoreJobConfig(encrypted, jobRequest),
    id: "aaaaaaaa",
    databases: ["shop"],
    login,
    clients,
  };
  expect(await startBackupJobProcess(encrypted.directory, "databases", config).exit).toMatchObject(done);
  for (const step of ["take", "accept"]) {
    const ended = await startBackupJobProcess(encrypted.directory, "exchange", {
      step,
      id: "aaaaaaaa",
      login,
    }).exit;
    expect(ended.result).toEqual({ refused: [] });
  }
  await assertEncrypted(await encrypted.waitForPrimary());
});

test("re-enables default encryption on a declared database after it is disabled manually", async () => {
  await run(encrypted, "ALTER DATABASE shop ENCRYPTION='N'");
  await waitUntil(
    "the default",
    async () => {
      const [row] = await (await encrypted.waitForPrimary()).sql("SHOW CREATE DATABASE shop");
      return /DEFAULT ENCRYPTION='Y'/.test(JSON.stringify(row));
    },
    120_000,
  );
});
