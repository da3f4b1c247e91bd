/**
 * Tests the point-in-time recovery Job against real mysqld processes. Exactly the rows committed before the
 * target must be restored, and an unreachable target must be rejected before any data is transferred.
 */
import { cpSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { mkdtemp } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, dirname, join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { BackupJobResult, RestoreTarget } from "../../../../api/wire/backups";
import { formatGtidSet, parseGtidSet, subtractGtidSet, type GtidSet } from "../../../../api/mysql/gtid";
import { BinlogSegmentStore, listSegmentNumbers } from "../../../../workloads/repository/archive/segments";
import { formatCommitTime } from "../../../../workloads/binlog/spool";
import { isIncludedInBackup } from "../../../../workloads/repository/backups/tar";
import type { JobMysqldConfig } from "../../../../workloads/job/mysqld";
import { replayBinlogs } from "../../../../workloads/restore/replay/replay";
import { planBinlogReplay } from "../../../../workloads/restore/replay/planReplay";
import { openBackupStore } from "../../../../workloads/store/open";
import { bundlePodPrograms } from "../../../../scripts/images/bundle";
import {
  buildTestMysqldConfig,
  listLeftoverFiles,
  prepareRestoreJobConfig,
  startBackupJobProcess,
} from "../../../kit/backup/backupJob";
import { prepareMysqlPackage, TESTED_SERIES_FEATURES } from "../../../kit/process/mysqlPackage";
import {
  archiveNewTransactions,
  BinlogHistoryServer,
  removeDirectoryTree,
  storeDatadirAsBackup,
  type BinlogFileTransaction,
  type TestBackupLocation,
} from "../../../kit/backup/historyServer";
import type { BackupJobSuccess } from "../../../kit/backup/jobAssertions";

const CLUSTER = "5e0c1f7a-0000-4000-8000-000000000001";
const KEY = "0123456789abcdef".repeat(4);
const HOUR_US = 3_600 * 1e6;
const PORT = 23_417;
const REPLICATION = {
  skip_networking: "OFF",
  bind_address: "127.0.0.1",
  port: String(PORT),
  server_id: "7",
  auto_generate_certs: "ON", // A replica asks for TLS.
};

let directory = "";
let mysqld: JobMysqldConfig;
let location: TestBackupLocation;
let [first, second]: BinlogHistoryServer[] = [];
/** Every committed transaction, in order. */
let history: readonly BinlogFileTransaction[] = [];
let accident = "";
let wrongDelete = "";
let all: GtidSet;
const servers: BinlogHistoryServer[] = [];

const insert = (from: number, to: number): string[] =>
  Array.from({ length: to - from }, (_, each) => `INSERT INTO app.orders (id) VALUES (${from + each})`);
const last = async (server: BinlogHistoryServer): Promise<string> =>
  (await server.transactions()).at(-1)?.gtid ?? "";

/**
 * Builds a history with two primaries. The first writes orders below 150 and is backed up after 50. The
 * second writes those up to 200, runs a mistaken DELETE and finally drops the table.
 */
beforeAll(async () => {
  await bundlePodPrograms();
  directory = await mkdtemp(join(tmpdir(), "porpoise-moment-"));
  mysqld = buildTestMysqldConfig(directory);
  const store = await openBackupStore({ kind: "directory", path: join(directory, "store") });
  location = { store, clusterId: CLUSTER, key: Buffer.from(KEY, "hex") };
  writeFileSync(join(directory, "key"), KEY);
  const server = (name: string, options: Readonly<Record<string, string>>): BinlogHistoryServer => {
    const created = new BinlogHistoryServer(mysqld, join(directory, name), options);
    servers.push(created);
    return created;
  };
  first = await server("first", REPLICATION).start();
  await first.sql(
    "CREATE DATABASE app",
    "CREATE TABLE app.orders (id INT PRIMARY KEY, seen INT DEFAULT 0)",
    ...insert(0, 50),
  );
  const executed = await first.executedGtids();
  await first.stop();
  await storeDatadirAsBackup(location, first.datadir, executed);
  const isWanted = (path: string): boolean =>
    dirname(path) !== first?.datadir || isIncludedInBackup(basename(path));
  cpSync(first.datadir, join(directory, "copy"), { recursive: true, filter: isWanted });
  await first.start();
  await first.sql(
    ...insert(50, 100),
    "UPDATE app.orders SET seen = 5 WHERE id = 60",
    "UPDATE app.orders SET seen = 0 WHERE id = 60",
    "CREATE USER shop@localhost IDENTIFIED BY 'swordfish'",
    "GRANT ALL ON `app`.* TO shop@localhost",
    "CREATE FUNCTION app.twice(x INT) RETURNS INT DETERMINISTIC RETURN 2 * x",
    "CREATE TRIGGER app.noted BEFORE INSERT ON app.orders FOR EACH ROW SET NEW.seen = 1",
    "CREATE VIEW app.hashed AS SELECT MD5(CONCAT('order ', id)) hash FROM app.orders",
    "CREATE TABLE app.old (id INT PRIMARY KEY) ENGINE=MyISAM",
    "INSERT INTO app.old VALUES (1)",
    "CREATE EVENT app.sweep ON SCHEDULE EVERY 1 SECOND DO DELETE FROM app.orders",
    ...insert(100, 120),
    // A replay must also accept what a privileged session logs as statements.
    "SET SESSION binlog_format=STATEMENT",
    ...insert(120, 125),
    "SET SESSION binlog_format=ROW",
    ...insert(125, 150),
  );
  // The second server catches up like a replica that is about to be promoted.
  await first.sql("CREATE USER repl@'%' IDENTIFIED BY 'x'", "GRANT REPLICATION SLAVE ON *.* TO repl@'%'");
  let known = await archiveNewTransactions(location, first, executed, 20);
  second = await server("second", { server_id: "8" }).start();
  await second.sql(TESTED_SERIES_FEATURES.resetBinlogSql);
  await second.sql(
    `CHANGE REPLICATION SOURCE TO SOURCE_HOST='127.0.0.1', SOURCE_PORT=${PORT}, SOURCE_USER='repl', SOURCE_PASSWORD='x', SOURCE_AUTO_POSITION=1, GET_SOURCE_PUBLIC_KEY=1`,
    "START REPLICA",
    `SELECT WAIT_FOR_EXECUTED_GTID_SET('${formatGtidSet(known)}', 120)`,
    "STOP REPLICA",
    "RESET REPLICA ALL",
  );
  await first.stop();
  await second.sql(...insert(150, 175), "DELETE FROM app.orders WHERE id < 10");
  wrongDelete = await last(second);
  await second.sql(...insert(175, 200), "DROP TABLE app.orders");
  accident = await last(second);
  await second.sql("CREATE TABLE app.later (id INT PRIMARY KEY)");
  known = await archiveNewTransactions(location, second, known, 20);
  all = known;
  history = await second.transactions();
  const at = formatCommitTime((history.at(-1)?.committedMicros ?? 0) + HOUR_US);
  const segments = new BinlogSegmentStore(store, CLUSTER, location.key);
  // A higher number would tell a restore that the last segments are missing.
  const number = Math.max(...listSegmentNumbers(await segments.list()));
  await segments.checkpoints.write({ format: 1, at, gtids: formatGtidSet(all), number });
}, 600_000);

afterAll(async () => {
  for (const server of servers) await server.kill();
  if (process.env["KEEP"] === undefined) await removeDirectoryTree(directory);
});

interface RestoreRequest {
  readonly to: RestoreTarget;
  readonly skipGtids?: string;
  readonly acceptSkipConflicts?: boolean;
  readonly key?: string;
}

const volume = (): string => join(directory, "volume");

async function run(
  request: RestoreRequest,
  fresh = true,
): Promise<{ readonly code: number | null; readonly result: BackupJobResult }> {
  if (fresh) rmSync(volume(), { recursive: true, force: true });
  const store = { kind: "directory", path: join(directory, "store") } as const;
  const jobRequest = { store, path: CLUSTER, key: join(directory, "key"), data: volume(), ...request };
  return startBackupJobProcess(
    directory,
    "restore",
    prepareRestoreJobConfig({ directory, mysqlPackage: prepareMysqlPackage() }, jobRequest),
  ).exit;
}

/** Restores the data and starts it as the first member would, with a binary log and any enabled events. */
async function restored(request: RestoreRequest): Promise<{
  readonly result: BackupJobSuccess;
  readonly server: BinlogHistoryServer;
}> {
  const { code, result } = await run(request);
  expect({ code, result }).toMatchObject({ code: 0 });
  expect(listLeftoverFiles(volume()).sort()).toEqual(["mysql", "restored.json"]);
  const server = await new BinlogHistoryServer(mysqld, join(volume(), "mysql"), {}).start();
  servers.push(server);
  return { result: result as BackupJobSuccess, server };
}

const expectRejection = async (request: RestoreRequest, expectedError: RegExp): Promise<void> => {
  const { code, result } = await run(request);
  expect({ code, result }).toEqual({ code: 1, result: { error: expect.stringMatching(expectedError) } });
  expect(listLeftoverFiles(volume())).toEqual([]);
};

const ids = async (server: BinlogHistoryServer): Promise<number[]> =>
  (await server.sql("SELECT id FROM app.orders ORDER BY id")).map(({ id }) => Number(id));
const range = (from: number, to: number): number[] =>
  Array.from({ length: to - from }, (_, each) => from + each);

test("B2: restoring to before a DROP TABLE recovers all rows and objects written by two primaries", async () => {
  const { result, server } = await restored({ to: { beforeGtid: accident } });
  expect(await ids(server)).toEqual(range(10, 200));
  const before = history[history.findIndex(({ gtid }) => gtid === accident) - 1];
  expect(result.restoredTo).toBe(formatCommitTime(before?.committedMicros ?? 0));
  const expected = subtractGtidSet(
    all,
    parseGtidSet(
      history
        .slice(-2)
        .map(({ gtid }) => gtid)
        .join(","),
    ),
  );
  expect(formatGtidSet(await server.executedGtids())).toBe(formatGtidSet(expected));
  expect(result.gtids).toBe(formatGtidSet(expected));
  expect(await server.sql("SELECT app.twice(4) twice")).toEqual([{ twice: 8 }]);
  expect(await server.sql("SELECT user FROM mysql.user WHERE user IN ('shop', 'porpoise-replay')")).toEqual([
    { user: "shop" },
  ]);
  expect(await server.sql("SELECT COUNT(DISTINCT hash) hashes FROM app.hashed")).toEqual([{ hashes: 190 }]);
  expect(
    await server.sql("SELECT engine engine FROM information_schema.tables WHERE table_name = 'old'"),
  ).toEqual([{ engine: "InnoDB" }]);
  expect(await server.sql("SELECT SUM(seen) seen FROM app.orders")).toEqual([{ seen: "100" }]);
  await server.stop();
});

test("B3: restores to a time between two commits in the same second, and a retry gives the same result", async () => {
  // The commits of the 61st and 62nd orders are less than a second apart.
  const mark = history.findIndex(({ gtid }) => gtid.endsWith(":63"));
  const [one, next] = [history[mark], history[mark + 1]];
  const time = formatCommitTime(one?.committedMicros ?? 0);
  expect((next?.committedMicros ?? 0) - (one?.committedMicros ?? 0)).toBeLessThan(1e6);
  const { result, server } = await restored({ to: { time } });
  expect(await ids(server)).toEqual(range(0, 61));
  expect(result.restoredTo).toBe(time);
  await server.stop();
  expect(await run({ to: { time } }, false)).toMatchObject({ code: 0, result: { restoredTo: time } });
});

test("B4: a target in the idle period after the last commit restores everything", async () => {
  const { server } = await restored({
    to: { time: formatCommitTime((history.at(-1)?.committedMicros ?? 0) + HOUR_US / 2) },
  });
  expect(await server.sql("SHOW TABLES FROM app")).toEqual(
    ["hashed", "later", "old"].map((Tables_in_app) => ({ Tables_in_app })),
  );
  expect(formatGtidSet(await server.executedGtids())).toBe(formatGtidSet(all));
  await server.stop();
});

test("skipGtids omits a mistaken DELETE and marks it as executed", async () => {
  const { server } = await restored({ to: { beforeGtid: accident }, skipGtids: wrongDelete });
  expect(await ids(server)).toEqual(range(0, 200));
  expect(formatGtidSet(await server.executedGtids())).toContain(wrongDelete.slice(0, 36));
  expect(subtractGtidSet(parseGtidSet(wrongDelete), await server.executedGtids()).size).toBe(0);
  await server.stop();
});

test("replays the archive in many batches and leaves no relay logs", async () => {
  const { store, key } = location;
  const { signal } = mysqld;
  const config = {
    store: { kind: "directory", path: "" },
    path: CLUSTER,
    to: { beforeGtid: accident },
    data: "",
  } as const;
  const recovery = await planBinlogReplay(config, { store, key, signal });
  const done: number[] = [];
  const progress = {
    startPhase: () => undefined,
    addBytes: () => undefined,
    setBytes: (bytes: number) => void done.push(bytes),
  };
  const copy = join(directory, "copy");
  const throttle = (): Promise<void> => Promise.resolve();
  await replayBinlogs(copy, {
    ...recovery,
    mysqld,
    dependencies: { progress, signal },
    throttle,
    batchBytes: 1,
  });
  expect(recovery.plan.segments.length).toBeGreaterThan(5);
  expect(done.at(-1)).toBe(recovery.plan.segments.reduce((sum, { bytes }) => sum + bytes, 0));
  expect(listLeftoverFiles(`${copy}.relay`)).toEqual([]);
  const server = await new BinlogHistoryServer(mysqld, copy, {}).start();
  servers.push(server);
  expect(await ids(server)).toEqual(range(10, 200));
  expect(formatGtidSet(await server.executedGtids())).toBe(formatGtidSet(recovery.plan.gtids));
  await server.stop();
});

test("a replay failure reports MySQL's error and the transaction", async () => {
  // An order that was never written cannot be changed.
  const written = history.find(({ gtid }) => gtid.endsWith(":63"))?.gtid ?? "";
  await expectRejection(
    { to: { latest: true }, skipGtids: written, acceptSkipConflicts: true },
    /^binary log replay failed: .*executing transaction '[0-9a-f-]{36}:103'.*Can't find record in 'orders'/,
  );
});

test("B1: reports a missing or corrupt segment, a late target and a wrong key, leaving the volume empty", async () => {
  const segmentFile = join(directory, "store", CLUSTER, "log/0000000003.json");
  renameSync(segmentFile, `${segmentFile}.away`);
  await expectRejection(
    { to: { beforeGtid: accident } },
    /it is missing 20 transactions .* Segment 3 is not in the store/,
  );
  renameSync(`${segmentFile}.away`, segmentFile);

  const { data } = JSON.parse(readFileSync(segmentFile, "utf8")) as { data: string };
  const file = join(directory, "store", CLUSTER, "log", data);
  const good = readFileSync(file);
  const broken = Buffer.from(good);
  broken[100] = ~(broken[100] ?? 0);
  writeFileSync(file, broken);
  await expectRejection(
    { to: { beforeGtid: accident } },
    /^cannot read binary log segment 3: .*\.binlog\.zst is corrupt: its sha256/,
  );
  rmSync(file);
  await expectRejection(
    { to: { beforeGtid: accident } },
    /^the binary log archive is incomplete: .*\.binlog\.zst is missing/,
  );
  writeFileSync(file, good);

  const later = formatCommitTime((history.at(-1)?.committedMicros ?? 0) + 2 * HOUR_US);
  await expectRejection(
    { to: { time: later } },
    /is after the end of the binary log archive: the latest restorable time is/,
  );
  const key = join(directory, "other-key");
  writeFileSync(key, "f".repeat(64));
  await expectRejection(
    { to: { latest: true }, key },
    /is encrypted with key [0-9a-f]{16}, but the supplied key is [0-9a-f]{16}/,
  );
});
