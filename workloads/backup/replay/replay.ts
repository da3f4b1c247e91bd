/**
 * Replays the archive on top of a backup, up to the plan's target. The volume needs space for one batch of
 * binary logs in addition to the data.
 */
import { createWriteStream } from "node:fs";
import { stat, truncate } from "node:fs/promises";
import { join } from "node:path";
import { pipeline } from "node:stream/promises";
import type { ArchiveSegment } from "../../../api/wire/archive";
import {
  parseGtidSet,
  subtractGtidSet,
  unionGtidSets,
  EMPTY_GTID_SET,
  type GtidSet,
} from "../../../api/mysql/gtid";
import { POD_ENV } from "../../../api/wire/paths";
import { compareSeries, getMysqlSeriesName } from "../../../api/mysql/versions";
import type { BackupJobDependencies } from "../physical/backup";
import { translateDiskError } from "../physical/diskErrors";
import { readMysqldBinaryVersion, type JobMysqldOptions, type JobMysqldConfig } from "../physical/mysqld";
import type { ByteRateLimiter } from "../physical/rateLimiter";
import { BinlogApplier } from "./applier";
import type { PointInTimeRecoveryPlan } from "./plan";
import type { StoredBinlogArchive } from "./storedArchive";

const MIB = 2 ** 20;
/** The uncompressed size of a batch. A segment is never split, whatever its size. */
export const REPLAY_BATCH_BYTES = 256 * MIB;

export interface BinlogReplayOptions {
  readonly plan: PointInTimeRecoveryPlan;
  readonly archive: StoredBinlogArchive;
  readonly program: JobMysqldConfig;
  readonly around: Pick<BackupJobDependencies, "progress" | "signal">;
  readonly pace: ByteRateLimiter;
  /** Defaults to REPLAY_BATCH_BYTES. */
  readonly batchBytes?: number;
}

/** Returns the folder for the logs being replayed, next to the data directory. */
export const getReplayLogDirectory = (datadir: string): string => `${datadir}.relay`;

/** Rolls the restored backup forward to the target. After a failure the data is incomplete. */
export async function replayBinlogs(datadir: string, context: BinlogReplayOptions): Promise<void> {
  const { plan, program, around } = context;
  if (plan.pieces.length === 0) return;
  await assertReadable(plan.pieces, program);
  around.progress.phase(
    "replaying",
    plan.pieces.reduce((sum, { bytes }) => sum + bytes, 0),
  );
  const folder = getReplayLogDirectory(datadir);
  const options = { ...plan.base.manifest.options, ...buildMemoryOptions(process.env) };
  const applier = await BinlogApplier.start(program, { datadir, folder, options, skip: plan.skipped });
  try {
    for (let done = 0; done < plan.pieces.length;) done = await replayBatch(applier, folder, done, context);
    await applier.stop();
  } catch (error) {
    around.signal.throwIfAborted();
    throw error;
  } finally {
    await applier.kill();
  }
}

/** @throws Error if a newer MySQL series wrote any segment, since this mysqld may not understand it */
async function assertReadable(pieces: readonly ArchiveSegment[], program: JobMysqldConfig): Promise<void> {
  const own = await readMysqldBinaryVersion(program);
  const newer = pieces.find(
    ({ version }) => compareSeries(getMysqlSeriesName(version), getMysqlSeriesName(own)) > 0,
  );
  if (newer)
    throw new Error(
      `the binary logs since ${newer.firstCommit} are from MySQL ${newer.version}, but the target runs ${own}. Restore with the newer version, or to an earlier time`,
    );
}

/** The buffer pool gets half of the Job's memory, minus what mysqld and this process need otherwise. */
function buildMemoryOptions({
  [POD_ENV.memory]: limit,
}: Readonly<Record<string, string | undefined>>): JobMysqldOptions {
  const pool = Math.floor((Number(limit ?? 0) / 2 - 256 * MIB) / MIB);
  return pool > 64 ? { innodb_buffer_pool_size: `${pool}M` } : {};
}

/** @returns the total number of segments replayed so far */
async function replayBatch(
  applier: BinlogApplier,
  folder: string,
  from: number,
  context: BinlogReplayOptions,
): Promise<number> {
  const { plan, batchBytes = REPLAY_BATCH_BYTES } = context;
  const { pieces } = plan;
  const logs: string[] = [];
  let [to, unpacked] = [from, 0];
  for (; to < pieces.length && unpacked < batchBytes; to += 1) {
    const name = `log.${String(to - from + 1).padStart(6, "0")}`;
    unpacked += await downloadSegment(join(folder, name), to, context);
    logs.push(name);
  }
  const { progress } = context.around;
  const bytesOf = (part: readonly ArchiveSegment[]): number =>
    part.reduce((sum, { bytes }) => sum + bytes, 0);
  const [before, own] = [bytesOf(pieces.slice(0, from)), bytesOf(pieces.slice(from, to))];
  await applier.apply(logs, collectTargetGtids(pieces.slice(from, to), plan), (part) =>
    progress.at(before + Math.floor(part * own)),
  );
  return to;
}

/** Returns the segments' transactions, excluding any after the target. */
function collectTargetGtids(pieces: readonly ArchiveSegment[], { gtids }: PointInTimeRecoveryPlan): GtidSet {
  const all = pieces.map((segment) => parseGtidSet(segment.gtids)).reduce(unionGtidSets, EMPTY_GTID_SET);
  return subtractGtidSet(all, subtractGtidSet(all, gtids));
}

/** @returns the size of the written file */
async function downloadSegment(
  file: string,
  at: number,
  { plan, archive, around, pace }: BinlogReplayOptions,
): Promise<number> {
  const segment = plan.pieces[at] as ArchiveSegment;
  try {
    await pipeline(archive.open(segment), createWriteStream(file), { signal: around.signal });
  } catch (error) {
    around.signal.throwIfAborted();
    throw translateDiskError(error) ?? (await archive.explain(segment, error));
  }
  await pace(segment.bytes);
  if (at === plan.pieces.length - 1 && plan.end !== undefined) await truncate(file, plan.end);
  return (await stat(file)).size;
}
