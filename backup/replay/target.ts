/**
 * Resolves the time or transaction that the user requested to a GTID set and a position in the archive. Log
 * order decides, because members' clocks differ.
 */
import type { ArchivedPiece } from "../../api/wire/archive";
import type { RestoreTarget } from "../../api/wire/backups";
import {
  containsGtid,
  countGtid,
  EMPTY,
  formatGtidSet,
  hasGtid,
  parseGtidSet,
  subtractGtid,
  unionGtid,
  type GtidSet,
} from "../../api/mysql/gtid";
import { knownAfter } from "../binlogs/beginning";
import { timeOf } from "../binlogs/spool";
import { knownBefore } from "../binlogs/archiveProgress";
import { firstPlace, follows, stretchesOf, type Committed, type History, type Scanned } from "./history";
import { parseMoment, type Micros } from "./moment";

export interface Target {
  /** The exact set that the restored server will have executed. */
  readonly gtids: GtidSet;
  /** The index of the first segment that is not needed. */
  readonly places: number;
  /** The byte offset at which to stop in the last segment. Absent if all of it is needed. */
  readonly end?: number;
  /** The commit time of the last transaction. Absent if it precedes the archive. */
  readonly lastCommit?: Micros;
  /**
   * Set to the target time if the archive does not show when the cluster reached this GTID set. The target is
   * then valid only if a backup with exactly this set had finished by that time.
   */
  readonly unprovenAt?: Micros;
}

/** @throws Error if the target is not in the archive */
export async function findTarget(history: History, to: RestoreTarget): Promise<Target> {
  if (to.time !== undefined) return atMoment(history, parseMoment(to.time));
  if (to.gtid !== undefined) return upTo(history, parseGtidSet(to.gtid));
  if (to.beforeGtid !== undefined) return before(history, parseGtidSet(to.beforeGtid));
  return everything(history);
}

async function atMoment(history: History, moment: Micros): Promise<Target> {
  const { length } = history.numbers;
  const place = await firstPlace(history, [0, length], ({ lastCommit }) => parseMoment(lastCommit) > moment);
  if (place < length)
    return within(history, place, { isBeyond: ({ committed }) => committed > moment, moment });
  const known = await knownUntil(history);
  if (known === undefined || moment > known)
    throw new Error(
      `${timeOf(moment)} is after the end of the binary log archive${known === undefined ? "" : `: the latest restorable time is ${timeOf(known)}`}. Choose an earlier time, or set latest: true`,
    );
  const all = await everything(history);
  return length === 0 ? { ...all, unprovenAt: moment } : all;
}

/** While the cluster is idle, the checkpoint extends the archive beyond its last commit. */
async function knownUntil(history: History): Promise<Micros | undefined> {
  const last = await lastPiece(history);
  const known = [history.reached?.at, last?.lastCommit].flatMap((text) =>
    text === undefined ? [] : parseMoment(text),
  );
  return known.length === 0 ? undefined : Math.max(...known);
}

const lastPiece = async (history: History): Promise<ArchivedPiece | undefined> =>
  history.numbers.length === 0 ? undefined : history.piece(history.numbers.length - 1);

async function everything(history: History): Promise<Target> {
  const { numbers, reached } = history;
  const last = await lastPiece(history);
  // The checkpoint reveals missing segments at the end, unless it is older than the last segment.
  const told = reached && reached.number >= (last?.number ?? 0) ? parseGtidSet(reached.gtids) : EMPTY;
  const gtids = unionGtid(last ? knownAfter(last) : EMPTY, told);
  return { gtids, places: numbers.length, ...(last && { lastCommit: parseMoment(last.lastCommit) }) };
}

/** Returns every GTID that the archive accounts for. */
export const knownTransactions = async (history: History): Promise<GtidSet> =>
  (await everything(history)).gtids;

async function upTo(history: History, wanted: GtidSet): Promise<Target> {
  const { place, here } = await pieceOf(history, wanted);
  let left = countGtid(here);
  // Stops at the transaction after the last requested one.
  const isBeyond = ({ gtid }: Committed): boolean => {
    if (left === 0) return true;
    if (hasGtid(here, gtid)) left -= 1;
    return false;
  };
  return within(history, place, { isBeyond });
}

async function before(history: History, wanted: GtidSet): Promise<Target> {
  if (countGtid(wanted) > 1)
    throw new Error(
      `beforeGtid ${formatGtidSet(wanted)} is more than one transaction. Specify the first one only`,
    );
  const { place, here } = await pieceOf(history, wanted);
  return within(history, place, { isBeyond: ({ gtid }) => hasGtid(here, gtid) });
}

interface TargetPiece {
  readonly place: number;
  /** The requested transactions that are in this segment. */
  readonly here: GtidSet;
}

/** Finds the segment that contains the last of these transactions. */
async function pieceOf(history: History, wanted: GtidSet): Promise<TargetPiece> {
  if (countGtid(wanted) === 0) throw new Error("the target GTID is empty. Specify it in the form uuid:23");
  const place = await placeOf(history, wanted);
  if (place === undefined) {
    const { gtids } = await everything(history);
    const unknown = formatGtidSet(subtractGtid(wanted, gtids)) || formatGtidSet(wanted);
    throw new Error(
      `the binary log archive does not contain ${unknown}. It covers ${formatGtidSet(gtids) || "no transactions"}`,
    );
  }
  const piece = await history.piece(place);
  const here = subtractGtid(wanted, knownBefore(piece));
  if (here.size === 0)
    throw new Error(
      `${formatGtidSet(wanted)} was committed before the binary log archive ${place === 0 ? "starts" : "resumes after a gap"} at ${piece.firstCommit}, so only a backup can contain it. Choose a later transaction, or restore a backup without a target`,
    );
  return { place, here };
}

async function placeOf(history: History, wanted: GtidSet): Promise<number | undefined> {
  const isKnown = (piece: ArchivedPiece): boolean => containsGtid(knownAfter(piece), wanted);
  for (const stretch of await stretchesOf(history)) {
    const place = await firstPlace(history, stretch, isKnown);
    if (place < stretch[1]) return place;
  }
  return undefined;
}

interface Until {
  readonly isBeyond: (transaction: Committed) => boolean;
  /** The target time, if the target is a time. */
  readonly moment?: Micros;
}

async function within(history: History, place: number, { isBeyond, moment }: Until): Promise<Target> {
  const piece = await history.piece(place);
  const scanned = await history.scan(piece, isBeyond);
  if (scanned.gtids.size > 0) return endingIn(piece, place, scanned);
  const gtids = knownBefore(piece);
  if (follows(history, place, piece)) {
    const { lastCommit } = await history.piece(place - 1);
    return { gtids, places: place, lastCommit: parseMoment(lastCommit) };
  }
  return { gtids, places: place, ...(moment !== undefined && { unprovenAt: moment }) };
}

const endingIn = (piece: ArchivedPiece, place: number, { gtids, end, lastCommit }: Scanned): Target => ({
  gtids: unionGtid(knownBefore(piece), gtids),
  places: place + 1,
  ...(end !== undefined && { end }),
  ...(lastCommit !== undefined && { lastCommit }),
});
