/**
 * A volume is rolled back or root resets the binary logs, so mysqld assigns the same GTIDs to different
 * transactions, or the store loses segments. Real agent, mysqld, archiver and Jobs: every restore returns a state
 * that existed, or is refused.
 */
import { cp, rename, rm } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { containsGtidSet, parseGtidSet } from "../../../../api/mysql/gtid";
import { formatSegmentNumber } from "../../../../api/wire/archive";
import type { RestoreTarget } from "../../../../api/wire/backups";
import {
  COPIED_DATA_MYSQLD_OPTIONS,
  JobMysqld,
  buildJobMysqldConfig,
} from "../../../../workloads/job/mysqld";
import { startClusterArchiver, ArchiverProcess } from "../../../kit/backup/archiveJob";
import {
  getDirectoryStore,
  prepareRestoreJobConfig,
  startBackupJobProcess,
} from "../../../kit/backup/backupJob";
import { LoopbackCluster, type LoopbackInstance } from "../../../kit/process/cluster";
import { resetBinaryLogs } from "../../../kit/process/resetBinaryLogs";
import { waitUntil } from "../../../kit/waits";
import { queryExecutedGtidText } from "../../../kit/process/checksums";
import { initialiseCluster, startRelaxedCluster } from "../../../kit/loopback/steps";
import { takeTestBackup } from "../../../kit/backup/jobAssertions";

const LIMIT_MS = 120_000;

let cluster: LoopbackCluster;
let primary: LoopbackInstance;
let archive: ArchiverProcess | undefined;
/** Holds the rows `early` and nothing else. */
let firstBackup = "";

const store = () => getDirectoryStore(cluster);

beforeAll(async () => {
  cluster = await startRelaxedCluster({ subnet: 144, members: 1 });
  primary = await initialiseCluster(cluster, LIMIT_MS);
  await primary.sql("CREATE DATABASE shop");
  await primary.sql("CREATE TABLE shop.notes (label VARCHAR(20), n INT, PRIMARY KEY (label, n))");
  await insert("early", 3);
  firstBackup = await takeTestBackup(cluster, primary, { uid: "11111111" });
});
afterAll(async () => {
  await archive?.kill();
  await cluster.close();
});

async function insert(label: string, count: number): Promise<void> {
  for (let n = 0; n < count; n += 1) await primary.sql(`INSERT INTO shop.notes VALUES ('${label}', ${n})`);
}

/** Runs the archiver until it has everything. @returns its last report */
async function archiveAll() {
  const startedAt = new Date().toISOString();
  const running = startClusterArchiver(cluster, primary);
  archive = running;
  const state = await running.waitForState("that it works", ({ problem }) => problem === undefined);
  await waitUntil("everything is archived", () => (running.lastCheckpoint?.at ?? "") > startedAt, LIMIT_MS);
  expect(await running.stop()).toBe(0);
  return state;
}

/**
 * Inserts two rows and archives them.
 * @returns the new segments. The first holds the rows, and the agent's write probe may add more.
 */
async function archiveRows(label: string) {
  const known = archive!.segments.length;
  await insert(label, 2);
  await archiveAll();
  return archive!.segments.slice(known);
}

async function whileStopped(work: (volume: string, copy: string) => Promise<void>): Promise<void> {
  await primary.terminate();
  await work(join(primary.directory, "data"), join(cluster.directory, "volume-copy"));
  await primary.start();
  await cluster.waitForPrimary({ limitMs: LIMIT_MS });
}

const copyVolume = () => whileStopped((volume, copy) => cp(volume, copy, { recursive: true }));

/** Rolls the volume back, then writes until every abandoned GTID has been used again. */
async function rollBackAndWrite(label: string): Promise<void> {
  const abandoned = parseGtidSet(await queryExecutedGtidText(primary));
  await whileStopped(async (volume, copy) => {
    await rm(volume, { recursive: true });
    await rename(copy, volume);
  });
  await insert(label, 40);
  expect(containsGtidSet(parseGtidSet(await queryExecutedGtidText(primary)), abandoned)).toBe(true);
}

/** @returns the number of restored rows by label, or the Job's error */
async function restore(to: RestoreTarget | undefined, path = cluster.intent.clusterId) {
  const data = join(cluster.directory, "restored");
  await rm(data, { recursive: true, force: true });
  const config = prepareRestoreJobConfig(cluster, { store: store(), path, data, to });
  const { result } = await startBackupJobProcess(cluster.directory, "restore", config).exit;
  if ("error" in result) return result.error;
  const server = await JobMysqld.start(
    buildJobMysqldConfig(config, AbortSignal.timeout(LIMIT_MS)),
    join(data, "mysql"),
    COPIED_DATA_MYSQLD_OPTIONS,
  );
  try {
    const rows = await server.query("SELECT label, COUNT(*) count FROM shop.notes GROUP BY label");
    return Object.fromEntries(rows.map(({ label, count }) => [label, Number(count)]));
  } finally {
    await server.kill();
  }
}

test("starts a new timeline although the GTID counter has caught up, and restores each side of the fork", async () => {
  await archiveAll();
  await copyVolume();
  await insert("abandoned", 10);
  const time = new Date(Date.now() + 1).toISOString();
  expect((await archiveAll()).gap, "a restart is not a fork").toBeUndefined();

  await rollBackAndWrite("real");
  const { gap } = await archiveAll();
  expect(await restore({ latest: true })).toEqual(expect.stringMatching(/Timeline 2 needs a backup/));
  expect(gap?.fork).toEqual({ timeline: 2, cause: "diverged" });

  const newBackup = await takeTestBackup(cluster, primary, { uid: "22222222" });
  await insert("later", 5);
  const state = await archiveAll();
  expect(state.gap).toBeUndefined();
  expect(state.needs).toEqual([firstBackup, newBackup]);
  expect(await restore({ latest: true })).toEqual({ early: 3, real: 40, later: 5 });
  expect(await restore({ time })).toEqual({ early: 3, abandoned: 10 });
});

test("does not combine the archive with a backup of abandoned transactions that were never archived", async () => {
  await archiveAll();
  await copyVolume();
  await insert("unarchived", 10);
  const abandonedBackup = await takeTestBackup(cluster, primary, { uid: "33333333" });

  await rollBackAndWrite("kept");
  expect((await archiveAll()).gap, "the archive itself has not forked").toBeUndefined();
  const rows = await restore({ latest: true });
  expect(rows).toMatchObject({ early: 3, kept: 40 });
  expect(rows).not.toHaveProperty("unarchived");
  expect(await restore(undefined)).toMatch(/is not on the current timeline/);
  expect(await restore({ latest: true }, abandonedBackup)).toMatch(/does not belong to timeline/);
});

test("reports a lost segment, archives the newest one again, and restores on each side of the hole", async () => {
  await archiveAll();
  await takeTestBackup(cluster, primary, { uid: "44444444" });
  await archiveRows("before");
  const [within, after] = [await archiveRows("within"), await archiveRows("after")];
  const { folder } = archive!;
  for (const { data } of within) await rm(join(folder, data));
  for (const { number } of after) await rm(join(folder, `${formatSegmentNumber(number)}.json`));

  const { gap, to: time } = await archiveAll();
  const [firstMissing, { number, gtids }] = [within[0].number, after[0]];
  expect(gap).toMatchObject({ firstMissing, number });
  const archivedAgain = archive!.segments.find((segment) => segment.number === number);
  expect(containsGtidSet(parseGtidSet(archivedAgain?.gtids ?? ""), parseGtidSet(gtids))).toBe(true);

  await takeTestBackup(cluster, primary, { uid: "55555555" });
  await insert("newest", 2);
  const state = await archiveAll();
  expect([state.gap, state.hole?.firstMissing]).toEqual([undefined, firstMissing]);
  expect(await restore({ latest: true })).toMatchObject({ before: 2, within: 2, after: 2, newest: 2 });
  const earlier = await restore({ time });
  expect(earlier).toMatchObject({ before: 2 });
  expect(earlier).not.toHaveProperty("within");
});

test("starts a new timeline when root resets the binary logs, and restores each side of the reset", async () => {
  await archiveAll();
  const base = await takeTestBackup(cluster, primary, { uid: "66666666" });
  const running = (archive = startClusterArchiver(cluster, primary));
  await insert("archived", 3);
  const time = new Date(Date.now() + 1).toISOString();
  await waitUntil("the rows to be archived", () => (running.lastCheckpoint?.at ?? "") > time, LIMIT_MS);
  const { term } = await primary.status();
  const agent = await primary.agentPid();
  process.kill(agent, "SIGSTOP");
  await insert("unseen", 4);
  await resetBinaryLogs(primary);
  await insert("reused", 5);
  const timeAfterReset = new Date().toISOString();
  process.kill(agent, "SIGCONT");
  await cluster.waitForPrimary({ above: term, limitMs: LIMIT_MS });
  await insert("repaired", 6);
  await running.waitForState("a new timeline", ({ gap }) => gap?.fork !== undefined);
  expect(await restore({ latest: true })).toMatch(/Timeline \d needs a backup/);
  expect(await restore({ time: timeAfterReset })).toEqual(expect.any(String));

  const all = { archived: 3, unseen: 4, reused: 5, repaired: 6 };
  const differential = await takeTestBackup(cluster, primary, { uid: "77777777", base });
  await insert("last", 2);
  await running.waitForTransactionsOf(primary);
  expect(await restore(undefined, differential)).toMatchObject(all);
  expect(await restore({ latest: true })).toMatchObject({ ...all, last: 2 });
  expect(await restore({ latest: true }, base)).toMatch(/does not belong to timeline/);
  const earlier = await restore({ time });
  expect(earlier).toMatchObject({ archived: 3 });
  expect(earlier).not.toHaveProperty("unseen");
  expect(await running.stop()).toBe(0);
});

test("starts a new timeline if the pod is killed before its agent notices the reset", async () => {
  await archiveAll();
  process.kill(await primary.agentPid(), "SIGSTOP");
  await resetBinaryLogs(primary);
  await insert("unnoticed", 3);
  await primary.kill();
  await primary.start();
  await cluster.waitForPrimary({ limitMs: LIMIT_MS });
  expect((await archiveAll()).gap?.fork).toBeDefined();
  expect(await restore({ latest: true })).toMatch(/Timeline \d needs a backup/);
  await takeTestBackup(cluster, primary, { uid: "88888888" });
  await archiveRows("final");
  expect(await restore({ latest: true })).toMatchObject({ unnoticed: 3, final: 2 });
});
