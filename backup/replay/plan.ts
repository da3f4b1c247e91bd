/**
 * Plans a point-in-time recovery: it selects a backup and the segments after it, and checks that they reach
 * the target without a gap. The server's applier skips a missing segment silently, so the check uses GTID
 * sets before any data is downloaded.
 */
import type { ArchivedPiece } from "../../api/wire/archive";
import type { RestoreTarget } from "../../api/wire/backups";
import { errorText } from "../../api/kinds/errorText";
import {
  containsGtid,
  countGtid,
  EMPTY,
  formatGtidSet,
  parseGtidSet,
  subtractGtid,
  type GtidSet,
} from "../../api/mysql/gtid";
import type { FoundBackup } from "../copy/storedBackups";
import { knownAfter } from "../binlogs/beginning";
import { timeOf } from "../binlogs/spool";
import { firstPlace, stretchesOf, type History } from "./history";
import { assertWhole } from "./holes";
import { parseMoment } from "./moment";
import { findTarget, knownTransactions, type Target } from "./target";
import { describeFork, isOfTimeline, selectTimeline, timelinesOf, type TimelineHistory } from "./timelines";

export interface Plan {
  readonly base: FoundBackup;
  /** The exact set that the server must have executed at the end. */
  readonly gtids: GtidSet;
  /** The segments to replay, in order. Empty if the backup itself is the target. */
  readonly pieces: readonly ArchivedPiece[];
  /** The offset in the last segment's uncompressed data at which to stop. Absent if all of it is replayed. */
  readonly end?: number;
  /** Transactions that are marked as executed before the replay, so that they are never applied. */
  readonly skipped: GtidSet;
  /** The commit time of the last transaction. Absent if that transaction is only in the backup. */
  readonly restoredTo?: string;
}

export interface Wish {
  readonly to: RestoreTarget;
  /** The transactions to skip. */
  readonly skip: GtidSet;
}

/** The backups from which a recovery may start. */
export interface Shelf {
  /** Oldest first. */
  readonly paths: readonly string[];
  read(path: string): Promise<FoundBackup | Unusable>;
}

export interface Unusable {
  /** A complete clause that names the backup. */
  readonly problem: string;
  /** Set if the backup is merely too new, which an error reports only for the oldest backup. */
  readonly reason?: "afterTarget";
}

/** @throws Error explaining why the target is unreachable and what can be restored instead */
export async function planRestore(history: History, shelf: Shelf, wish: Wish): Promise<Plan> {
  const timelines = await timelinesOf(history);
  try {
    return await planWithin(selectTimeline(timelines, wish.to), shelf, wish);
  } catch (cause) {
    const fork = describeFork(timelines);
    throw fork === undefined ? cause : new Error(`${errorText(cause)}. ${fork}`, { cause });
  }
}

async function planWithin(history: TimelineHistory, shelf: Shelf, wish: Wish): Promise<Plan> {
  const target = await findTarget(history, wish.to);
  const unknown = subtractGtid(wish.skip, await knownTransactions(history));
  if (unknown.size > 0)
    throw new Error(`cannot skip ${formatGtidSet(unknown)}: not found in the binary log archive`);
  const base = await chooseBase(history, shelf, { ...wish, target });
  return planFrom(history, base, { ...wish, target });
}

interface Aim extends Wish {
  readonly target: Target;
}

/** Chooses the newest suitable backup, which leaves the least to replay. */
async function chooseBase(timeline: TimelineHistory, { paths, read }: Shelf, aim: Aim): Promise<FoundBackup> {
  const refused: Unusable[] = [];
  for (const path of [...paths].reverse()) {
    const found = await read(path);
    if ("problem" in found) {
      refused.push(found);
      continue;
    }
    const rejection = unfit(found, aim) ?? (await historyMismatch(timeline, found, aim));
    if (rejection === undefined) return found;
    refused.push(rejection);
  }
  const oldest = refused.at(-1);
  if (oldest === undefined)
    throw new Error("the store has no backup of this cluster to start the recovery from");
  const others = refused.slice(0, -1).filter(({ reason }) => reason !== "afterTarget");
  const problems = [oldest, ...others.slice(0, SHOWN)].map(({ problem }) => problem);
  throw new Error(
    `no backup can be restored to the target: ${problems.join("; ")}. Choose a later time or transaction${refused.length === 1 ? ", or another backup" : ""}`,
  );
}

/** @throws Error when the backup shows that the archive does not end with the latest state of the cluster */
async function historyMismatch(
  timeline: TimelineHistory,
  { path, manifest }: FoundBackup,
  { to, target }: Aim,
): Promise<Unusable | undefined> {
  if (await isOfTimeline(timeline, manifest)) return undefined;
  const { lastTransaction, endedAt } = manifest;
  if (
    to.latest === true &&
    lastTransaction &&
    parseMoment(lastTransaction.committedAt) > (target.lastCommit ?? Infinity)
  )
    throw new Error(
      `${path} is newer than the archive and belongs to a different history: the cluster was rolled back after the last archived transaction. Restore that backup without a target, or specify a time`,
    );
  return { problem: `backup ${path} from ${endedAt} does not belong to timeline ${timeline.id}` };
}

const SHOWN = 3;

/** Returns why the recovery cannot start from this backup, or undefined if it can. */
function unfit({ path, manifest }: FoundBackup, { target, skip, to }: Aim): Unusable | undefined {
  const { endedAt } = manifest;
  const held = parseGtidSet(manifest.gtids);
  if (countGtid(subtractGtid(skip, held)) < countGtid(skip))
    return { problem: `backup ${path} from ${endedAt} already contains transactions that should be skipped` };
  const isReached = containsGtid(held, target.gtids);
  if (to.latest === true && isReached) return undefined; // The backup is ahead of the archive.
  if (!containsGtid(target.gtids, held))
    return {
      reason: "afterTarget",
      problem: `backup ${path} from ${endedAt} contains transactions after the target`,
    };
  if (target.unprovenAt === undefined) return undefined;
  return isReached && parseMoment(endedAt) <= target.unprovenAt
    ? undefined
    : {
        problem: `backup ${path} finished at ${endedAt}, and the archive does not cover the period between that time and the target`,
      };
}

/** Selects the segments from this backup to the target. @throws Error if there is a gap */
async function planFrom(history: History, base: FoundBackup, { target, skip }: Aim): Promise<Plan> {
  const held = parseGtidSet(base.manifest.gtids);
  const { end, lastCommit } = target;
  const isAhead = !containsGtid(target.gtids, held);
  const about = lastCommit === undefined || isAhead ? {} : { restoredTo: timeOf(lastCommit) };
  if (containsGtid(held, target.gtids)) return { base, gtids: held, pieces: [], skipped: EMPTY, ...about };
  const pieces = await piecesOf(history, await firstAfter(history, held, target), target.places);
  assertWhole({ history, base, target: target.gtids, pieces });
  const skipped = subtractGtid(skip, subtractGtid(skip, target.gtids));
  return { base, gtids: target.gtids, pieces, ...(end !== undefined && { end }), skipped, ...about };
}

/**
 * Returns the index of the first segment with a transaction that the backup does not have. It comes after
 * every gap that the backup covers.
 */
async function firstAfter(history: History, held: GtidSet, { places }: Target): Promise<number> {
  let begin = 0;
  for (const [from] of await stretchesOf(history)) {
    if (from === 0 || from >= places) continue;
    const { lost = "" } = await history.piece(from);
    if (containsGtid(held, parseGtidSet(lost))) begin = from;
  }
  return firstPlace(history, [begin, places], (piece) => !containsGtid(held, knownAfter(piece)));
}

const READ_AT_ONCE = 16;

async function piecesOf(history: History, from: number, to: number): Promise<ArchivedPiece[]> {
  const pieces: ArchivedPiece[] = [];
  for (let place = from; place < to; place += READ_AT_ONCE) {
    const places = Array.from({ length: Math.min(READ_AT_ONCE, to - place) }, (_, each) => place + each);
    pieces.push(...(await Promise.all(places.map((each) => history.piece(each)))));
  }
  return pieces;
}
