/**
 * Splits an archive into its timelines, and matches targets and backups to them. A restore is planned within
 * one timeline, so it cannot replay across a fork (docs/adr/0044).
 */
import {
  containsGtid,
  EMPTY,
  formatGtidSet,
  hasGtid,
  parseGtidSet,
  subtractGtid,
  type GtidSet,
} from "../../api/mysql/gtid";
import type { ArchivedPiece, ArchiveReached } from "../../api/wire/archive";
import type { Manifest, RestoreTarget } from "../../api/wire/backups";
import { timelineIdOf, type CommitStamp } from "../../api/wire/timeline";
import { knownAfter } from "../binlogs/beginning";
import { firstPlace, stretchesOf, type History } from "./history";
import { parseMoment, type Micros } from "./moment";

export interface TimelineHistory extends History {
  readonly id: number;
  /** Absent for timeline 1. */
  readonly startedAt?: string;
  /** The latest time that it covers. Absent for the current timeline. */
  readonly endedAt?: string;
  readonly last?: ArchivedPiece;
}

/** The current timeline, then the earlier ones, newest first. */
export type Timelines = readonly [TimelineHistory, ...TimelineHistory[]];

export function timelinesOf(history: History): Promise<Timelines> {
  return timelinesBefore(history, history.numbers.length);
}

async function timelinesBefore(history: History, end: number): Promise<Timelines> {
  const { numbers } = history;
  const last = end === 0 ? undefined : await history.piece(end - 1);
  const id = timelineIdOf(last);
  const start = id === 1 ? 0 : await firstPlace(history, [0, end], (piece) => timelineIdOf(piece) >= id);
  const ended = last && end < numbers.length ? endOfTimeline(last, await history.piece(end)) : undefined;
  const timeline: TimelineHistory = {
    id,
    last,
    startedAt: last?.timeline?.startedAt,
    endedAt: ended?.at,
    numbers: numbers.slice(start, end),
    reached: ended ?? history.reached,
    piece: (place) => history.piece(start + place),
    scan: (piece, isBeyond) => history.scan(piece, isBeyond),
  };
  return start === 0 ? [timeline] : [timeline, ...(await timelinesBefore(history, start))];
}

function endOfTimeline(last: ArchivedPiece, next: ArchivedPiece): ArchiveReached {
  const at = next.gaps?.find(({ number }) => number === last.number + 1)?.after ?? last.lastCommit;
  return { format: 1, at, gtids: formatGtidSet(knownAfter(last)), number: last.number };
}

const knows = ({ last }: TimelineHistory, gtids: GtidSet): boolean =>
  last !== undefined && containsGtid(knownAfter(last), gtids);

/** Returns the timeline that was current at the given time. */
export const timelineAt = (timelines: Timelines, moment: string): TimelineHistory | undefined =>
  timelines.find(({ startedAt }) => startedAt === undefined || parseMoment(startedAt) <= parseMoment(moment));

/** A GTID that several timelines have used means the transaction of the newest one. */
export function selectTimeline(
  timelines: Timelines,
  { time, gtid, beforeGtid }: RestoreTarget,
): TimelineHistory {
  const [current] = timelines;
  if (time !== undefined) return timelineAt(timelines, time) ?? current;
  const wanted = parseGtidSet(gtid ?? beforeGtid ?? "");
  return timelines.find((timeline) => knows(timeline, wanted)) ?? current;
}

/** Explains the latest fork in the error of a rejected restore. */
export function describeFork([current, former]: Timelines): string | undefined {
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
export async function containsCommit(
  timeline: TimelineHistory,
  stamp: CommitStamp,
): Promise<boolean | undefined> {
  const archivedAt = await archivedCommitTime(timeline, stamp);
  return archivedAt === undefined ? undefined : archivedAt === parseMoment(stamp.committedAt);
}

async function archivedCommitTime(
  timeline: TimelineHistory,
  stamp: CommitStamp,
): Promise<Micros | undefined> {
  const { gtid } = stamp;
  for (const stretch of await stretchesOf(timeline)) {
    const place = await firstPlace(timeline, stretch, (piece) => hasGtid(knownAfter(piece), gtid));
    if (place === stretch[1]) continue;
    const piece = await timeline.piece(place);
    if (piece.previous?.gtid === gtid) return parseMoment(piece.previous.committedAt);
    if (!hasGtid(parseGtidSet(piece.gtids), gtid)) return undefined;
    // A restore does not need a segment that ends with the backup, and may not have its key.
    if (piece.lastCommit === stamp.committedAt) return parseMoment(piece.lastCommit);
    let committedAt: Micros | undefined;
    await timeline.scan(piece, (transaction) => {
      if (transaction.gtid === gtid) committedAt = transaction.committed;
      return committedAt !== undefined;
    });
    return committedAt;
  }
  return undefined;
}

type BackupIdentity = Pick<Manifest, "gtids" | "lastTransaction">;

/** By its GTIDs the backup is ahead of the timeline, yet the timeline has later commits: it was rolled back. */
export function isOvertaken(
  last: ArchivedPiece | undefined,
  { gtids, lastTransaction }: BackupIdentity,
): boolean {
  if (last === undefined || last.gtids === "" || lastTransaction === undefined) return false;
  const archived = knownAfter(last);
  return (
    !hasGtid(archived, lastTransaction.gtid) &&
    containsGtid(parseGtidSet(gtids), archived) &&
    parseMoment(lastTransaction.committedAt) < parseMoment(last.lastCommit)
  );
}

/** Decided by the backup's last transaction where the archive has that GTID, and otherwise by when it began. */
export async function isOfTimeline(timeline: TimelineHistory, backup: Manifest): Promise<boolean> {
  const { lastTransaction, begunAt } = backup;
  const isContained = lastTransaction && (await containsCommit(timeline, lastTransaction));
  if (isContained !== undefined) return isContained;
  const { startedAt, endedAt, last } = timeline;
  if (startedAt !== undefined && Date.parse(begunAt) < Date.parse(startedAt)) return false;
  if (endedAt !== undefined && Date.parse(begunAt) > Date.parse(endedAt)) return false;
  return !isOvertaken(last, backup);
}

/**
 * Whether a replica with these GTIDs is known to follow the current timeline: for each earlier timeline, it
 * has a transaction of the current one whose GTID that timeline never used.
 */
export function followsCurrentTimeline([current, ...earlier]: Timelines, executed: GtidSet): boolean {
  const shared = subtractGtid(
    executed,
    subtractGtid(executed, current.last ? knownAfter(current.last) : EMPTY),
  );
  return earlier.every((timeline) => !knows(timeline, shared));
}
