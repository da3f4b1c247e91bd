/** Deletes segments that the recovery window does not need, and the leftovers of killed archivers. */
import { formatSegmentNumber, type ArchiveSegment } from "../../../api/wire/archive";
import { containsGtidSet, parseGtidSet } from "../../../api/mysql/gtid";
import { backupStartedAfter, type BaseBackup } from "../../../api/plan/recoveryWindow";
import type { StoredObject } from "../store/store";
import { listSegmentNumbers, type BinlogSegmentStore } from "./segments";
import { getGtidsBeforeSegment, buildArchiveOutline, type ArchiveProgress } from "./archiveProgress";

/**
 * @param base the oldest backup that the window needs. Segments after it are kept. Without it, all are kept.
 */
export async function pruneArchive(
  segments: BinlogSegmentStore,
  progress: ArchiveProgress,
  base: BaseBackup | undefined,
): Promise<void> {
  const objects = await segments.list();
  const from = base && (await findFirstNeededSegment((number) => segments.read(number), progress, base));
  const { manifests, data } = selectObjectsToPrune(objects, from ?? 0);
  // Manifests go first. If pruning is interrupted, the orphaned data is ignored and is deleted next time.
  await segments.remove(manifests);
  await segments.remove(data);
  await segments.remove(await segments.marks.listSuperseded());
  for (const [number, names] of findDuplicateSegmentData(objects, from ?? 0)) {
    const segment = await segments.read(number);
    if (segment) await segments.remove(names.filter((name) => name !== segment.data));
  }
}

/**
 * Returns the number of the first segment after the backup. A binary search works because the previous GTIDs
 * only grow from one segment to the next, except where the history restarts, which is recorded as a gap.
 */
export async function findFirstNeededSegment(
  read: (number: number) => Promise<ArchiveSegment | undefined>,
  progress: ArchiveProgress,
  base: BaseBackup,
): Promise<number> {
  const have = parseGtidSet(base.gtids);
  const { gaps } = buildArchiveOutline(progress);
  // A later timeline reuses GTIDs, so the search ends where the backup's timeline does.
  const nextFork = gaps.find(({ fork, until }) => fork !== undefined && !backupStartedAfter(base, until));
  const end = nextFork ? nextFork.number - 1 : (progress.last?.number ?? 0);
  const passed = gaps.filter(
    ({ gtids, number }) => number <= end && containsGtidSet(have, parseGtidSet(gtids)),
  );
  let from = passed.at(-1)?.number ?? progress.first?.number ?? 0;
  for (let to = end; from < to;) {
    const middle = Math.ceil((from + to) / 2);
    const segment = await read(middle);
    if (segment && containsGtidSet(have, getGtidsBeforeSegment(segment))) from = middle;
    else to = middle - 1;
  }
  return from;
}

const DATA_OBJECT_NAME = /^(\d{10})-[0-9a-f]+\.binlog\.zst$/;
const parseSegmentNumber = (name: string): number | undefined => {
  const found = DATA_OBJECT_NAME.exec(name)?.[1];
  return found === undefined ? undefined : Number(found);
};

/**
 * Selects all objects of segments before `from`, and older data objects whose manifest is already deleted.
 */
export function selectObjectsToPrune(
  objects: readonly StoredObject[],
  from: number,
): { readonly manifests: readonly string[]; readonly data: readonly string[] } {
  const numbers = listSegmentNumbers(objects);
  const first = Math.max(from, numbers[0] ?? 0);
  return {
    manifests: numbers
      .filter((number) => number < from)
      .map((number) => `${formatSegmentNumber(number)}.json`),
    data: objects.flatMap(({ key }) => ((parseSegmentNumber(key) ?? Infinity) < first ? [key] : [])),
  };
}

/** Finds segments with several data objects, which are left by an archiver that was killed or lost a race. */
export function findDuplicateSegmentData(
  objects: readonly StoredObject[],
  from: number,
): ReadonlyMap<number, readonly string[]> {
  const names = new Map<number, string[]>();
  for (const { key } of objects) {
    const number = parseSegmentNumber(key);
    if (number !== undefined && number >= from) names.set(number, [...(names.get(number) ?? []), key]);
  }
  return new Map([...names].filter(([, all]) => all.length > 1));
}
