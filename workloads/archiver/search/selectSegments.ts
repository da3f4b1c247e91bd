/** Selects the segments that a search must read, by reading as few manifests as possible. */
import {
  EMPTY_GTID_SET,
  containsGtidSet,
  parseGtidSet,
  subtractGtidSet,
  unionGtidSets,
  type GtidSet,
} from "../../../api/mysql/gtid";
import { getTimelineId } from "../../../api/wire/timeline";
import type { SearchRequest } from "../../../api/wire/transactionSearch";
import { getGtidsAfterSegment } from "../../repository/archive/startPoint";
import { getGtidsBeforeSegment } from "../../repository/archive/archiveProgress";
import {
  findFirstSegmentIndex,
  splitArchiveAtGaps,
  type ArchiveHistory,
  type SegmentIndexRange,
} from "../../repository/archive/history";
import { parseTimestampMicros } from "../../binlog/timestamp";

export interface SelectedSegment {
  readonly index: number;
  readonly gtidsToSearch: GtidSet;
  readonly formerTimeline?: number;
}

export interface SegmentSelection {
  /** The archived transactions of the current timeline. */
  readonly gtids: GtidSet;
  readonly segments: readonly SelectedSegment[];
}

/** Splits the archive at its gaps and wherever a segment is missing, so that each range is unbroken. */
async function splitIntoUnbrokenRanges(history: ArchiveHistory): Promise<SegmentIndexRange[]> {
  const { segmentNumbers } = history;
  const gapStarts = new Set((await splitArchiveAtGaps(history)).map(([from]) => from));
  const starts = segmentNumbers.flatMap((number, index) =>
    gapStarts.has(index) || segmentNumbers[index - 1] !== number - 1 ? [index] : [],
  );
  return starts.map((from, at) => [from, starts[at + 1] ?? segmentNumbers.length]);
}

export async function selectArchiveSegments(
  history: ArchiveHistory,
  { filter: { sinceMicros = -Infinity, untilMicros = Infinity }, skip }: SearchRequest,
): Promise<SegmentSelection> {
  let gtids = EMPTY_GTID_SET;
  const segments: SelectedSegment[] = [];
  for (const range of await splitIntoUnbrokenRanges(history)) {
    const [first, last] = [await history.readSegment(range[0]), await history.readSegment(range[1] - 1)];
    const archived = subtractGtidSet(getGtidsAfterSegment(last), getGtidsBeforeSegment(first));
    const isCurrent =
      getTimelineId(last) === getTimelineId(await history.readSegment(history.segmentNumbers.length - 1));
    if (isCurrent) gtids = unionGtidSets(gtids, archived);
    // In a former timeline, a GTID can stand for another transaction than it does on the members.
    const gtidsToSearch = isCurrent ? subtractGtidSet(archived, parseGtidSet(skip)) : archived;
    const from = await findFirstSegmentIndex(
      history,
      range,
      (segment) =>
        parseTimestampMicros(segment.lastCommit) >= sinceMicros &&
        !containsGtidSet(subtractGtidSet(gtidsToSearch, getGtidsAfterSegment(segment)), gtidsToSearch),
    );
    const to = await findFirstSegmentIndex(
      history,
      [from, range[1]],
      (segment) =>
        parseTimestampMicros(segment.firstCommit) > untilMicros ||
        containsGtidSet(getGtidsBeforeSegment(segment), gtidsToSearch),
    );
    const formerTimeline = isCurrent ? undefined : getTimelineId(last);
    for (let index = from; index < to; index += 1) segments.push({ index, gtidsToSearch, formerTimeline });
  }
  return { gtids, segments };
}
