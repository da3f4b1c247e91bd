/**
 * Tests the dump Job against real mysqld processes. A database with every kind of object must be restored
 * unchanged, both into a new cluster and into a plain mysqld with the commands in docs/dumps.md and
 * docs/manual-restore.md. A dump taken under write load must be consistent.
 */
import { execFileSync } from "node:child_process";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createConnection, type Connection } from "mysql2/promise";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { buildBackupPath, type DumpJobConfig } from "../../../../api/wire/backups";
import { parseBackupManifest } from "../../../../workloads/repository/catalog/manifest";
import {
  getDirectoryStore,
  prepareBackupJobConfig,
  listLeftoverFiles,
  prepareRestoreJobConfig,
  startBackupJobProcess,
} from "../../../kit/backup/backupJob";
import { unlockSqlAccounts } from "../../../kit/backup/copiedAccounts";
import {
  LoopbackCluster,
  connectAsApplication,
  LOOPBACK_PORTS,
  type LoopbackInstance,
} from "../../../kit/process/cluster";
import { waitUntil } from "../../../kit/waits";
import { resolveMysqlClientCommands } from "../../../kit/dumps/clients";
import {
  readContentsWithChecksums,
  BIT_EXACT_VALUES_SQL,
  type DatabaseContents,
} from "../../../kit/dumps/contents";
import { buildMysqlServerCommands, DumpSourceServer } from "../../../kit/dumps/servers";
import { createShopFixture } from "../../../kit/dumps/shop";
import { readDocCommands } from "../../../samples/docCommands";
import { initialiseCluster, startRelaxedCluster } from "../../../kit/loopback/steps";
import { expectJobFailure, expectJobSuccess } from "../../../kit/backup/jobAssertions";
import { openConnection } from "../../../kit/process/query";
import { getAgentLogin } from "../../../kit/process/podSetup";

const KEY = "0123456789abcdef".repeat(4);
const MIB = 2 ** 20;
const NEW_ID = "7d3c1a52-0000-4000-8000-000000000071";
const EVENTS =
  "SELECT event_schema db, event_name name, status status FROM information_schema.events ORDER BY 1, 2";

let cluster: LoopbackCluster;
let primary: LoopbackInstance;
let source: LoopbackInstance;
let clients: DumpJobConfig["clients"];

const getStore = () => getDirectoryStore(cluster);

async function contents(instance: LoopbackInstance, database: string): Promise<DatabaseContents> {
  const connection = await openConnection({ ...getAgentLogin(instance.directory), database });
  return readContentsWithChecksums(connection).finally(() => connection.destroy());
}

beforeAll(async () => {
  clients = await resolveMysqlClientCommands();
  cluster = await startRelaxedCluster({ subnet: 71, members: 2 });
  await initialiseCluster(cluster, 300_000);
  await waitUntil("the application's account", async () => {
    primary = await cluster.waitForPrimary();
    (await connectAsApplication(primary.host)).destroy();
    return true;
  });
  const admin = await primary.connectAsAgent();
  await createShopFixture(admin);
  for (const statement of [
    ...BIT_EXACT_VALUES_SQL,
    // This database is loaded before the database that its view depends on.
    "CREATE DATABASE `a-b c`",
    "CREATE VIEW `a-b c`.people AS SELECT id, name, shop.twice(id) doubled FROM shop.customers",
    "CREATE EVENT shop.off ON SCHEDULE EVERY 1 DAY DISABLE DO DO 1",
    "CREATE TABLE app.left_side (id INT PRIMARY KEY)",
    "CREATE TABLE app.right_side (id INT PRIMARY KEY)",
    "CREATE ROLE reader",
    "GRANT SELECT ON shop.* TO reader",
    "CREATE USER joe IDENTIFIED BY 'Joe''s-1' DEFAULT ROLE reader",
    "GRANT EXECUTE ON FUNCTION shop.twice TO joe",
    // MySQL keeps privileges on dropped objects, but rejects the GRANT statements that would restore them.
    "CREATE USER ann",
    "CREATE TABLE shop.gone (a INT, b INT)",
    "CREATE TABLE shop.narrowed (a INT, b INT)",
    "GRANT SELECT, INSERT (b) ON shop.gone TO ann WITH GRANT OPTION",
    "GRANT SELECT (a, b), INSERT (b) ON shop.narrowed TO ann",
    "DROP TABLE shop.gone",
    "ALTER TABLE shop.narrowed DROP COLUMN b",
  ])
    await admin.query(statement);
  admin.destroy();
  source = cluster.instances.find((each) => each !== primary) ?? primary;
}, 600_000);
afterAll(() => cluster.close());

const dumpJob = (uid: string, overrides: Partial<DumpJobConfig> = {}) => {
  const path = buildBackupPath(cluster.intent.clusterId, new Date(), uid, "dump");
  const config = {
    ...prepareBackupJobConfig(cluster, source, { store: getStore(), uid }),
    path,
    clients,
    ...overrides,
  };
  return { config, job: startBackupJobProcess(cluster.directory, "dump", config) };
};

/** Counts complete and incomplete pairs of rows that were committed together. */
const PAIRS = `SELECT (SELECT COUNT(*) FROM app.left_side l JOIN app.right_side r USING (id)) pairs,
  (SELECT COUNT(*) FROM app.left_side l LEFT JOIN app.right_side r USING (id) WHERE r.id IS NULL) +
  (SELECT COUNT(*) FROM app.right_side r LEFT JOIN app.left_side l USING (id) WHERE l.id IS NULL) alone`;

/** Commits pairs of rows until `until` returns true. Returns the number of acknowledged pairs. */
async function writePairs(until: () => boolean): Promise<number> {
  const app = await connectAsApplication(primary.host);
  let id = 0;
  for (; !until(); id += 1) {
    await app.query("START TRANSACTION");
    await app.query(`INSERT INTO app.left_side VALUES (${id})`);
    await app.query(`INSERT INTO app.right_side VALUES (${id})`);
    await app.query("COMMIT");
  }
  app.destroy();
  return id;
}

describe("an encrypted dump of all databases", () => {
  const key = (): string => join(cluster.directory, "key");
  let path = "";

  test("is taken from a replica under write load", async () => {
    writeFileSync(key(), KEY);
    let isFinished = false;
    const writing = writePairs(() => isFinished);
    const { config, job } = dumpJob("11111111", { key: key() });
    const result = await expectJobSuccess(job).finally(() => (isFinished = true));
    path = result.path;
    expect(await writing).toBeGreaterThan(0);
    expect(listLeftoverFiles(join(getStore().path, path)).sort()).toEqual([
      "accounts.0000.sql.zst",
      "databases",
      "grants.0000.sql.zst",
      "manifest.json",
      "structure.0000.sql.zst",
    ]);
    expect([listLeftoverFiles(config.scratch), listLeftoverFiles(join(cluster.directory, "tmp"))]).toEqual([
      [],
      [],
    ]);
    const text = readFileSync(join(getStore().path, path, "manifest.json"), "utf8");
    expect(() => parseBackupManifest(path, text)).toThrow(/describes a logical backup \(SQL dump\)/);
  });

  test("bootstraps a new cluster with identical contents", async () => {
    const data = join(cluster.directory, "volume");
    const config = prepareRestoreJobConfig(cluster, {
      store: getStore(),
      path,
      data,
      key: key(),
      holdEvents: false,
    });
    await expectJobSuccess(startBackupJobProcess(cluster.directory, "restore", { ...config, clients }));
    expect(listLeftoverFiles(data).sort()).toEqual(["mysql", "restored.json"]);
    const restored = await startRelaxedCluster({
      subnet: 81,
      members: 2,
      restoredVolume: data,
      clusterId: NEW_ID,
    });
    try {
      await restored.waitForPrimary({ ready: 1, limitMs: 300_000 });
      await restored.putIntent({ initialised: true });
      await restored.waitForVoters(
        restored.instances.map(({ name }) => name),
        400_000,
      );
      const first = await restored.waitForPrimary({ limitMs: 120_000 });
      const second = restored.instances.find((each) => each !== first) ?? first;
      for (const member of [first, second]) {
        // Events are disabled on a replica.
        const events = member === first ? {} : { events: [] };
        const actual = { ...(await contents(member, "shop")), ...events };
        expect(actual).toEqual({ ...(await contents(primary, "shop")), ...events });
        expect(await member.sql("SELECT * FROM `a-b c`.people ORDER BY id LIMIT 1")).toEqual([
          { id: 1, name: "", doubled: 2 },
        ]);
      }
      const [pairs] = await first.sql(PAIRS);
      expect(Number(pairs?.["pairs"])).toBeGreaterThan(0);
      expect(Number(pairs?.["alone"])).toBe(0);
      await assertAccounts(first);
    } finally {
      await restored.close();
    }
  });

  test("loads into a plain mysqld with the documented commands", async () => {
    const lines = readDocCommands("load encrypted", "manual-restore.md");
    await inPlainServer(path, lines, async (connection) => {
      expect(await readContentsWithChecksums(connection)).toEqual(await contents(primary, "shop"));
      const [rows] = await connection.query(PAIRS);
      expect(rows).toEqual([{ pairs: expect.any(Number), alone: 0 }]);
    });
  });
});

describe("a dump of selected databases", () => {
  let onePath = "";

  test("contains only the selected database and loads without the others", async () => {
    const { config, job } = dumpJob("22222222", { databases: ["shop"] });
    ({ path: onePath } = await expectJobSuccess(job));
    expect(listLeftoverFiles(join(getStore().path, config.path, "databases"))).toEqual(["shop.0000.sql.zst"]);
    const lines = ["load all", "load one"].flatMap((mark) => readDocCommands(mark, "dumps.md"));
    await inPlainServer(config.path, lines, async (connection) => {
      expect(await readContentsWithChecksums(connection)).toEqual(await contents(primary, "shop"));
      const [rows] = await connection.query("SHOW DATABASES WHERE `Database` NOT LIKE '%s%'");
      expect(rows).toEqual([]);
    });
  });

  test("stores large tables in parts of their own, which load with the documented commands", async () => {
    // The statistics decide which tables are large, so a few rows are enough.
    const large = ["one", "two", "three"];
    const admin = await openConnection({ ...getAgentLogin(primary.directory), database: "shop" });
    for (const table of large) {
      await admin.query(`CREATE TABLE ${table} (id INT PRIMARY KEY, name CHAR(36)) STATS_AUTO_RECALC=0`);
      await admin.query(`INSERT INTO ${table} VALUES (1, UUID()), (2, UUID())`);
    }
    await admin.query("SET sql_log_bin=0");
    await admin.query(
      "UPDATE mysql.innodb_table_stats SET clustered_index_size = 5000 WHERE table_name IN (?)",
      [large],
    );
    admin.destroy();
    const { config, job } = dumpJob("22222223", {
      databases: ["shop"],
      source: { instance: primary.name, host: primary.host, port: LOOPBACK_PORTS.mysql, serves: "primary" },
    });
    await expectJobSuccess(job);
    expect(listLeftoverFiles(join(getStore().path, config.path, "databases"))).toHaveLength(
      2 * large.length + 1,
    );
    const lines = ["load all", "load one"].flatMap((mark) => readDocCommands(mark, "dumps.md"));
    await inPlainServer(config.path, lines, async (connection) => {
      expect(await readContentsWithChecksums(connection)).toEqual(await contents(primary, "shop"));
    });
    await primary.sql(`DROP TABLE ${large.map((table) => `shop.${table}`).join(", ")}`);
    const data = join(cluster.directory, "sections");
    const restore = prepareRestoreJobConfig(cluster, { store: getStore(), path: config.path, data, clients });
    await expectJobSuccess(startBackupJobProcess(cluster.directory, "restore", restore));
  }, 600_000);

  test("can be fetched from a volume with the documented commands", () => {
    const [programs, fetched] = ["kubectl", "fetched"].map((each) => join(cluster.directory, each));
    for (const folder of [programs, fetched]) mkdirSync(String(folder));
    // The store stands in for the pod's /backups mount.
    const kubectl = `#!/bin/bash\n[ "$1" = delete ] || exec cat "\${@: -1}"\n`;
    writeFileSync(join(String(programs), "kubectl"), kubectl, { mode: 0o755 });
    const env = {
      ...process.env,
      PATH: `${programs}:${process.env["PATH"]}`,
      DUMP: join(getStore().path, onePath),
    };
    const lines = readDocCommands("volume fetch", "dumps.md").join("\n");
    execFileSync("bash", ["-euo", "pipefail", "-c", lines], { cwd: fetched, env });
    expect(listLeftoverFiles(String(fetched)).sort()).toEqual(
      listLeftoverFiles(join(getStore().path, onePath)).sort(),
    );
  });

  test("reports an unknown database and lists the existing ones", async () => {
    const { config, job } = dumpJob("33333333", { databases: ["shop", "sales"] });
    await expectJobFailure(job, /^database sales does not exist\. Available databases: a-b c, app, shop$/);
    expect([
      listLeftoverFiles(join(getStore().path, config.path)),
      listLeftoverFiles(config.scratch),
    ]).toEqual([[], []]);
  });
});

test("a dump fails promptly, names the source and leaves no files when the source crashes", async () => {
  const { config, job } = dumpJob("44444444", { bytesPerSecond: MIB });
  await job.waitForPhase("copying");
  const killed = performance.now();
  process.kill(await source.mysqldPid(), "SIGKILL");
  await expectJobFailure(job, new RegExp(`^failed to clone ${source.name}: `));
  expect(performance.now() - killed).toBeLessThan(60_000);
  expect([listLeftoverFiles(join(getStore().path, config.path)), listLeftoverFiles(config.scratch)]).toEqual([
    [],
    [],
  ]);
});

/** Asserts that user-created accounts have their passwords and privileges once they are unlocked. */
async function assertAccounts(restored: LoopbackInstance): Promise<void> {
  for (const account of ["joe@'%'", "legacy@'10.%'", "reader@'%'", "app@'%'"]) {
    const grants = `SHOW GRANTS FOR ${account}`;
    expect(await restored.sql(grants)).toEqual(await primary.sql(grants));
  }
  expect(await restored.sql("SHOW GRANTS FOR ann@'%'")).toEqual(
    ["USAGE ON *.*", "SELECT (`a`) ON `shop`.`narrowed`"].map((privilege) => ({
      "Grants for ann@%": `GRANT ${privilege} TO \`ann\`@\`%\``,
    })),
  );
  await unlockSqlAccounts(restored);
  const joe = { host: restored.host, port: LOOPBACK_PORTS.mysql, user: "joe", password: "Joe's-1" };
  const connection = await createConnection({ ...joe, ssl: { rejectUnauthorized: false } });
  const [rows] = await connection.query("SELECT shop.twice(COUNT(*)) twice FROM shop.`group`");
  connection.destroy();
  expect(rows).toEqual([{ twice: 2 }]);
  expect(await restored.sql(EVENTS)).toEqual([
    { db: "shop", name: "forget", status: "ENABLED" },
    { db: "shop", name: "off", status: "DISABLED" },
  ]);
}

/** Runs documented commands in a backup's directory against an empty server. */
async function inPlainServer(
  path: string,
  lines: readonly string[],
  check: (connection: Connection) => Promise<void>,
): Promise<void> {
  const server = await DumpSourceServer.start(buildMysqlServerCommands("/usr/sbin/mysqld"));
  try {
    const programs = join(cluster.directory, `programs-${path.slice(-8)}`);
    mkdirSync(programs);
    // The password is empty, so skip the prompt.
    const client = `exec ${clients?.mysql?.join(" ") ?? ""} --no-defaults --socket="${server.socket}" "\${@/--password/--skip-password}"`;
    writeFileSync(join(programs, "mysql"), `#!/bin/bash\n${client}\n`, { mode: 0o755 });
    const env = { ...process.env, PATH: `${programs}:${process.env["PATH"]}`, KEY };
    const cwd = join(getStore().path, path);
    execFileSync("bash", ["-euo", "pipefail", "-c", lines.join("\n")], { cwd, env });
    const connection = await server.connect("shop");
    await check(connection);
    connection.destroy();
  } finally {
    await server.close();
  }
}
