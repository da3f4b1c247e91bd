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
  readonly first?: ArchiveSegment;
  readonly last?: ArchiveSegment;
  readonly reached?: ArchiveCheckpoint;
  /** The holes up to the last segment, oldest first. Absent until the segments have been checked. */
  readonly holes?: readonly ArchiveGap[];
  /** The total size of the archive's folder. */
  readonly bytes: number;
}

export interface ArchiveListing {
  readonly objects: readonly StoredObject[];
  /** The numbers of the segments that have a manifest, ascending. */
  readonly numbers: readonly number[];
}

/**
 * A listing does not prove that a manifest is absent. Wherever the numbers stop, and wherever data or the
 * checkpoint suggests a segment, the manifest is therefore read by name.
 */
export async function listArchive(segments: BinlogSegmentStore): Promise<ArchiveListing> {
  const objects = await segments.list();
  const numbers = new Set(listSegmentNumbers(objects));
  const suggested = new Set([...numbers, ...groupSegmentData(objects).keys()]);
  const checkpointed = (await segments.marks.read())?.number ?? 0;
  const starts = [...suggested].filter((number) => !suggested.has(number - 1));
  const unchecked = [...starts, ...[...numbers].map((number) => number + 1), checkpointed];
  for (const number of unchecked) {
    if (number === 0 || numbers.has(number)) continue;
    if ((await segments.read(number).catch(ignoreInvalidSegment)) === undefined) continue;
    numbers.add(number);
    unchecked.push(number + 1);
  }
  return { objects, numbers: [...numbers].sort((a, b) => a - b) };
}

/** @throws Error if the first or last segment has been modified */
export async function readArchiveProgress(
  segments: BinlogSegmentStore,
  listing?: ArchiveListing,
): Promise<ArchiveProgress> {
  const { objects, numbers } = listing ?? (await listArchive(segments));
  const last = await readLastSegment(segments, numbers.at(-1));
  let first: ArchiveSegment | undefined;
  for (const number of numbers) first ??= await segments.readVerified(number).catch(ignoreInvalidSegment);
  const reached = await segments.readCheckpoint(last);
  return { first, last, reached, bytes: objects.reduce((sum, { bytes }) => sum + bytes, 0) };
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

/** Omits gaps before the first segment, because `begins` already covers them. */
export function buildArchiveOutline(progress: ArchiveProgress): BinlogArchiveOutline {
  const { first, last, reached, holes = [] } = progress;
  const gaps = last?.gaps?.filter(({ number }) => number > (first?.number ?? 0)) ?? [];
  const begins = first ? formatGtidSet(getGtidsBeforeSegment(first)) : (reached?.gtids ?? "");
  const startedAt = first?.timeline?.startedAt;
  return { begins, startedAt, gaps, holes: [...holes, ...findHoleAtEnd(progress)], reached };
}

/** The checkpoint reveals that the newest segments are missing, until they have been archived again. */
function findHoleAtEnd({ last, reached }: ArchiveProgress): readonly ArchiveGap[] {
  const firstMissing = (last?.number ?? 0) + 1;
  if (reached === undefined || reached.number < firstMissing) return [];
  const { gtids, at: until, number } = reached;
  return [{ gtids, after: last?.lastCommit, until, number: number + 1, firstMissing }];
}

/**
 * Returns the gaps that the next segment repeats. Forks outlive their segments, because retention keeps the last
 * backup of every timeline.
 */
export const listGapsToRecord = ({ first, last }: ArchiveProgress): readonly ArchiveGap[] =>
  last?.gaps?.filter(({ number, fork }) => fork !== undefined || number > (first?.number ?? 0)) ?? [];

/** Releases up to 0.4.0 forgot a fork once the segments before it were pruned, but each segment names its own. */
export function listTimelineStarts({ first, last }: ArchiveProgress): string[] {
  const forks = last?.gaps?.flatMap(({ fork, until }) => (fork ? [until] : [])) ?? [];
  const named = [first, last].flatMap((segment) => segment?.timeline?.startedAt ?? []);
  return [...new Set([...forks, ...named])].sort((a, b) => Date.parse(a) - Date.parse(b));
}

/** Returns the latest archived point in time, which is where a new gap would start. */
export function getLastArchivedTime({ last, reached }: ArchiveProgress): string | undefined {
  const isOfLast = reached !== undefined && reached.number === (last?.number ?? 0);
  return isOfLast && reached.at > (last?.lastCommit ?? "") ? reached.at : last?.lastCommit;
}

export const addSegmentToProgress = (
  progress: ArchiveProgress,
  segment: ArchiveSegment,
): ArchiveProgress => ({
  ...progress,
  first: progress.first ?? segment,
  last: segment,
  bytes: progress.bytes + segment.bytes,
});
