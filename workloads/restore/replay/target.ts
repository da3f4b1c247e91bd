/**
 * Resolves the time or transaction that the user requested to a GTID set and a position in the archive. Log
 * order decides, because members' clocks differ.
 */
import type { ArchiveSegment } from "../../../api/wire/archive";
import type { RestoreTarget } from "../../../api/wire/backups";
import {
  containsGtidSet,
  countGtids,
  EMPTY_GTID_SET,
  formatGtidSet,
  hasGtid,
  parseGtidSet,
  subtractGtidSet,
  unionGtidSets,
  type GtidSet,
} from "../../../api/mysql/gtid";
import { getGtidsAfterSegment } from "../../repository/archive/startPoint";
import { formatCommitTime } from "../../binlog/spool";
import { getGtidsBeforeSegment } from "../../repository/archive/archiveProgress";
import {
  findFirstSegmentIndex,
  followsPreviousSegment,
  splitArchiveAtGaps,
  type ArchiveHistory,
} from "../../repository/archive/history";
import { parseTimestampMicros, type EpochMicroseconds } from "../../binlog/timestamp";
import type { ArchivedCommit, SegmentScanResult } from "../../binlog/transactions";

export interface ResolvedRecoveryTarget {
  /** The exact set that the restored server will have executed. */
  readonly gtids: GtidSet;
  readonly endSegmentIndex: number;
  /** The byte offset at which to stop in the last segment. Absent if all of it is needed. */
  readonly stopOffset?: number;
  /** The commit time of the last transaction. Absent if it precedes the archive. */
  readonly lastCommit?: EpochMicroseconds;
  /**
   * Set to the target time if the archive does not show when the cluster reached this GTID set. The target is
   * then valid only if a backup with exactly this set had finished by that time.
   */
  readonly unverifiedTargetTime?: EpochMicroseconds;
}

/** @throws Error if the target is not in the archive */
export async function resolveRecoveryTarget(
  history: ArchiveHistory,
  to: RestoreTarget,
): Promise<ResolvedRecoveryTarget> {
  if (to.time !== undefined) return resolveTime(history, parseTimestampMicros(to.time));
  if (to.gtid !== undefined) return resolveGtid(history, parseGtidSet(to.gtid));
  if (to.beforeGtid !== undefined) return resolveBeforeGtid(history, parseGtidSet(to.beforeGtid));
  await assertEndIsCurrent(history);
  return resolveLatest(history);
}

async function resolveTime(
  history: ArchiveHistory,
  targetMicros: EpochMicroseconds,
): Promise<ResolvedRecoveryTarget> {
  const { length } = history.segmentNumbers;
  const endsAfterTarget = ({ lastCommit }: ArchiveSegment) => parseTimestampMicros(lastCommit) > targetMicros;
  const index = await findFirstSegmentIndex(history, [0, length], endsAfterTarget);
  const beforeGap = await resolveTimeBeforeGap(history, index, targetMicros);
  if (beforeGap) return beforeGap;
  if (index < length)
    return resolveWithinSegment(history, index, {
      isPastTarget: ({ committedMicros }) => committedMicros > targetMicros,
      targetMicros,
    });
  const known = await getLatestArchivedTime(history);
  if (known === undefined || targetMicros > known)
    throw new Error(
      `${formatCommitTime(targetMicros)} is after the end of the binary log archive${known === undefined ? "" : `: the latest restorable time is ${formatCommitTime(known)}`}. Choose an earlier time, or set latest: true`,
    );
  await assertEndIsCurrent(history);
  const all = await resolveLatest(history);
  return length === 0 || isMissingLastSegments(history)
    ? { ...all, unverifiedTargetTime: targetMicros }
    : all;
}

/**
 * Resolves a time at which the segment before `index` is known to have been the newest, so that the time stays
 * restorable whatever is missing after that segment.
 */
async function resolveTimeBeforeGap(
  history: ArchiveHistory,
  index: number,
  targetMicros: EpochMicroseconds,
): Promise<ResolvedRecoveryTarget | undefined> {
  if (index === 0) return undefined;
  const previous = await history.readSegment(index - 1);
  const next = index < history.segmentNumbers.length ? await history.readSegment(index) : undefined;
  const idleUntil = next?.gaps?.find(({ number }) => number === previous.number + 1)?.after;
  const lastCommit = parseTimestampMicros(previous.lastCommit);
  if (targetMicros > Math.max(lastCommit, idleUntil === undefined ? 0 : parseTimestampMicros(idleUntil)))
    return undefined;
  const hasLaterCommit = next === undefined || parseTimestampMicros(next.firstCommit) > targetMicros;
  return hasLaterCommit
    ? { gtids: getGtidsAfterSegment(previous), endSegmentIndex: index, lastCommit }
    : undefined;
}

const isMissingLastSegments = ({ segmentNumbers, lastCheckpoint }: ArchiveHistory): boolean =>
  lastCheckpoint !== undefined && lastCheckpoint.number > (segmentNumbers.at(-1) ?? Infinity);

/**
 * Missing segments normally show as missing GTIDs. That fails if they started a timeline, which uses the GTIDs
 * again, and the stored segments would then pass for the latest state.
 */
async function assertEndIsCurrent(history: ArchiveHistory): Promise<void> {
  const last = await readLastSegment(history);
  if (last === undefined || !isMissingLastSegments(history)) return;
  if (containsGtidSet(getGtidsAfterSegment(last), parseGtidSet(history.lastCheckpoint?.gtids ?? "")))
    throw new Error(
      `the segments after segment ${last.number} are not in the store, and the cluster may have been rolled back since. Restore to ${last.lastCommit} or earlier, or restore a later backup without a target`,
    );
}

/** While the cluster is idle, the checkpoint extends the archive beyond its last commit. */
async function getLatestArchivedTime(history: ArchiveHistory): Promise<EpochMicroseconds | undefined> {
  const last = await readLastSegment(history);
  const known = [history.lastCheckpoint?.at, last?.lastCommit].flatMap((text) =>
    text === undefined ? [] : parseTimestampMicros(text),
  );
  return known.length === 0 ? undefined : Math.max(...known);
}

const readLastSegment = async (history: ArchiveHistory): Promise<ArchiveSegment | undefined> =>
  history.segmentNumbers.length === 0 ? undefined : history.readSegment(history.segmentNumbers.length - 1);

async function resolveLatest(history: ArchiveHistory): Promise<ResolvedRecoveryTarget> {
  const { segmentNumbers, lastCheckpoint } = history;
  const last = await readLastSegment(history);
  // The checkpoint reveals missing segments at the end, unless it is older than the last segment.
  const checkpointed =
    lastCheckpoint && lastCheckpoint.number >= (last?.number ?? 0)
      ? parseGtidSet(lastCheckpoint.gtids)
      : EMPTY_GTID_SET;
  const gtids = unionGtidSets(last ? getGtidsAfterSegment(last) : EMPTY_GTID_SET, checkpointed);
  return {
    gtids,
    endSegmentIndex: segmentNumbers.length,
    ...(last && { lastCommit: parseTimestampMicros(last.lastCommit) }),
  };
}

/** Returns every GTID that the archive accounts for. */
export const readArchiveGtidSet = async (history: ArchiveHistory): Promise<GtidSet> =>
  (await resolveLatest(history)).gtids;

async function resolveGtid(history: ArchiveHistory, requested: GtidSet): Promise<ResolvedRecoveryTarget> {
  const { index, matchingGtids } = await findSegment(history, requested);
  let left = countGtids(matchingGtids);
  // Stops at the transaction after the last requested one.
  const isPastTarget = ({ gtid }: ArchivedCommit): boolean => {
    if (left === 0) return true;
    if (hasGtid(matchingGtids, gtid)) left -= 1;
    return false;
  };
  return resolveWithinSegment(history, index, { isPastTarget });
}

async function resolveBeforeGtid(
  history: ArchiveHistory,
  requested: GtidSet,
): Promise<ResolvedRecoveryTarget> {
  if (countGtids(requested) > 1)
    throw new Error(
      `beforeGtid ${formatGtidSet(requested)} is more than one transaction. Specify the first one only`,
    );
  const { index, matchingGtids } = await findSegment(history, requested);
  return resolveWithinSegment(history, index, { isPastTarget: ({ gtid }) => hasGtid(matchingGtids, gtid) });
}

interface TargetSegment {
  readonly index: number;
  /** The requested transactions that are in this segment. */
  readonly matchingGtids: GtidSet;
}

/** Finds the segment that contains the last of these transactions. */
async function findSegment(history: ArchiveHistory, requested: GtidSet): Promise<TargetSegment> {
  if (countGtids(requested) === 0)
    throw new Error("the target GTID is empty. Specify it in the form uuid:23");
  const index = await findSegmentIndex(history, requested);
  if (index === undefined) {
    const { gtids } = await resolveLatest(history);
    const unknown = formatGtidSet(subtractGtidSet(requested, gtids)) || formatGtidSet(requested);
    throw new Error(
      `the binary log archive does not contain ${unknown}. It covers ${formatGtidSet(gtids) || "no transactions"}`,
    );
  }
  const segment = await history.readSegment(index);
  const matchingGtids = subtractGtidSet(requested, getGtidsBeforeSegment(segment));
  if (matchingGtids.size === 0)
    throw new Error(
      `${formatGtidSet(requested)} was committed before the binary log archive ${index === 0 ? "starts" : "resumes after a gap"} at ${segment.firstCommit}, so only a backup can contain it. Choose a later transaction, or restore a backup without a target`,
    );
  return { index, matchingGtids };
}

async function findSegmentIndex(history: ArchiveHistory, requested: GtidSet): Promise<number | undefined> {
  const isKnown = (segment: ArchiveSegment): boolean =>
    containsGtidSet(getGtidsAfterSegment(segment), requested);
  for (const range of await splitArchiveAtGaps(history)) {
    const index = await findFirstSegmentIndex(history, range, isKnown);
    if (index < range[1]) return index;
  }
  return undefined;
}

interface StopCondition {
  readonly isPastTarget: (transaction: ArchivedCommit) => boolean;
  /** The target time, if the target is a time. */
  readonly targetMicros?: EpochMicroseconds;
}

async function resolveWithinSegment(
  history: ArchiveHistory,
  index: number,
  { isPastTarget, targetMicros }: StopCondition,
): Promise<ResolvedRecoveryTarget> {
  const segment = await history.readSegment(index);
  // A segment that starts after the target is not read, because its data may be missing or damaged.
  const isLater = targetMicros !== undefined && parseTimestampMicros(segment.firstCommit) > targetMicros;
  const scanned = isLater ? { gtids: EMPTY_GTID_SET } : await history.scan(segment, isPastTarget);
  if (scanned.gtids.size > 0) return buildTarget(segment, index, scanned);
  const gtids = getGtidsBeforeSegment(segment);
  if (followsPreviousSegment(history, index, segment)) {
    const { lastCommit } = await history.readSegment(index - 1);
    return { gtids, endSegmentIndex: index, lastCommit: parseTimestampMicros(lastCommit) };
  }
  return {
    gtids,
    endSegmentIndex: index,
    ...(targetMicros !== undefined && { unverifiedTargetTime: targetMicros }),
  };
}

const buildTarget = (
  segment: ArchiveSegment,
  index: number,
  { gtids, stopOffset, lastCommit }: SegmentScanResult,
): ResolvedRecoveryTarget => ({
  gtids: unionGtidSets(getGtidsBeforeSegment(segment), gtids),
  endSegmentIndex: index + 1,
  ...(stopOffset !== undefined && { stopOffset }),
  ...(lastCommit !== undefined && { lastCommit }),
});
