/**
 * Deletes segments that the recovery window does not need, and the leftovers of killed archivers. A segment is
 * deleted only because an intact backup replaces it, never because something else is missing (ADR 0077).
 */
import type { ArchiveSegment } from "../../api/wire/archive";
import type { ArchiveState } from "../../api/wire/archiveState";
import { containsGtidSet, parseGtidSet } from "../../api/mysql/gtid";
import {
  backupEndedBy,
  backupStartedAfter,
  computeRecoveryWindow,
  containsTransactions,
  selectLastDurableBases,
  sortByEndTime,
  type BaseBackup,
} from "../../api/plan/recoveryWindow";
import type { StoredObject } from "../store/store";
import {
  formatManifestName,
  groupSegmentData,
  ignoreInvalidSegment,
  listSegmentNumbers,
  type BinlogSegmentStore,
} from "../repository/archive/segments";
import {
  getGtidsBeforeSegment,
  buildArchiveOutline,
  type ArchiveProgress,
} from "../repository/archive/archiveProgress";
import type { StoredBaseBackup } from "./baseBackups";

/** The archive is overdue once it exceeds `keep` by both `keep` and this. */
const MIN_OVERDUE_MS = 86_400_000;

export interface PruningFacts {
  readonly progress: ArchiveProgress;
  /** All backups that have a manifest. */
  readonly storedBackups: readonly StoredBaseBackup[];
  /** The intact backups that belong to the archive's history. */
  readonly usableBackups: readonly BaseBackup[];
  /** The start of the `keep` period. */
  readonly retentionStart: Date;
  readonly keepMs: number;
  readonly heldPaths: readonly string[];
}

export interface PruningPlan extends Pick<ArchiveState, "overdue"> {
  /** The first segment to keep, or 0 if the archive must stay as it is. */
  readonly firstKeptSegment: number;
}

/** Keeps the segments that the `keep` period, the last durable backup and the holds need. */
export async function planPruning(segments: BinlogSegmentStore, facts: PruningFacts): Promise<PruningPlan> {
  const { progress, storedBackups, usableBackups, retentionStart, keepMs, heldPaths } = facts;
  const now = new Date(retentionStart.getTime() + keepMs);
  // A damaged backup is listed too, and prevents all pruning until a newer one replaces it.
  const durable = [usableBackups, storedBackups].flatMap((bases) => selectLastDurableBases(bases, now));
  const periodBases = selectBasesOfPeriod(usableBackups, progress, retentionStart);
  let firstKeptSegment = await findFirstKeptSegment(segments, progress, periodBases);
  let limit: { readonly path: string; readonly endedAt?: string } | undefined;
  for (const path of new Set([...durable.map((base) => base.path), ...heldPaths])) {
    const kept = storedBackups.filter((base) => base.path === path && base.isIntact);
    const needed = await findFirstKeptSegment(segments, progress, kept);
    if (needed < firstKeptSegment)
      [firstKeptSegment, limit] = [needed, { path, endedAt: needed === 0 ? undefined : kept[0]?.endedAt }];
  }
  const start = limit?.endedAt ?? progress.firstSegment?.firstCommit;
  if (limit === undefined || start === undefined) return { firstKeptSegment };
  const isOverdue = retentionStart.getTime() - Date.parse(start) > Math.max(keepMs, MIN_OVERDUE_MS);
  return isOverdue ? { firstKeptSegment, overdue: { since: start, path: limit.path } } : { firstKeptSegment };
}

/**
 * Returns the backups from which a restore to a time after `since` may start, as far as they decide what is kept.
 * Returns none unless one of them is old enough to cover that whole period. Holes are disregarded, because their
 * objects may be put back.
 */
function selectBasesOfPeriod(
  bases: readonly BaseBackup[],
  progress: ArchiveProgress,
  since: Date,
): readonly BaseBackup[] {
  const { needs } = computeRecoveryWindow(bases, { ...buildArchiveOutline(progress), holes: [] }, since);
  const oldest = sortByEndTime(bases)
    .filter((base) => needs.includes(base.path) && backupEndedBy(base, since))
    .at(-1);
  if (oldest === undefined) return [];
  // A later backup of a lagging replica can have fewer transactions.
  const later = bases.filter(({ endedAt }) => Date.parse(endedAt) > Date.parse(oldest.endedAt));
  return [oldest, ...later.filter((base) => !containsTransactions(base, oldest.gtids))];
}

/** Returns the first segment that any of the backups needs, or 0 if the archive must stay as it is. */
async function findFirstKeptSegment(
  segments: BinlogSegmentStore,
  progress: ArchiveProgress,
  kept: readonly BaseBackup[],
): Promise<number> {
  const { gtidsBefore, timelineStartedAt } = buildArchiveOutline(progress);
  const read = (number: number) => segments.read(number).catch(ignoreInvalidSegment);
  let first = kept.length === 0 ? 0 : Infinity;
  for (const base of kept) {
    if (!backupStartedAfter(base, timelineStartedAt)) return 0;
    const needed = await findFirstNeededSegment(read, progress, base);
    if (needed === progress.firstSegment?.number && !containsTransactions(base, gtidsBefore)) return 0;
    first = Math.min(first, needed);
  }
  return first;
}

/** Deletes the segments before `from`. */
export async function pruneArchive(segments: BinlogSegmentStore, from: number): Promise<void> {
  const { manifests, data } = selectObjectsToPrune(await segments.list(), from);
  // Manifests go first. If pruning is interrupted, the orphaned data is deleted next time.
  await segments.remove(manifests);
  await segments.remove(data);
}

/** Deletes superseded checkpoints, and data that the manifest of its segment does not name. */
export async function removeLeftovers(
  segments: BinlogSegmentStore,
  objects: readonly StoredObject[],
): Promise<void> {
  await segments.remove(await segments.checkpoints.listSuperseded());
  for (const [number, names] of findDuplicateSegmentData(objects)) {
    const segment = await segments.read(number).catch(ignoreInvalidSegment);
    if (segment && names.includes(segment.data))
      await segments.remove(names.filter((name) => name !== segment.data));
  }
}

/** Returns the first number from this one on that is not in a hole. */
const skipHole = ({ holes = [] }: ArchiveProgress, from: number): number =>
  holes.find(({ firstMissing = 0, number }) => firstMissing <= from && from < number)?.number ?? from;

/**
 * Returns the number of the first segment after the backup. A binary search works because the previous GTIDs
 * only grow from one segment to the next, except where the history restarts, which is recorded as a gap.
 */
export async function findFirstNeededSegment(
  read: (number: number) => Promise<ArchiveSegment | undefined>,
  progress: ArchiveProgress,
  base: BaseBackup,
): Promise<number> {
  const backupGtids = parseGtidSet(base.gtids);
  const { gaps } = buildArchiveOutline(progress);
  // A later timeline reuses GTIDs, so the search ends where the backup's timeline does.
  const nextFork = gaps.find(({ fork, until }) => fork !== undefined && !backupStartedAfter(base, until));
  const end = nextFork ? nextFork.number - 1 : (progress.lastSegment?.number ?? 0);
  const coveredGaps = gaps.filter(
    ({ gtids, number }) => number <= end && containsGtidSet(backupGtids, parseGtidSet(gtids)),
  );
  let from = coveredGaps.at(-1)?.number ?? progress.firstSegment?.number ?? 0;
  for (let to = end; from < to;) {
    const middle = Math.ceil((from + to) / 2);
    const probed = skipHole(progress, middle);
    const segment = probed <= to ? await read(probed) : undefined;
    if (segment && containsGtidSet(backupGtids, getGtidsBeforeSegment(segment))) from = probed;
    else to = middle - 1;
  }
  return from;
}

/**
 * Selects all objects of the segments before `from`. Later data is kept even if it has no manifest, and an earlier
 * manifest is selected even if only its data was listed.
 */
export function selectObjectsToPrune(
  objects: readonly StoredObject[],
  from: number,
): { readonly manifests: readonly string[]; readonly data: readonly string[] } {
  const data = groupSegmentData(objects);
  const numbers = [...new Set([...listSegmentNumbers(objects), ...data.keys()])]
    .filter((number) => number < from)
    .sort((a, b) => a - b);
  return {
    manifests: numbers.map(formatManifestName),
    data: numbers.flatMap((number) => data.get(number)?.map(({ key }) => key) ?? []),
  };
}

/** Finds segments with several data objects, which are left by an archiver that was killed or lost a race. */
export const findDuplicateSegmentData = (
  objects: readonly StoredObject[],
): ReadonlyMap<number, readonly string[]> =>
  new Map(
    [...groupSegmentData(objects)]
      .filter(([, all]) => all.length > 1)
      .map(([number, all]) => [number, all.map(({ key }) => key)]),
  );
