/**
 * Splits an archive into its timelines, and matches targets and backups to them. A restore is planned within
 * one timeline, so it cannot replay across a fork (docs/adr/0044).
 */
import {
  containsGtidSet,
  EMPTY_GTID_SET,
  formatGtidSet,
  hasGtid,
  parseGtidSet,
  subtractGtidSet,
  type GtidSet,
} from "../../../api/mysql/gtid";
import type { ArchiveSegment, ArchiveCheckpoint } from "../../../api/wire/archive";
import type { BackupManifest, RestoreTarget } from "../../../api/wire/backups";
import { getTimelineId, type CommitStamp } from "../../../api/wire/timeline";
import { getGtidsAfterSegment } from "./startPoint";
import { findFirstSegmentIndex, splitArchiveAtGaps, type ArchiveHistory } from "./history";
import { parseTimestampMicros, type EpochMicroseconds } from "../../binlog/timestamp";

export interface TimelineHistory extends ArchiveHistory {
  readonly id: number;
  /** Absent for timeline 1. */
  readonly startedAt?: string;
  /** The latest time that it covers. Absent for the current timeline. */
  readonly endedAt?: string;
  readonly lastSegment?: ArchiveSegment;
}

/** The current timeline, then the earlier ones, newest first. */
export type ArchiveTimelines = readonly [TimelineHistory, ...TimelineHistory[]];

export function splitArchiveIntoTimelines(history: ArchiveHistory): Promise<ArchiveTimelines> {
  return listTimelinesBefore(history, history.segmentNumbers.length);
}

async function listTimelinesBefore(history: ArchiveHistory, end: number): Promise<ArchiveTimelines> {
  const { segmentNumbers } = history;
  const lastSegment = end === 0 ? undefined : await history.readSegment(end - 1);
  const id = getTimelineId(lastSegment);
  const start =
    id === 1 ? 0 : await findFirstSegmentIndex(history, [0, end], (segment) => getTimelineId(segment) >= id);
  const ended =
    lastSegment && end < segmentNumbers.length
      ? buildEndCheckpoint(lastSegment, await history.readSegment(end))
      : undefined;
  const timeline: TimelineHistory = {
    id,
    lastSegment,
    startedAt: lastSegment?.timeline?.startedAt,
    endedAt: ended?.at,
    segmentNumbers: segmentNumbers.slice(start, end),
    lastCheckpoint: ended ?? history.lastCheckpoint,
    readSegment: (index) => history.readSegment(start + index),
    scan: (segment, isPastTarget) => history.scan(segment, isPastTarget),
  };
  return start === 0 ? [timeline] : [timeline, ...(await listTimelinesBefore(history, start))];
}

function buildEndCheckpoint(last: ArchiveSegment, next: ArchiveSegment): ArchiveCheckpoint {
  const at = next.gaps?.find(({ number }) => number === last.number + 1)?.after ?? last.lastCommit;
  return { format: 1, at, gtids: formatGtidSet(getGtidsAfterSegment(last)), number: last.number };
}

const coversGtids = ({ lastSegment }: TimelineHistory, gtids: GtidSet): boolean =>
  lastSegment !== undefined && containsGtidSet(getGtidsAfterSegment(lastSegment), gtids);

export const findTimelineAtTime = (timelines: ArchiveTimelines, time: string): TimelineHistory | undefined =>
  timelines.find(
    ({ startedAt }) =>
      startedAt === undefined || parseTimestampMicros(startedAt) <= parseTimestampMicros(time),
  );

/** A GTID that several timelines have used means the transaction of the newest one. */
export function selectTimeline(
  timelines: ArchiveTimelines,
  { time, gtid, beforeGtid }: RestoreTarget,
): TimelineHistory {
  const [current] = timelines;
  if (time !== undefined) return findTimelineAtTime(timelines, time) ?? current;
  const requested = parseGtidSet(gtid ?? beforeGtid ?? "");
  return timelines.find((timeline) => coversGtids(timeline, requested)) ?? current;
}

/** Explains the latest fork in the error of a rejected restore. */
export function describeTimelineFork([current, former]: ArchiveTimelines): string | undefined {
  if (former === undefined) return undefined;
  return (
    `The history of the cluster forked: timeline ${former.id} ends at ${former.endedAt}, and timeline ${current.id} starts at ${current.startedAt}. ` +
    `Timeline ${current.id} needs a backup that was started after that time. To restore timeline ${former.id}, specify a time up to its end`
  );
}

/**
 * Compares both the GTID and the commit time. @returns undefined if the archive has no record of the GTID's
 * commit
 */
export async function timelineContainsCommit(
  timeline: TimelineHistory,
  stamp: CommitStamp,
): Promise<boolean | undefined> {
  const archivedAt = await findArchivedCommitTime(timeline, stamp);
  return archivedAt === undefined ? undefined : archivedAt === parseTimestampMicros(stamp.committedAt);
}

async function findArchivedCommitTime(
  timeline: TimelineHistory,
  stamp: CommitStamp,
): Promise<EpochMicroseconds | undefined> {
  const { gtid } = stamp;
  for (const range of await splitArchiveAtGaps(timeline)) {
    const index = await findFirstSegmentIndex(timeline, range, (segment) =>
      hasGtid(getGtidsAfterSegment(segment), gtid),
    );
    if (index === range[1]) continue;
    const segment = await timeline.readSegment(index);
    if (segment.previous?.gtid === gtid) return parseTimestampMicros(segment.previous.committedAt);
    if (!hasGtid(parseGtidSet(segment.gtids), gtid)) return undefined;
    // A restore does not need a segment that ends with the backup, and may not have its key.
    if (segment.lastCommit === stamp.committedAt) return parseTimestampMicros(segment.lastCommit);
    let committedAt: EpochMicroseconds | undefined;
    await timeline.scan(segment, (transaction) => {
      if (transaction.gtid === gtid) committedAt = transaction.committedMicros;
      return committedAt !== undefined;
    });
    return committedAt;
  }
  return undefined;
}

type BackupIdentity = Pick<BackupManifest, "gtids" | "lastTransaction">;

/** By its GTIDs the backup is ahead of the timeline, yet the timeline has later commits: it was rolled back. */
export function isBackupRolledBack(
  last: ArchiveSegment | undefined,
  { gtids, lastTransaction }: BackupIdentity,
): boolean {
  if (last === undefined || last.gtids === "" || lastTransaction === undefined) return false;
  const archived = getGtidsAfterSegment(last);
  return (
    !hasGtid(archived, lastTransaction.gtid) &&
    containsGtidSet(parseGtidSet(gtids), archived) &&
    parseTimestampMicros(lastTransaction.committedAt) < parseTimestampMicros(last.lastCommit)
  );
}

/** Decided by the backup's last transaction where the archive has that GTID, and otherwise by when it began. */
export async function isBackupOnTimeline(
  timeline: TimelineHistory,
  backup: BackupManifest,
): Promise<boolean> {
  const { lastTransaction, begunAt } = backup;
  const isContained = lastTransaction && (await timelineContainsCommit(timeline, lastTransaction));
  if (isContained !== undefined) return isContained;
  const { startedAt, endedAt, lastSegment } = timeline;
  if (startedAt !== undefined && Date.parse(begunAt) < Date.parse(startedAt)) return false;
  if (endedAt !== undefined && Date.parse(begunAt) > Date.parse(endedAt)) return false;
  return !isBackupRolledBack(lastSegment, backup);
}

/**
 * Whether a replica with these GTIDs is known to follow the current timeline: for each earlier timeline, it
 * has a transaction of the current one whose GTID that timeline never used.
 */
export function followsCurrentTimeline([current, ...earlier]: ArchiveTimelines, executed: GtidSet): boolean {
  const archived = current.lastSegment ? getGtidsAfterSegment(current.lastSegment) : EMPTY_GTID_SET;
  const shared = subtractGtidSet(executed, subtractGtidSet(executed, archived));
  return earlier.every((timeline) => !coversGtids(timeline, shared));
}
