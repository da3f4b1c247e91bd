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
  /** The index of the first segment that is not needed. */
  readonly places: number;
  /** The byte offset at which to stop in the last segment. Absent if all of it is needed. */
  readonly end?: number;
  /** The commit time of the last transaction. Absent if it precedes the archive. */
  readonly lastCommit?: EpochMicroseconds;
  /**
   * Set to the target time if the archive does not show when the cluster reached this GTID set. The target is
   * then valid only if a backup with exactly this set had finished by that time.
   */
  readonly unprovenAt?: EpochMicroseconds;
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
  moment: EpochMicroseconds,
): Promise<ResolvedRecoveryTarget> {
  const { length } = history.numbers;
  const place = await findFirstSegmentIndex(
    history,
    [0, length],
    ({ lastCommit }) => parseTimestampMicros(lastCommit) > moment,
  );
  const beforeGap = await resolveTimeBeforeGap(history, place, moment);
  if (beforeGap) return beforeGap;
  if (place < length)
    return resolveWithinSegment(history, place, { isBeyond: ({ committed }) => committed > moment, moment });
  const known = await getLatestArchivedTime(history);
  if (known === undefined || moment > known)
    throw new Error(
      `${formatCommitTime(moment)} is after the end of the binary log archive${known === undefined ? "" : `: the latest restorable time is ${formatCommitTime(known)}`}. Choose an earlier time, or set latest: true`,
    );
  await assertEndIsCurrent(history);
  const all = await resolveLatest(history);
  return length === 0 || lacksLastSegments(history) ? { ...all, unprovenAt: moment } : all;
}

/**
 * Resolves a time at which the segment before `place` is known to have been the newest, so that the time stays
 * restorable whatever is missing after that segment.
 */
async function resolveTimeBeforeGap(
  history: ArchiveHistory,
  place: number,
  moment: EpochMicroseconds,
): Promise<ResolvedRecoveryTarget | undefined> {
  if (place === 0) return undefined;
  const previous = await history.readSegment(place - 1);
  const next = place < history.numbers.length ? await history.readSegment(place) : undefined;
  const idleUntil = next?.gaps?.find(({ number }) => number === previous.number + 1)?.after;
  const lastCommit = parseTimestampMicros(previous.lastCommit);
  if (moment > Math.max(lastCommit, idleUntil === undefined ? 0 : parseTimestampMicros(idleUntil)))
    return undefined;
  const hasLaterCommit = next === undefined || parseTimestampMicros(next.firstCommit) > moment;
  return hasLaterCommit ? { gtids: getGtidsAfterSegment(previous), places: place, lastCommit } : undefined;
}

const lacksLastSegments = ({ numbers, reached }: ArchiveHistory): boolean =>
  reached !== undefined && reached.number > (numbers.at(-1) ?? Infinity);

/**
 * Missing segments normally show as missing GTIDs. That fails if they started a timeline, which uses the GTIDs
 * again, and the stored segments would then pass for the latest state.
 */
async function assertEndIsCurrent(history: ArchiveHistory): Promise<void> {
  const last = await readLastSegment(history);
  if (last === undefined || !lacksLastSegments(history)) return;
  if (containsGtidSet(getGtidsAfterSegment(last), parseGtidSet(history.reached?.gtids ?? "")))
    throw new Error(
      `the segments after segment ${last.number} are not in the store, and the cluster may have been rolled back since. Restore to ${last.lastCommit} or earlier, or restore a later backup without a target`,
    );
}

/** While the cluster is idle, the checkpoint extends the archive beyond its last commit. */
async function getLatestArchivedTime(history: ArchiveHistory): Promise<EpochMicroseconds | undefined> {
  const last = await readLastSegment(history);
  const known = [history.reached?.at, last?.lastCommit].flatMap((text) =>
    text === undefined ? [] : parseTimestampMicros(text),
  );
  return known.length === 0 ? undefined : Math.max(...known);
}

const readLastSegment = async (history: ArchiveHistory): Promise<ArchiveSegment | undefined> =>
  history.numbers.length === 0 ? undefined : history.readSegment(history.numbers.length - 1);

async function resolveLatest(history: ArchiveHistory): Promise<ResolvedRecoveryTarget> {
  const { numbers, reached } = history;
  const last = await readLastSegment(history);
  // The checkpoint reveals missing segments at the end, unless it is older than the last segment.
  const checkpointed =
    reached && reached.number >= (last?.number ?? 0) ? parseGtidSet(reached.gtids) : EMPTY_GTID_SET;
  const gtids = unionGtidSets(last ? getGtidsAfterSegment(last) : EMPTY_GTID_SET, checkpointed);
  return {
    gtids,
    places: numbers.length,
    ...(last && { lastCommit: parseTimestampMicros(last.lastCommit) }),
  };
}

/** Returns every GTID that the archive accounts for. */
export const readArchiveGtidSet = async (history: ArchiveHistory): Promise<GtidSet> =>
  (await resolveLatest(history)).gtids;

async function resolveGtid(history: ArchiveHistory, wanted: GtidSet): Promise<ResolvedRecoveryTarget> {
  const { place, here } = await findSegment(history, wanted);
  let left = countGtids(here);
  // Stops at the transaction after the last requested one.
  const isBeyond = ({ gtid }: ArchivedCommit): boolean => {
    if (left === 0) return true;
    if (hasGtid(here, gtid)) left -= 1;
    return false;
  };
  return resolveWithinSegment(history, place, { isBeyond });
}

async function resolveBeforeGtid(history: ArchiveHistory, wanted: GtidSet): Promise<ResolvedRecoveryTarget> {
  if (countGtids(wanted) > 1)
    throw new Error(
      `beforeGtid ${formatGtidSet(wanted)} is more than one transaction. Specify the first one only`,
    );
  const { place, here } = await findSegment(history, wanted);
  return resolveWithinSegment(history, place, { isBeyond: ({ gtid }) => hasGtid(here, gtid) });
}

interface TargetSegment {
  readonly place: number;
  /** The requested transactions that are in this segment. */
  readonly here: GtidSet;
}

/** Finds the segment that contains the last of these transactions. */
async function findSegment(history: ArchiveHistory, wanted: GtidSet): Promise<TargetSegment> {
  if (countGtids(wanted) === 0) throw new Error("the target GTID is empty. Specify it in the form uuid:23");
  const place = await findSegmentIndex(history, wanted);
  if (place === undefined) {
    const { gtids } = await resolveLatest(history);
    const unknown = formatGtidSet(subtractGtidSet(wanted, gtids)) || formatGtidSet(wanted);
    throw new Error(
      `the binary log archive does not contain ${unknown}. It covers ${formatGtidSet(gtids) || "no transactions"}`,
    );
  }
  const segment = await history.readSegment(place);
  const here = subtractGtidSet(wanted, getGtidsBeforeSegment(segment));
  if (here.size === 0)
    throw new Error(
      `${formatGtidSet(wanted)} was committed before the binary log archive ${place === 0 ? "starts" : "resumes after a gap"} at ${segment.firstCommit}, so only a backup can contain it. Choose a later transaction, or restore a backup without a target`,
    );
  return { place, here };
}

async function findSegmentIndex(history: ArchiveHistory, wanted: GtidSet): Promise<number | undefined> {
  const isKnown = (segment: ArchiveSegment): boolean =>
    containsGtidSet(getGtidsAfterSegment(segment), wanted);
  for (const range of await splitArchiveAtGaps(history)) {
    const place = await findFirstSegmentIndex(history, range, isKnown);
    if (place < range[1]) return place;
  }
  return undefined;
}

interface StopCondition {
  readonly isBeyond: (transaction: ArchivedCommit) => boolean;
  /** The target time, if the target is a time. */
  readonly moment?: EpochMicroseconds;
}

async function resolveWithinSegment(
  history: ArchiveHistory,
  place: number,
  { isBeyond, moment }: StopCondition,
): Promise<ResolvedRecoveryTarget> {
  const segment = await history.readSegment(place);
  // A segment that starts after the target is not read, because its data may be missing or damaged.
  const isLater = moment !== undefined && parseTimestampMicros(segment.firstCommit) > moment;
  const scanned = isLater ? { gtids: EMPTY_GTID_SET } : await history.scan(segment, isBeyond);
  if (scanned.gtids.size > 0) return buildTarget(segment, place, scanned);
  const gtids = getGtidsBeforeSegment(segment);
  if (followsPreviousSegment(history, place, segment)) {
    const { lastCommit } = await history.readSegment(place - 1);
    return { gtids, places: place, lastCommit: parseTimestampMicros(lastCommit) };
  }
  return { gtids, places: place, ...(moment !== undefined && { unprovenAt: moment }) };
}

const buildTarget = (
  segment: ArchiveSegment,
  place: number,
  { gtids, end, lastCommit }: SegmentScanResult,
): ResolvedRecoveryTarget => ({
  gtids: unionGtidSets(getGtidsBeforeSegment(segment), gtids),
  places: place + 1,
  ...(end !== undefined && { end }),
  ...(lastCommit !== undefined && { lastCommit }),
});
