/** Deletes segments that the recovery window does not need, and the leftovers of killed archivers. */
import { pieceNumber, type ArchivedPiece } from "../../api/wire/archive";
import { containsGtid, parseGtidSet } from "../../api/mysql/gtid";
import { beganAfter, type Base } from "../../api/plan/retention";
import type { StoredObject } from "../store/store";
import { numbersIn, type Pieces } from "./pieces";
import { knownBefore, outlineOf, type ArchiveProgress } from "./archiveProgress";

/**
 * @param base the oldest backup that the window needs. Segments after it are kept. Without it, all are kept.
 */
export async function tidyUp(
  pieces: Pieces,
  standing: ArchiveProgress,
  base: Base | undefined,
): Promise<void> {
  const objects = await pieces.list();
  const from = base && (await firstNeeded((number) => pieces.read(number), standing, base));
  const { manifests, data } = goneOf(objects, from ?? 0);
  // Manifests go first. If pruning is interrupted, the orphaned data is ignored and is deleted next time.
  await pieces.remove(manifests);
  await pieces.remove(data);
  await pieces.remove(await pieces.marks.former());
  for (const [number, names] of rivalsIn(objects, from ?? 0)) {
    const piece = await pieces.read(number);
    if (piece) await pieces.remove(names.filter((name) => name !== piece.data));
  }
}

/**
 * Returns the number of the first segment after the backup. A binary search works because the previous GTIDs
 * only grow from one segment to the next, except where the history restarts, which is recorded as a gap.
 */
export async function firstNeeded(
  read: (number: number) => Promise<ArchivedPiece | undefined>,
  standing: ArchiveProgress,
  base: Base,
): Promise<number> {
  const have = parseGtidSet(base.gtids);
  const { gaps } = outlineOf(standing);
  // A later timeline reuses GTIDs, so the search ends where the backup's timeline does.
  const nextFork = gaps.find(({ fork, until }) => fork !== undefined && !beganAfter(base, until));
  const end = nextFork ? nextFork.number - 1 : (standing.last?.number ?? 0);
  const passed = gaps.filter(({ gtids, number }) => number <= end && containsGtid(have, parseGtidSet(gtids)));
  let from = passed.at(-1)?.number ?? standing.first?.number ?? 0;
  for (let to = end; from < to;) {
    const middle = Math.ceil((from + to) / 2);
    const piece = await read(middle);
    if (piece && containsGtid(have, knownBefore(piece))) from = middle;
    else to = middle - 1;
  }
  return from;
}

const DATA = /^(\d{10})-[0-9a-f]+\.binlog\.zst$/;
const numberOf = (name: string): number | undefined => {
  const found = DATA.exec(name)?.[1];
  return found === undefined ? undefined : Number(found);
};

/**
 * Selects all objects of segments before `from`, and older data objects whose manifest is already deleted.
 */
export function goneOf(
  objects: readonly StoredObject[],
  from: number,
): { readonly manifests: readonly string[]; readonly data: readonly string[] } {
  const numbers = numbersIn(objects);
  const first = Math.max(from, numbers[0] ?? 0);
  return {
    manifests: numbers.filter((number) => number < from).map((number) => `${pieceNumber(number)}.json`),
    data: objects.flatMap(({ key }) => ((numberOf(key) ?? Infinity) < first ? [key] : [])),
  };
}

/** Finds segments with several data objects, which are left by an archiver that was killed or lost a race. */
export function rivalsIn(
  objects: readonly StoredObject[],
  from: number,
): ReadonlyMap<number, readonly string[]> {
  const names = new Map<number, string[]>();
  for (const { key } of objects) {
    const number = numberOf(key);
    if (number !== undefined && number >= from) names.set(number, [...(names.get(number) ?? []), key]);
  }
  return new Map([...names].filter(([, all]) => all.length > 1));
}
