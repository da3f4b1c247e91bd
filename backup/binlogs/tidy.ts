/** Takes away what no moment of the window needs, and what killed writers have left. */
import { pieceNumber, type ArchivedPiece } from "../../api/wire/archive";
import { containsGtid, parseGtidSet } from "../../api/mysql/gtid";
import { beganAfter, type Base } from "../../api/plan/retention";
import type { StoredObject } from "../store/store";
import { numbersIn, type Pieces } from "./pieces";
import { knownBefore, outlineOf, type ArchiveProgress } from "./archiveProgress";

/**
 * @param base the oldest backup that the window needs: it leads to every piece that stays. Absent = all stay
 */
export async function tidyUp(
  pieces: Pieces,
  standing: ArchiveProgress,
  base: Base | undefined,
): Promise<void> {
  const objects = await pieces.list();
  const from = base && (await firstNeeded((number) => pieces.read(number), standing, base));
  const { manifests, data } = goneOf(objects, from ?? 0);
  // What is left of a piece without its manifest is none, and goes the next time.
  await pieces.remove(manifests);
  await pieces.remove(data);
  await pieces.remove(await pieces.marks.former());
  for (const [number, names] of rivalsIn(objects, from ?? 0)) {
    const piece = await pieces.read(number);
    if (piece) await pieces.remove(names.filter((name) => name !== piece.data));
  }
}

/**
 * The number of the first piece after the backup. Asks for few of them: whatever was committed before a piece
 * was committed before the next, too, but for where the history began anew, and that is a gap.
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
 * All that belongs to a piece below `from`, and data below the first piece: their manifest has gone before
 * them. Pure.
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

/** Pieces whose data are there more than once: a writer was killed, or another one was quicker. Pure. */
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
