/**
 * The view of a cluster's archive that restore planning uses. Segments are addressed by index, and as few as
 * possible are read. All I/O goes through the interface.
 */
import type { ArchiveSegment, ArchiveCheckpoint } from "../../../api/wire/archive";
import type { ArchivedCommit, SegmentScanResult } from "../../binlog/transactions";

export interface ArchiveHistory {
  /** The numbers of the stored segments, ascending. A segment's index is its position in this list. */
  readonly segmentNumbers: readonly number[];
  readonly lastCheckpoint?: ArchiveCheckpoint;
  readSegment(index: number): Promise<ArchiveSegment>;
  /** Reads a segment's data up to the first transaction for which `isPastTarget` returns true. */
  scan(
    segment: ArchiveSegment,
    isPastTarget: (transaction: ArchivedCommit) => boolean,
  ): Promise<SegmentScanResult>;
}

/** Checks that nothing is missing between the segment at this index and the one before it. */
export const followsPreviousSegment = (
  { segmentNumbers }: ArchiveHistory,
  index: number,
  { lost }: ArchiveSegment,
): boolean =>
  index > 0 && segmentNumbers[index - 1] === (segmentNumbers[index] ?? 0) - 1 && lost === undefined;

/** Segment indexes from `from` (inclusive) to `to` (exclusive). */
export type SegmentIndexRange = readonly [from: number, to: number];

/**
 * Splits the history at its gaps, oldest first. Within a range the GTID set only grows, whereas after a gap
 * the history may have restarted.
 */
export async function splitArchiveAtGaps(history: ArchiveHistory): Promise<readonly SegmentIndexRange[]> {
  const { segmentNumbers } = history;
  if (segmentNumbers.length === 0) return [];
  const { gaps = [] } = await history.readSegment(segmentNumbers.length - 1);
  const begins = [
    0,
    ...gaps.flatMap(({ number }) =>
      Math.max(
        0,
        segmentNumbers.findIndex((stored) => stored >= number),
      ),
    ),
  ];
  const from = [...new Set(begins)].sort((a, b) => a - b);
  return from.map((index, at) => [index, from[at + 1] ?? segmentNumbers.length]);
}

/**
 * Finds the first matching segment by binary search, so all later segments must match too. Returns the end of
 * the range if none matches.
 */
export async function findFirstSegmentIndex(
  history: ArchiveHistory,
  [from, to]: SegmentIndexRange,
  matches: (segment: ArchiveSegment) => boolean,
): Promise<number> {
  if (from >= to) return to;
  const middle = Math.floor((from + to) / 2);
  return matches(await history.readSegment(middle))
    ? findFirstSegmentIndex(history, [from, middle], matches)
    : findFirstSegmentIndex(history, [middle + 1, to], matches);
}
