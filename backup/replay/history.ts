/**
 * The view of a cluster's archive that restore planning uses. Segments are addressed by index, and as few as
 * possible are read. All I/O goes through the interface.
 */
import type { ArchivedPiece, ArchiveReached } from "../../api/wire/archive";
import type { GtidSet } from "../../api/mysql/gtid";
import type { Micros } from "./moment";

export interface History {
  /** The numbers of the stored segments, ascending. A segment's index is its position in this list. */
  readonly numbers: readonly number[];
  readonly reached?: ArchiveReached;
  piece(place: number): Promise<ArchivedPiece>;
  /** Reads a segment's data up to the first transaction for which `isBeyond` returns true. */
  scan(piece: ArchivedPiece, isBeyond: (transaction: Committed) => boolean): Promise<Scanned>;
}

export interface Committed {
  readonly gtid: string;
  readonly committed: Micros;
}

/** The part of a segment before the point at which a scan stopped. */
export interface Scanned {
  readonly gtids: GtidSet;
  /** The offset in the uncompressed data at which the scan stopped. Absent if it read the whole segment. */
  readonly end?: number;
  /** The commit time of the last transaction, if there is one. */
  readonly lastCommit?: Micros;
}

/** Checks that nothing is missing between the segment at this index and the one before it. */
export const follows = ({ numbers }: History, place: number, { lost }: ArchivedPiece): boolean =>
  place > 0 && numbers[place - 1] === (numbers[place] ?? 0) - 1 && lost === undefined;

/** Segment indexes from `from` (inclusive) to `to` (exclusive). */
export type Stretch = readonly [from: number, to: number];

/**
 * Splits the history at its gaps, oldest first. Within a range the GTID set only grows, whereas after a gap
 * the history may have restarted.
 */
export async function stretchesOf(history: History): Promise<readonly Stretch[]> {
  const { numbers } = history;
  if (numbers.length === 0) return [];
  const { gaps = [] } = await history.piece(numbers.length - 1);
  const begins = [0, ...gaps.flatMap(({ number }) => Math.max(0, numbers.indexOf(number)))];
  const from = [...new Set(begins)].sort((a, b) => a - b);
  return from.map((place, at) => [place, from[at + 1] ?? numbers.length]);
}

/**
 * Finds the first matching segment by binary search, so all later segments must match too. Returns the end of
 * the range if none matches.
 */
export async function firstPlace(
  history: History,
  [from, to]: Stretch,
  isSo: (piece: ArchivedPiece) => boolean,
): Promise<number> {
  if (from >= to) return to;
  const middle = Math.floor((from + to) / 2);
  return isSo(await history.piece(middle))
    ? firstPlace(history, [from, middle], isSo)
    : firstPlace(history, [middle + 1, to], isSo);
}
