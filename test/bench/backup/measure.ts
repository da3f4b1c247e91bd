/** The measurements of `make bench-backup`, which run in sequence on one cluster. */
import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import {
  countGtids,
  parseGtidSet,
  containsGtidSet,
  subtractGtidSet,
  unionGtidSets,
  EMPTY_GTID_SET,
} from "../../../api/mysql/gtid";
import { formatThrownValue } from "../../kit/errors";
import { printProgressLine, runTimedStep } from "../../kit/command/terminal";
import { ArchiverProcess } from "../../kit/backup/archiveJob";
import { TEST_MYSQL_ACCOUNTS, LOOPBACK_PORTS, type LoopbackInstance } from "../../kit/process/instance";
import { waitUntil } from "../../kit/waits";
import { queryExecutedGtidText } from "../../kit/process/checksums";
import { runWriteLoad } from "../cost/load";
import type { BackupMeasurements } from "./results";
import { getPrimaryConnectionOptions, type BackupBenchmarkCluster } from "./cluster";
import { formatPhases, profileJob } from "./jobProfile";

const WRITERS = 8;
const MAX_ATTEMPTS = 5;
const WINDOW = { warmUpMs: 500, durationMs: 5_000 };
/** The number of measurement windows without a backup: half before it and half after it. */
const BASELINE_WINDOWS = 6;
/**
 * The number of windows to measure during backups, and the maximum number of backups to run. On a busy
 * machine, a backup may finish before any window does.
 */
const DURING_BACKUP = { windows: 8, backups: 3 };
const ARCHIVE_TIMEOUT_MS = 300_000;
const CATCH_UP_TIMEOUT_MS = 600_000;

type TransferMeasurements = Pick<
  BackupMeasurements,
  "cp" | "backup" | "restore" | "backupPeakBytes" | "restorePeakBytes"
>;

export async function measureBackupAndRestore(
  subject: BackupBenchmarkCluster,
  rounds: number,
): Promise<TransferMeasurements> {
  const measurements = { cp: [], backup: [], restore: [], backupPeakBytes: [], restorePeakBytes: [] } as {
    readonly [Name in keyof TransferMeasurements]: number[];
  };
  for (let round = 1; round <= rounds; round += 1) {
    const { job, path } = subject.backUp(`1000000${round}`, { unlimited: true });
    const backup = await runTimedStep(`backup, round ${round}`, () => profileJob(job));
    const restore = await runTimedStep(`restore, round ${round}`, () => profileJob(subject.restore(path)));
    for (const [what, { result, durationMs, peakBytes }] of [
      ["backup", backup],
      ["restore", restore],
    ] as const) {
      measurements[what].push((1_000 * result.dataBytes) / durationMs);
      measurements[`${what}PeakBytes`].push(peakBytes);
    }
    measurements.cp.push(await runTimedStep(`cp, round ${round}`, () => measureFileCopy(subject)));
    printProgressLine(`backup: ${formatPhases(backup)}; restore: ${formatPhases(restore)}`);
    await deleteBackupData(subject);
  }
  return measurements;
}

const run = promisify(execFile);

/** Copies the restored data, which nothing writes to, and flushes it to disk. Returns bytes per second. */
async function measureFileCopy({ restoreDirectory, cluster }: BackupBenchmarkCluster): Promise<number> {
  const copy = join(cluster.directory, "copy");
  const from = performance.now();
  await run("cp", ["-r", restoreDirectory, copy]);
  await run("sync", ["-f", copy]);
  const ms = performance.now() - from;
  const { stdout } = await run("du", ["-sb", copy]);
  await rm(copy, { recursive: true });
  return (1_000 * Number(stdout.split("\t")[0])) / ms;
}

/** The disk is too small to keep the data of every round. */
async function deleteBackupData({ restoreDirectory, store }: BackupBenchmarkCluster): Promise<void> {
  await rm(restoreDirectory, { recursive: true, force: true });
  await rm(store.path, { recursive: true, force: true });
}

export async function measureBackupWriteImpact(
  subject: BackupBenchmarkCluster,
): Promise<Pick<BackupMeasurements, "baselineCommitRates" | "backupCommitRates">> {
  const baselineCommitRates: number[] = [];
  const backupCommitRates: number[] = [];
  const measureBaseline = async (): Promise<void> => {
    for (let n = 0; n < BASELINE_WINDOWS / 2; n += 1)
      baselineCommitRates.push(await measureCommitRate(subject));
  };
  await runTimedStep("measuring writes before the backup", measureBaseline);
  await runTimedStep("measuring writes during a backup", async () => {
    for (let n = 1; n <= DURING_BACKUP.backups && backupCommitRates.length < DURING_BACKUP.windows; n += 1) {
      const windows = DURING_BACKUP.windows - backupCommitRates.length;
      backupCommitRates.push(...(await measureWritesDuringBackup(subject, `2000000${n}`, windows)));
    }
  });
  await runTimedStep("measuring writes after the backup", measureBaseline);
  await deleteBackupData(subject);
  return { baselineCommitRates, backupCommitRates };
}

/**
 * Returns commits per second for up to `windows` windows that fall entirely within one backup. The backup is
 * then cancelled, because the writers can starve it of CPU on two cores.
 */
async function measureWritesDuringBackup(
  subject: BackupBenchmarkCluster,
  uid: string,
  windows: number,
): Promise<number[]> {
  const { job } = subject.backUp(uid);
  let isRunning = true;
  const backup = profileJob(job).finally(() => (isRunning = false));
  backup.catch(() => undefined); // The error is rethrown below.
  const measurements: number[] = [];
  while (isRunning && measurements.length < windows) {
    const perSecond = await measureCommitRate(subject);
    if (isRunning) measurements.push(perSecond);
  }
  if (!isRunning) await backup;
  job.child.kill("SIGTERM");
  await job.exit;
  return measurements;
}

/**
 * Returns commits per second. Retries if the machine is too busy to connect all writers, because a partial
 * load would give a misleading result.
 */
async function measureCommitRate(
  subject: BackupBenchmarkCluster,
  durationMs = WINDOW.durationMs,
): Promise<number> {
  const ca = readFileSync(subject.ca, "utf8");
  for (let tries = 1; ; tries += 1) {
    try {
      const load = { ...getPrimaryConnectionOptions(subject), ca, writers: WRITERS, ...WINDOW, durationMs };
      return (await runWriteLoad(load)).commitsPerSecond;
    } catch (error) {
      if (tries === MAX_ATTEMPTS) throw error;
      printProgressLine(`${formatThrownValue(error)}; retrying`);
    }
  }
}

/** Archives `seconds` of client writes, then replays them onto an earlier backup. */
export async function measureArchiveReplayRates(
  subject: BackupBenchmarkCluster,
  seconds: number,
): Promise<Pick<BackupMeasurements, "writeRates" | "replayRates">> {
  const { cluster, primary } = subject;
  const { job, path } = subject.backUp("30000001");
  const base = await runTimedStep("taking the base backup", () => profileJob(job));
  const archive = ArchiverProcess.start({
    directory: join(cluster.directory, "archive"),
    storeParentDirectory: cluster.directory,
    tls: subject.certificates,
    clusterId: cluster.intent.clusterId,
    password: TEST_MYSQL_ACCOUNTS.system.password,
    intervalMs: 5_000,
    source: { host: primary.host, port: LOOPBACK_PORTS.mysql },
    port: LOOPBACK_PORTS.mysql,
  });
  try {
    const written = await runTimedStep("writing while binary logs are archived", () =>
      measureCommitRate(subject, 1_000 * seconds),
    );
    const executedGtids = parseGtidSet(await queryExecutedGtidText(primary));
    const isArchived = (): boolean =>
      containsGtidSet(parseGtidSet(archive.lastCheckpoint?.gtids ?? ""), executedGtids);
    await runTimedStep("archiving the remaining transactions", () =>
      waitUntil("the archive to catch up", isArchived, ARCHIVE_TIMEOUT_MS),
    );
    await archive.stop();
    const all = archive.segments
      .map(({ gtids }) => parseGtidSet(gtids))
      .reduce(unionGtidSets, EMPTY_GTID_SET);
    const count = countGtids(subtractGtidSet(all, parseGtidSet(base.result.gtids ?? "")));
    const restore = await runTimedStep("restoring to the latest transaction", () =>
      profileJob(subject.restore(path, { latest: true })),
    );
    const { replaying } = restore.phasesMs;
    if (replaying === undefined)
      throw new Error("the binary log replay was too short to measure; increase ARCHIVE_S");
    printProgressLine(`${count} transactions; ${formatPhases(restore)}`);
    return { writeRates: [written], replayRates: [(1_000 * count) / replaying] };
  } finally {
    await archive.kill();
    await deleteBackupData(subject);
  }
}

/**
 * Counts the rows missing from the replica and compares the table checksums. The writers must have stopped.
 */
export async function compareReplicaWithPrimary({
  primary,
  replica,
}: BackupBenchmarkCluster): Promise<{ readonly lost: number; readonly divergent: number }> {
  const all = parseGtidSet(await queryExecutedGtidText(primary));
  const hasAll = async (): Promise<boolean> =>
    containsGtidSet(parseGtidSet(await queryExecutedGtidText(replica)), all);
  await waitUntil("the replica to catch up with the primary", hasAll, CATCH_UP_TIMEOUT_MS);
  const [onPrimary, onReplica] = await Promise.all([summariseLoad(primary), summariseLoad(replica)]);
  return {
    lost: Math.max(0, onPrimary.rows - onReplica.rows),
    divergent: onPrimary.checksum === onReplica.checksum ? 0 : 1,
  };
}

async function summariseLoad(server: LoopbackInstance) {
  const [count] = await server.sql("SELECT COUNT(*) n FROM app.porpoise_load");
  const sum = await server.sql("CHECKSUM TABLE app.porpoise_load");
  return { rows: Number(count?.["n"]), checksum: JSON.stringify(sum) };
}
