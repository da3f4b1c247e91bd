/**
 * Backs up a replica by volume snapshot and restores it, both as taken and to a later point in time. Copying
 * a frozen mysqld's files simulates the snapshot. Substituting later binary logs simulates logs that were
 * flushed ahead of InnoDB.
 */
import { execFileSync } from "node:child_process";
import { readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { buildBackupPath, type RestoreJobConfig } from "../../../../api/wire/backups";
import type { SnapshotJobConfig } from "../../../../api/wire/snapshots";
import { containsGtidSet, parseGtidSet } from "../../../../api/mysql/gtid";
import { LoopbackService } from "../../../kit/applications/service";
import { startClusterArchiver, ArchiverProcess } from "../../../kit/backup/archiveJob";
import {
  getDirectoryStore,
  prepareBackupJobConfig,
  prepareRestoreJobConfig,
  startBackupJobProcess,
  type BackupJobProcess,
} from "../../../kit/backup/backupJob";
import { LoopbackCluster, type LoopbackInstance } from "../../../kit/process/cluster";
import { waitUntil } from "../../../kit/waits";
import { UniqueIdWriter } from "../../../kit/clients/loopbackWriters";
import { freezeProcess } from "../../../kit/faults/freeze";
import { initialiseForWriters, openPrimaryService, startRelaxedCluster } from "../../../kit/loopback/steps";
import { expectJobSuccess } from "../../../kit/backup/jobAssertions";

const SUBNET = 93;
const NEW_ID = "7d3c1a52-0000-4000-8000-000000000193";
const ROWS = 150;
/** These statements get a GTID but change nothing in InnoDB. */
const NO_OP_STATEMENTS = [
  "DROP USER IF EXISTS nobody",
  "DROP TABLE IF EXISTS app.nothing",
  "FLUSH PRIVILEGES",
];

let cluster: LoopbackCluster;
let source: LoopbackInstance;
let service: LoopbackService;
let archive: ArchiverProcess;

beforeAll(async () => {
  cluster = await startRelaxedCluster({ subnet: SUBNET, members: 3 });
  const primary = await initialiseForWriters(cluster, 300_000);
  source = cluster.instances.find((each) => each !== primary) ?? primary;
  service = await openPrimaryService(cluster);
  archive = startClusterArchiver(cluster, service);
});
afterAll(async () => {
  await archive?.kill();
  service?.close();
  await cluster.close();
});

interface BinlogEntry {
  readonly gtid: string;
  /** True for a writer's row, false for a transaction of the agent. */
  readonly isRow: boolean;
}

/** Lists the transactions in the source's binary logs, in order. */
async function listLoggedTransactions(): Promise<readonly BinlogEntry[]> {
  const all: { gtid: string; isRow: boolean }[] = [];
  for (const { Log_name: file } of await source.sql("SHOW BINARY LOGS"))
    for (const { Info } of await source.sql(`SHOW BINLOG EVENTS IN '${String(file)}'`)) {
      const gtid = /GTID_NEXT= '([^']+)'/.exec(String(Info))?.[1];
      const last = all.at(-1);
      if (gtid !== undefined) all.push({ gtid, isRow: false });
      else if (last && String(Info).includes("(app.ids)")) last.isRow = true;
    }
  return all;
}

const getVolumePath = ({ directory }: LoopbackInstance): string => join(directory, "data");
const copy = (from: string, to: string): void => void execFileSync("cp", ["-a", from, to]);

/** Copies the volume while mysqld is frozen and returns the copy's path. */
async function takeSnapshot(name: string): Promise<string> {
  const taken = join(cluster.directory, name);
  const pid = await source.mysqldPid();
  await freezeProcess(pid);
  try {
    copy(getVolumePath(source), taken);
  } finally {
    process.kill(pid, "SIGCONT");
  }
  return taken;
}

/** Replaces a snapshot's binary logs with the current ones. */
function bringLogsAhead(taken: string): void {
  const logs = (volume: string): string[] =>
    readdirSync(join(volume, "mysql")).filter((file) => file.startsWith("binlog."));
  for (const file of logs(taken)) rmSync(join(taken, "mysql", file));
  for (const file of logs(getVolumePath(source)))
    copy(join(getVolumePath(source), "mysql", file), join(taken, "mysql", file));
}

async function countRestoredRows(volume: string, subnet: number): Promise<number> {
  const restored = await startRelaxedCluster({
    subnet,
    members: 1,
    restoredVolume: volume,
    clusterId: NEW_ID,
  });
  try {
    const primary = await restored.waitForPrimary({ ready: 1, limitMs: 300_000 });
    const [rows] = await primary.sql("SELECT COUNT(*) found FROM app.ids");
    return Number(rows?.["found"]);
  } finally {
    await restored.close();
  }
}

test("a snapshot restores exactly its own transactions when its binary logs are ahead, and supports PITR", async () => {
  const primary = await cluster.waitForPrimary({ limitMs: 300_000 });
  await archive.waitForState("that archiving has started", ({ problem }) => problem === undefined);
  const writers = [1, 2, 3, 4].map((each) => new UniqueIdWriter(cluster, `w${each}`));
  const written = (): number => writers.reduce((sum, { acks }) => sum + acks.length, 0);
  for (const rows of [ROWS / 3, (2 * ROWS) / 3, ROWS]) {
    await waitUntil("some rows", () => written() > rows);
    for (const statement of NO_OP_STATEMENTS) await primary.sql(statement);
  }
  const taken = await takeSnapshot("taken");
  const reached = written();
  await waitUntil("more rows", () => written() > reached + ROWS);
  await Promise.all(writers.map((writer) => writer.stop()));
  bringLogsAhead(taken);
  const [volume, later] = ["volume", "later"].map((name) => join(cluster.directory, name)) as [
    string,
    string,
  ];
  for (const each of [volume, later]) copy(taken, each);

  const store = getDirectoryStore(cluster);
  const config: SnapshotJobConfig = {
    ...prepareBackupJobConfig(cluster, source, { store, uid: "33333333", scratch: taken }),
    path: buildBackupPath(cluster.intent.clusterId, new Date(), "33333333", "snapshot"),
    snapshot: "monday",
    takenOf: source.name,
  };
  const { gtids = "" } = await expectJobSuccess(startBackupJobProcess(cluster.directory, "snapshot", config));
  const held = parseGtidSet(gtids);
  const all = await listLoggedTransactions();
  const isHeld = all.map(({ gtid }) => containsGtidSet(held, parseGtidSet(gtid)));
  const end = isHeld.lastIndexOf(true) + 1;
  expect(isHeld.indexOf(false)).toBe(end);
  const countRows = (part: readonly BinlogEntry[]): number => part.filter(({ isRow }) => isRow).length;
  expect(countRows(all) - countRows(all.slice(0, end))).toBeGreaterThan(ROWS / 2);

  const { path } = config;
  const restore = (data: string, overrides: Partial<RestoreJobConfig> = {}): BackupJobProcess =>
    startBackupJobProcess(
      cluster.directory,
      "restore",
      prepareRestoreJobConfig(cluster, { store, path, data, snapshot: data, ...overrides }),
    );
  await expectJobSuccess(restore(volume));
  expect(readdirSync(volume).sort()).toEqual(["mysql", "restored.json"]);
  expect(await countRestoredRows(volume, SUBNET + 1)).toBe(countRows(all.slice(0, end)));

  const last = parseGtidSet(all.map(({ gtid }) => gtid).join(","));
  const isArchived = (): boolean => containsGtidSet(parseGtidSet(archive.lastCheckpoint?.gtids ?? ""), last);
  await waitUntil("all is archived", isArchived, 120_000);
  await expectJobSuccess(restore(later, { to: { latest: true } }));
  expect(await countRestoredRows(later, SUBNET + 1)).toBe(written());
}, 1_200_000);
