/** The state of an archive, which each attempt reads from the store and then updates. */
import type { ArchiveSegment, ArchiveCheckpoint } from "../../../api/wire/archive";
import type { ArchiveGap } from "../../../api/wire/archiveState";
import { formatGtidSet, parseGtidSet, unionGtidSets, type GtidSet } from "../../../api/mysql/gtid";
import type { BinlogArchiveOutline } from "../../../api/plan/recoveryWindow";
import type { StoredObject } from "../../store/store";
import {
  groupSegmentData,
  ignoreInvalidSegment,
  InvalidSegmentError,
  listSegmentNumbers,
  type BinlogSegmentStore,
} from "./segments";

export interface ArchiveProgress {
  /** The first and last segments that have a manifest. Absent if the archive is empty. */
  readonly firstSegment?: ArchiveSegment;
  readonly lastSegment?: ArchiveSegment;
  readonly lastCheckpoint?: ArchiveCheckpoint;
  /** The holes up to the last segment, oldest first. Absent until the segments have been checked. */
  readonly holes?: readonly ArchiveGap[];
  /** The total size of the archive's folder. */
  readonly bytes: number;
}

export interface ArchiveListing {
  readonly objects: readonly StoredObject[];
  /** The numbers of the segments that have a manifest, ascending. */
  readonly segmentNumbers: readonly number[];
}

/**
 * A listing does not prove that a manifest is absent. Wherever the numbers stop, and wherever data or the
 * checkpoint suggests a segment, the manifest is therefore read by name.
 */
export async function listArchive(segments: BinlogSegmentStore): Promise<ArchiveListing> {
  const objects = await segments.list();
  const numbers = new Set(listSegmentNumbers(objects));
  const suggested = new Set([...numbers, ...groupSegmentData(objects).keys()]);
  const checkpointed = (await segments.checkpoints.read())?.number ?? 0;
  const starts = [...suggested].filter((number) => !suggested.has(number - 1));
  const unchecked = [...starts, ...[...numbers].map((number) => number + 1), checkpointed];
  for (const number of unchecked) {
    if (number === 0 || numbers.has(number)) continue;
    if ((await segments.read(number).catch(ignoreInvalidSegment)) === undefined) continue;
    numbers.add(number);
    unchecked.push(number + 1);
  }
  return { objects, segmentNumbers: [...numbers].sort((a, b) => a - b) };
}

/** @throws Error if the first or last segment has been modified */
export async function readArchiveProgress(
  segments: BinlogSegmentStore,
  listing?: ArchiveListing,
): Promise<ArchiveProgress> {
  const { objects, segmentNumbers } = listing ?? (await listArchive(segments));
  const lastSegment = await readLastSegment(segments, segmentNumbers.at(-1));
  let firstSegment: ArchiveSegment | undefined;
  for (const number of segmentNumbers)
    firstSegment ??= await segments.readVerified(number).catch(ignoreInvalidSegment);
  const lastCheckpoint = await segments.readCheckpoint(lastSegment);
  const bytes = objects.reduce((sum, object) => sum + object.bytes, 0);
  return { firstSegment, lastSegment, lastCheckpoint, bytes };
}

async function readLastSegment(
  segments: BinlogSegmentStore,
  number: number | undefined,
): Promise<ArchiveSegment | undefined> {
  if (number === undefined) return undefined;
  const last = await segments.readVerified(number).catch((cause: unknown) => {
    if (!(cause instanceof InvalidSegmentError)) throw cause;
    throw new Error(`${cause.message}. Delete it so that the segment is archived again`, { cause });
  });
  if (last === undefined) throw new Error(`binary log segment ${number} is listed, but is not in the store`);
  return last;
}

export const getGtidsBeforeSegment = ({ before, lost = "" }: ArchiveSegment): GtidSet =>
  unionGtidSets(parseGtidSet(before), parseGtidSet(lost));

/** Omits gaps before the first segment, because `gtidsBefore` already covers them. */
export function buildArchiveOutline(progress: ArchiveProgress): BinlogArchiveOutline {
  const { firstSegment, lastSegment, lastCheckpoint: checkpoint, holes = [] } = progress;
  const gaps = lastSegment?.gaps?.filter(({ number }) => number > (firstSegment?.number ?? 0)) ?? [];
  const gtidsBefore = firstSegment
    ? formatGtidSet(getGtidsBeforeSegment(firstSegment))
    : (checkpoint?.gtids ?? "");
  const timelineStartedAt = firstSegment?.timeline?.startedAt;
  return { gtidsBefore, timelineStartedAt, gaps, holes: [...holes, ...findHoleAtEnd(progress)], checkpoint };
}

/** The checkpoint reveals that the newest segments are missing, until they have been archived again. */
function findHoleAtEnd({ lastSegment, lastCheckpoint }: ArchiveProgress): readonly ArchiveGap[] {
  const firstMissing = (lastSegment?.number ?? 0) + 1;
  if (lastCheckpoint === undefined || lastCheckpoint.number < firstMissing) return [];
  const { gtids, at: until, number } = lastCheckpoint;
  return [{ gtids, after: lastSegment?.lastCommit, until, number: number + 1, firstMissing }];
}

/**
 * Returns the gaps that the next segment repeats. Forks outlive their segments, because retention keeps the last
 * backup of every timeline.
 */
export const listGapsToRecord = ({ firstSegment, lastSegment }: ArchiveProgress): readonly ArchiveGap[] =>
  lastSegment?.gaps?.filter(
    ({ number, fork }) => fork !== undefined || number > (firstSegment?.number ?? 0),
  ) ?? [];

/** Releases up to 0.4.0 forgot a fork once the segments before it were pruned, but each segment names its own. */
export function listTimelineStarts({ firstSegment, lastSegment }: ArchiveProgress): string[] {
  const forks = lastSegment?.gaps?.flatMap(({ fork, until }) => (fork ? [until] : [])) ?? [];
  const named = [firstSegment, lastSegment].flatMap((segment) => segment?.timeline?.startedAt ?? []);
  return [...new Set([...forks, ...named])].sort((a, b) => Date.parse(a) - Date.parse(b));
}

/** Returns the latest archived point in time, which is where a new gap would start. */
export function getLastArchivedTime({ lastSegment, lastCheckpoint }: ArchiveProgress): string | undefined {
  const isForLastSegment =
    lastCheckpoint !== undefined && lastCheckpoint.number === (lastSegment?.number ?? 0);
  return isForLastSegment && lastCheckpoint.at > (lastSegment?.lastCommit ?? "")
    ? lastCheckpoint.at
    : lastSegment?.lastCommit;
}

export const addSegmentToProgress = (
  progress: ArchiveProgress,
  segment: ArchiveSegment,
): ArchiveProgress => ({
  ...progress,
  firstSegment: progress.firstSegment ?? segment,
  lastSegment: segment,
  bytes: progress.bytes + segment.bytes,
});
