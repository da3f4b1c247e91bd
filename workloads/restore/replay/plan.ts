/**
 * Plans a point-in-time recovery: it selects a backup and the segments after it, and checks that they reach
 * the target without a gap. The server's applier skips a missing segment silently, so the check uses GTID
 * sets before any data is downloaded.
 */
import type { ArchiveSegment } from "../../../api/wire/archive";
import type { RestoreTarget } from "../../../api/wire/backups";
import { getErrorMessage } from "../../../utils/errorMessage";
import {
  containsGtidSet,
  countGtids,
  EMPTY_GTID_SET,
  formatGtidSet,
  parseGtidSet,
  subtractGtidSet,
  type GtidSet,
} from "../../../api/mysql/gtid";
import type { StoredPhysicalBackup } from "../../repository/backups/storedBackups";
import { getGtidsAfterSegment } from "../../repository/archive/startPoint";
import { formatCommitTime } from "../../binlog/spool";
import {
  findFirstSegmentIndex,
  splitArchiveAtGaps,
  type ArchiveHistory,
} from "../../repository/archive/history";
import { assertNoArchiveGap } from "./gaps";
import { parseTimestampMicros } from "../../binlog/timestamp";
import { resolveRecoveryTarget, readArchiveGtidSet, type ResolvedRecoveryTarget } from "./target";
import {
  describeTimelineFork,
  isBackupOnTimeline,
  selectTimeline,
  splitArchiveIntoTimelines,
  type TimelineHistory,
} from "../../repository/archive/timelines";

export interface PointInTimeRecoveryPlan {
  readonly base: StoredPhysicalBackup;
  /** The exact set that the server must have executed at the end. */
  readonly gtids: GtidSet;
  /** The segments to replay, in order. Empty if the backup itself is the target. */
  readonly segments: readonly ArchiveSegment[];
  /** The offset in the last segment's uncompressed data at which to stop. Absent if all of it is replayed. */
  readonly stopOffset?: number;
  /** Transactions that are marked as executed before the replay, so that they are never applied. */
  readonly skippedGtids: GtidSet;
  /** The commit time of the last transaction. Absent if that transaction is only in the backup. */
  readonly restoredTo?: string;
}

export interface PointInTimeRecoveryRequest {
  readonly to: RestoreTarget;
  readonly skipGtids: GtidSet;
}

/** The backups from which a recovery may start. */
export interface BaseBackupCandidates {
  /** Oldest first. */
  readonly paths: readonly string[];
  read(path: string): Promise<StoredPhysicalBackup | UnusableBackup>;
}

export interface UnusableBackup {
  /** A complete clause that names the backup. */
  readonly problem: string;
  /** Set if the backup is merely too new, which an error reports only for the oldest backup. */
  readonly reason?: "afterTarget";
}

/** @throws Error explaining why the target is unreachable and what can be restored instead */
export async function planPointInTimeRecovery(
  history: ArchiveHistory,
  candidates: BaseBackupCandidates,
  request: PointInTimeRecoveryRequest,
): Promise<PointInTimeRecoveryPlan> {
  const timelines = await splitArchiveIntoTimelines(history);
  try {
    return await planWithin(selectTimeline(timelines, request.to), candidates, request);
  } catch (cause) {
    const fork = describeTimelineFork(timelines);
    throw fork === undefined ? cause : new Error(`${getErrorMessage(cause)}. ${fork}`, { cause });
  }
}

async function planWithin(
  history: TimelineHistory,
  candidates: BaseBackupCandidates,
  request: PointInTimeRecoveryRequest,
): Promise<PointInTimeRecoveryPlan> {
  const target = await resolveRecoveryTarget(history, request.to);
  const unknown = subtractGtidSet(request.skipGtids, await readArchiveGtidSet(history));
  if (unknown.size > 0)
    throw new Error(`cannot skip ${formatGtidSet(unknown)}: not found in the binary log archive`);
  const base = await chooseBase(history, candidates, { ...request, target });
  return planFrom(history, base, { ...request, target });
}

interface ResolvedRequest extends PointInTimeRecoveryRequest {
  readonly target: ResolvedRecoveryTarget;
}

/** Chooses the newest suitable backup, which leaves the least to replay. */
async function chooseBase(
  timeline: TimelineHistory,
  { paths, read }: BaseBackupCandidates,
  request: ResolvedRequest,
): Promise<StoredPhysicalBackup> {
  const rejected: UnusableBackup[] = [];
  for (const path of [...paths].reverse()) {
    const found = await read(path);
    if ("problem" in found) {
      rejected.push(found);
      continue;
    }
    const rejection = checkBaseBackup(found, request) ?? (await checkTimeline(timeline, found, request));
    if (rejection === undefined) return found;
    rejected.push(rejection);
  }
  const oldest = rejected.at(-1);
  if (oldest === undefined)
    throw new Error("the store has no backup of this cluster to start the recovery from");
  const others = rejected.slice(0, -1).filter(({ reason }) => reason !== "afterTarget");
  const problems = [oldest, ...others.slice(0, MAX_OTHER_PROBLEMS)].map(({ problem }) => problem);
  throw new Error(
    `no backup can be restored to the target: ${problems.join("; ")}. Choose a later time or transaction${rejected.length === 1 ? ", or another backup" : ""}`,
  );
}

/** @throws Error when the backup shows that the archive does not end with the latest state of the cluster */
async function checkTimeline(
  timeline: TimelineHistory,
  { path, manifest }: StoredPhysicalBackup,
  { to, target }: ResolvedRequest,
): Promise<UnusableBackup | undefined> {
  if (await isBackupOnTimeline(timeline, manifest)) return undefined;
  const { lastTransaction, endedAt } = manifest;
  if (
    to.latest === true &&
    lastTransaction &&
    parseTimestampMicros(lastTransaction.committedAt) > (target.lastCommit ?? Infinity)
  )
    throw new Error(
      `${path} is newer than the archive and belongs to a different history: the cluster was rolled back after the last archived transaction. Restore that backup without a target, or specify a time`,
    );
  return { problem: `backup ${path} from ${endedAt} does not belong to timeline ${timeline.id}` };
}

const MAX_OTHER_PROBLEMS = 3;

/** Returns why the recovery cannot start from this backup, or undefined if it can. */
function checkBaseBackup(
  { path, manifest }: StoredPhysicalBackup,
  { target, skipGtids, to }: ResolvedRequest,
): UnusableBackup | undefined {
  const { endedAt } = manifest;
  const backupGtids = parseGtidSet(manifest.gtids);
  if (countGtids(subtractGtidSet(skipGtids, backupGtids)) < countGtids(skipGtids))
    return { problem: `backup ${path} from ${endedAt} already contains transactions that should be skipped` };
  const isReached = containsGtidSet(backupGtids, target.gtids);
  if (to.latest === true && isReached) return undefined; // The backup is ahead of the archive.
  if (!containsGtidSet(target.gtids, backupGtids))
    return {
      reason: "afterTarget",
      problem: `backup ${path} from ${endedAt} contains transactions after the target`,
    };
  if (target.unverifiedTargetTime === undefined) return undefined;
  return isReached && parseTimestampMicros(endedAt) <= target.unverifiedTargetTime
    ? undefined
    : {
        problem: `backup ${path} finished at ${endedAt}, and the archive does not cover the period between that time and the target`,
      };
}

/** Selects the segments from this backup to the target. @throws Error if there is a gap */
async function planFrom(
  history: ArchiveHistory,
  base: StoredPhysicalBackup,
  { target, skipGtids }: ResolvedRequest,
): Promise<PointInTimeRecoveryPlan> {
  const backupGtids = parseGtidSet(base.manifest.gtids);
  const { stopOffset, lastCommit } = target;
  const isAhead = !containsGtidSet(target.gtids, backupGtids);
  const commitTime = lastCommit === undefined || isAhead ? {} : { restoredTo: formatCommitTime(lastCommit) };
  if (containsGtidSet(backupGtids, target.gtids))
    return { base, gtids: backupGtids, segments: [], skippedGtids: EMPTY_GTID_SET, ...commitTime };
  const first = await findFirstSegmentAfterBackup(history, backupGtids, target);
  const segments = await readSegments(history, first, target.endSegmentIndex);
  assertNoArchiveGap({ history, base, targetGtids: target.gtids, segments });
  const skippedGtids = subtractGtidSet(skipGtids, subtractGtidSet(skipGtids, target.gtids));
  return {
    base,
    gtids: target.gtids,
    segments,
    ...(stopOffset !== undefined && { stopOffset }),
    skippedGtids,
    ...commitTime,
  };
}

/**
 * Returns the index of the first segment with a transaction that the backup does not have. It comes after
 * every gap that the backup covers.
 */
async function findFirstSegmentAfterBackup(
  history: ArchiveHistory,
  backupGtids: GtidSet,
  { endSegmentIndex }: ResolvedRecoveryTarget,
): Promise<number> {
  let begin = 0;
  for (const [from] of await splitArchiveAtGaps(history)) {
    if (from === 0 || from >= endSegmentIndex) continue;
    const { lost = "" } = await history.readSegment(from);
    if (containsGtidSet(backupGtids, parseGtidSet(lost))) begin = from;
  }
  const isNeeded = (segment: ArchiveSegment) => !containsGtidSet(backupGtids, getGtidsAfterSegment(segment));
  return findFirstSegmentIndex(history, [begin, endSegmentIndex], isNeeded);
}

const MAX_CONCURRENT_READS = 16;

async function readSegments(history: ArchiveHistory, from: number, to: number): Promise<ArchiveSegment[]> {
  const segments: ArchiveSegment[] = [];
  for (let index = from; index < to; index += MAX_CONCURRENT_READS) {
    const length = Math.min(MAX_CONCURRENT_READS, to - index);
    const indexes = Array.from({ length }, (_, each) => index + each);
    segments.push(...(await Promise.all(indexes.map((each) => history.readSegment(each)))));
  }
  return segments;
}
