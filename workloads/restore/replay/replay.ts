/**
 * Replays the archive on top of a backup, up to the plan's target. The next batch of binary logs is
 * downloaded while one is applied, so the volume needs space for two in addition to the data.
 */
import { availableParallelism } from "node:os";
import type { ArchiveSegment } from "../../../api/wire/archive";
import {
  parseGtidSet,
  subtractGtidSet,
  unionGtidSets,
  EMPTY_GTID_SET,
  type GtidSet,
} from "../../../api/mysql/gtid";
import type { PartialRestoreConfig } from "../../../api/wire/restore";
import { POD_ENV } from "../../../api/wire/paths";
import { compareSeries, getMysqlSeriesName } from "../../../api/mysql/versions";
import { translateDiskError } from "../../job/diskErrors";
import { readMysqldBinaryVersion, type JobMysqldConfig } from "../../job/mysqld";
import type { ByteRateLimiter } from "../../job/rateLimiter";
import { BinlogApplier, type BinlogApplierOptions } from "./applier";
import type { PointInTimeRecoveryPlan } from "./plan";
import type { RelayLogFolder } from "./relayLogFolder";
import { buildReplaySizeOptions, getSkippedKeyBytes } from "./sizing";
import { SkipCheckingApplier } from "./skip/checkingApplier";
import type { StoredBinlogArchive } from "../../repository/archive/storedArchive";
import type { BackupJobDependencies } from "../../job/dependencies";
import type { DataOptions } from "../../../api/mysql/dataOptions";
import { reportFindings } from "../../job/differences";
import { splitIntoOptionRuns } from "./optionRuns";

const MIB = 2 ** 20;
/** The uncompressed size of a batch. A segment is never split, whatever its size. */
export const REPLAY_BATCH_BYTES = 128 * MIB;

const UNRECORDED_OPTIONS_WARNING =
  "The backup has no record of the source's options, so the replay used this cluster's. If spec.config was different on the source, restore into a cluster with the source's values.";

export interface BinlogReplayOptions {
  readonly plan: PointInTimeRecoveryPlan;
  readonly archive: StoredBinlogArchive;
  readonly mysqld: JobMysqldConfig;
  readonly dependencies: Pick<BackupJobDependencies, "progress" | "signal">;
  readonly throttle: ByteRateLimiter;
  /** Which tables are checked for conflicts with skipped transactions. By default, a conflict in any is an error. */
  readonly request?: Partial<
    Pick<PartialRestoreConfig, "databases" | "selection" | "acceptSkipConflicts" | "acceptDifferences">
  >;
  /** The target cluster's options, which stand in if the backup has no record of the source's. */
  readonly assumedOptions?: DataOptions;
  /** Defaults to REPLAY_BATCH_BYTES. */
  readonly batchBytes?: number;
}

/** Returns the folder for the logs being replayed, next to the data directory. */
export const getReplayLogDirectory = (datadir: string): string => `${datadir}.relay`;

/** Rolls the restored backup forward to the target. After a failure the data is incomplete. */
export async function replayBinlogs(datadir: string, context: BinlogReplayOptions): Promise<void> {
  const { plan, mysqld, dependencies } = context;
  if (plan.segments.length === 0) return;
  await assertSegmentsReadable(plan.segments, mysqld);
  const [first] = splitIntoOptionRuns(plan, context.assumedOptions);
  const applier = await BinlogApplier.start(
    mysqld,
    buildApplierInput(datadir, first?.options, plan.skippedGtids),
  );
  try {
    await replayOptionRuns(applier, datadir, context);
    await applier.stop();
  } catch (error) {
    dependencies.signal.throwIfAborted();
    throw error;
  } finally {
    await applier.kill();
  }
}

export const buildApplierInput = (
  datadir: string,
  options: DataOptions | undefined,
  skipGtids = EMPTY_GTID_SET,
): BinlogApplierOptions => ({
  datadir,
  relayLogFolder: getReplayLogDirectory(datadir),
  skipGtids,
  options: {
    ...options,
    ...buildReplaySizeOptions(Number(process.env[POD_ENV.memory]) || 0, availableParallelism()),
  },
});

type BatchApplier = Pick<BinlogApplier, "apply" | "query">;

/**
 * @param applier runs with the options of the first run, and is left running with those of the last
 * @param filter passes the changes on to `applier`, and may leave some out
 */
export async function replayOptionRuns(
  applier: BinlogApplier,
  datadir: string,
  context: BinlogReplayOptions,
  filter: BatchApplier = applier,
): Promise<void> {
  const { plan, mysqld, dependencies } = context;
  const { logs } = applier;
  const totalBytes = plan.segments.reduce((sum, { bytes }) => sum + bytes, 0);
  dependencies.progress.startPhase("replaying", totalBytes);
  if ((plan.segments[0]?.dataOptions ?? plan.base.manifest.dataOptions) === undefined)
    dependencies.progress.warn?.(UNRECORDED_OPTIONS_WARNING);
  const runs = splitIntoOptionRuns(plan, context.assumedOptions);
  const checking = plan.skippedGtids.size > 0 ? await addSkipCheck(filter, logs, context) : undefined;
  let appliedBytes = 0;
  for (const [index, { options, segments }] of runs.entries()) {
    if (index > 0) await applier.restart(mysqld, buildApplierInput(datadir, options));
    const part = { ...plan, segments, stopOffset: index === runs.length - 1 ? plan.stopOffset : undefined };
    await replayBatches(checking ?? filter, logs, { ...context, plan: part }, appliedBytes);
    appliedBytes += segments.reduce((sum, { bytes }) => sum + bytes, 0);
  }
  reportFindings(checking?.listFindings() ?? [], context.request ?? {}, dependencies.progress);
}

async function addSkipCheck(
  applier: BatchApplier,
  folder: RelayLogFolder,
  context: BinlogReplayOptions,
): Promise<SkipCheckingApplier> {
  const { plan, request = {}, dependencies } = context;
  const [server] = await applier.query("SELECT @@lower_case_table_names folding");
  return new SkipCheckingApplier(applier, {
    skippedGtids: plan.skippedGtids,
    scope: { databases: request.databases, tables: request.selection?.tables },
    acceptsConflicts: request.acceptSkipConflicts === true,
    ignoresCase: Number(server?.["folding"]) !== 0,
    maxKeyBytes: getSkippedKeyBytes(Number(process.env[POD_ENV.memory]) || 0),
    folder,
    signal: dependencies.signal,
  });
}

/** @throws Error if a newer MySQL series wrote any segment, since this mysqld may not understand it */
export async function assertSegmentsReadable(
  segments: readonly ArchiveSegment[],
  mysqld: JobMysqldConfig,
): Promise<void> {
  const serverVersion = await readMysqldBinaryVersion(mysqld);
  const newer = segments.find(
    ({ version }) => compareSeries(getMysqlSeriesName(version), getMysqlSeriesName(serverVersion)) > 0,
  );
  if (newer)
    throw new Error(
      `the binary logs since ${newer.firstCommit} are from MySQL ${newer.version}, but the target runs ${serverVersion}. Restore with the newer version, or to an earlier time`,
    );
}

/** Consecutive segments and the files that hold them. */
interface DownloadedBatch {
  readonly segments: readonly ArchiveSegment[];
  readonly files: readonly string[];
}

/** No download is in progress when this returns or throws. */
export async function replayBatches(
  applier: Pick<BinlogApplier, "apply">,
  folder: RelayLogFolder,
  context: Omit<BinlogReplayOptions, "mysqld">,
  earlierBytes = 0,
): Promise<void> {
  const { plan, dependencies } = context;
  const failure = new AbortController();
  const signal = AbortSignal.any([dependencies.signal, failure.signal]);
  const download = (from: number) =>
    downloadBatch(folder, from, { ...context, dependencies: { ...dependencies, signal } });
  let next = download(0);
  try {
    for (let [downloaded, appliedBytes] = [0, earlierBytes]; downloaded < plan.segments.length;) {
      const { segments, files } = await next;
      downloaded += segments.length;
      next = download(downloaded);
      next.catch(() => undefined); // The error is thrown when the batch's turn comes.
      const storedBytes = segments.reduce((sum, { bytes }) => sum + bytes, 0);
      await applier.apply(files, collectTargetGtids(segments, plan), (fraction) =>
        dependencies.progress.setBytes(appliedBytes + Math.floor(fraction * storedBytes)),
      );
      appliedBytes += storedBytes;
    }
  } finally {
    failure.abort();
    await next.catch(() => undefined);
  }
}

async function downloadBatch(
  folder: RelayLogFolder,
  from: number,
  context: Omit<BinlogReplayOptions, "mysqld">,
): Promise<DownloadedBatch> {
  const { plan, batchBytes = REPLAY_BATCH_BYTES } = context;
  const files: string[] = [];
  for (let [at, unpacked] = [from, 0]; at < plan.segments.length && unpacked < batchBytes; at += 1) {
    const name = `segment.${at}`;
    unpacked += await downloadSegment(folder, name, at, context);
    files.push(name);
  }
  return { segments: plan.segments.slice(from, from + files.length), files };
}

/** Returns the segments' transactions, excluding any after the target. */
function collectTargetGtids(
  segments: readonly ArchiveSegment[],
  { gtids }: PointInTimeRecoveryPlan,
): GtidSet {
  const all = segments.map((segment) => parseGtidSet(segment.gtids)).reduce(unionGtidSets, EMPTY_GTID_SET);
  return subtractGtidSet(all, subtractGtidSet(all, gtids));
}

/** @returns the size of the written file */
async function downloadSegment(
  folder: RelayLogFolder,
  name: string,
  at: number,
  { plan, archive, dependencies, throttle }: Omit<BinlogReplayOptions, "mysqld">,
): Promise<number> {
  const segment = plan.segments[at] as ArchiveSegment;
  const length = at === plan.segments.length - 1 ? plan.stopOffset : undefined;
  let bytes: number;
  try {
    bytes = await folder.write(name, archive.openSegment(segment), { signal: dependencies.signal, length });
  } catch (error) {
    dependencies.signal.throwIfAborted();
    throw translateDiskError(error) ?? (await archive.explainReadError(segment, error));
  }
  await throttle(segment.bytes);
  return bytes;
}
