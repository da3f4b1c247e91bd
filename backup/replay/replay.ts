/**
 * Replays the archive on top of a backup, up to the plan's target. The volume needs space for one batch of
 * binary logs in addition to the data.
 */
import { createWriteStream } from "node:fs";
import { stat, truncate } from "node:fs/promises";
import { join } from "node:path";
import { pipeline } from "node:stream/promises";
import type { ArchivedPiece } from "../../api/wire/archive";
import { parseGtidSet, subtractGtid, unionGtid, EMPTY, type GtidSet } from "../../api/mysql/gtid";
import { POD_ENV } from "../../api/wire/paths";
import { compareSeries, seriesOf } from "../../api/mysql/versions";
import type { Surroundings } from "../copy/backup";
import { diskError } from "../copy/disk";
import { versionOf, type Options, type Program } from "../copy/mysqld";
import type { Pace } from "../copy/pace";
import { Applier } from "./applier";
import type { Plan } from "./plan";
import type { Archive } from "./stored";

const MIB = 2 ** 20;
/** The uncompressed size of a batch. A segment is never split, whatever its size. */
export const BATCH_BYTES = 256 * MIB;

export interface Replay {
  readonly plan: Plan;
  readonly archive: Archive;
  readonly program: Program;
  readonly around: Pick<Surroundings, "progress" | "signal">;
  readonly pace: Pace;
  /** Defaults to REPLAY_BATCH_BYTES. */
  readonly batchBytes?: number;
}

/** Returns the folder for the logs being replayed, next to the data directory. */
export const relayOf = (datadir: string): string => `${datadir}.relay`;

/** Rolls the restored backup forward to the target. After a failure the data is incomplete. */
export async function replay(datadir: string, work: Replay): Promise<void> {
  const { plan, program, around } = work;
  if (plan.pieces.length === 0) return;
  await assertReadable(plan.pieces, program);
  around.progress.phase(
    "replaying",
    plan.pieces.reduce((sum, { bytes }) => sum + bytes, 0),
  );
  const folder = relayOf(datadir);
  const options = { ...plan.base.manifest.options, ...memory(process.env) };
  const applier = await Applier.start(program, { datadir, folder, options, skip: plan.skipped });
  try {
    for (let done = 0; done < plan.pieces.length;) done = await replayBatch(applier, folder, done, work);
    await applier.stop();
  } catch (error) {
    around.signal.throwIfAborted();
    throw error;
  } finally {
    await applier.kill();
  }
}

/** @throws Error if a newer MySQL series wrote any segment, since this mysqld may not understand it */
async function assertReadable(pieces: readonly ArchivedPiece[], program: Program): Promise<void> {
  const own = await versionOf(program);
  const newer = pieces.find(({ version }) => compareSeries(seriesOf(version), seriesOf(own)) > 0);
  if (newer)
    throw new Error(
      `the binary logs since ${newer.firstCommit} are from MySQL ${newer.version}, but the target runs ${own}. Restore with the newer version, or to an earlier time`,
    );
}

/** The buffer pool gets half of the Job's memory, minus what mysqld and this process need otherwise. */
function memory({ [POD_ENV.memory]: limit }: Readonly<Record<string, string | undefined>>): Options {
  const pool = Math.floor((Number(limit ?? 0) / 2 - 256 * MIB) / MIB);
  return pool > 64 ? { innodb_buffer_pool_size: `${pool}M` } : {};
}

/** @returns the total number of segments replayed so far */
async function replayBatch(applier: Applier, folder: string, from: number, work: Replay): Promise<number> {
  const { plan, batchBytes = BATCH_BYTES } = work;
  const { pieces } = plan;
  const logs: string[] = [];
  let [to, unpacked] = [from, 0];
  for (; to < pieces.length && unpacked < batchBytes; to += 1) {
    const name = `log.${String(to - from + 1).padStart(6, "0")}`;
    unpacked += await fetchPiece(join(folder, name), to, work);
    logs.push(name);
  }
  const { progress } = work.around;
  const bytesOf = (part: readonly ArchivedPiece[]): number => part.reduce((sum, { bytes }) => sum + bytes, 0);
  const [before, own] = [bytesOf(pieces.slice(0, from)), bytesOf(pieces.slice(from, to))];
  await applier.apply(logs, gtidsOf(pieces.slice(from, to), plan), (part) =>
    progress.at(before + Math.floor(part * own)),
  );
  return to;
}

/** Returns the segments' transactions, excluding any after the target. */
function gtidsOf(pieces: readonly ArchivedPiece[], { gtids }: Plan): GtidSet {
  const all = pieces.map((piece) => parseGtidSet(piece.gtids)).reduce(unionGtid, EMPTY);
  return subtractGtid(all, subtractGtid(all, gtids));
}

/** @returns the size of the written file */
async function fetchPiece(
  file: string,
  at: number,
  { plan, archive, around, pace }: Replay,
): Promise<number> {
  const piece = plan.pieces[at] as ArchivedPiece;
  try {
    await pipeline(archive.open(piece), createWriteStream(file), { signal: around.signal });
  } catch (error) {
    around.signal.throwIfAborted();
    throw diskError(error) ?? (await archive.explain(piece, error));
  }
  await pace(piece.bytes);
  if (at === plan.pieces.length - 1 && plan.end !== undefined) await truncate(file, plan.end);
  return (await stat(file)).size;
}
