/** What an archive and the backups beside it have, as one attempt finds it in the store and carries it on. */
import type { ArchivedPiece, ArchiveReached } from "../../api/wire/archive";
import { formatGtidSet, parseGtidSet, unionGtid, type GtidSet } from "../../api/mysql/gtid";
import type { Base, Outline } from "../../api/plan/retention";
import { BadManifest } from "../catalog/manifest";
import { basesIn, readManifest } from "../copy/storedBackups";
import type { Store } from "../store/store";
import { numbersIn, type Pieces } from "./pieces";

export interface ArchiveProgress {
  /** Newest piece, and the oldest from which none is missing; absent = there is none. */
  readonly first?: ArchivedPiece;
  readonly last?: ArchivedPiece;
  readonly reached?: ArchiveReached;
  /** Of all that is in the archive's folder. */
  readonly bytes: number;
}

/** @throws Error when somebody has changed a piece that the archive goes on from */
export async function readArchiveProgress(pieces: Pieces): Promise<ArchiveProgress> {
  const objects = await pieces.list();
  const numbers = numbersIn(objects);
  const read = async (number: number | undefined): Promise<ArchivedPiece | undefined> =>
    number === undefined ? undefined : pieces.readProven(number);
  const [first, last] = await Promise.all([
    read(numbers.find((number, at) => number + numbers.length - 1 - at === numbers.at(-1))),
    read(numbers.at(-1)),
  ]);
  const reached = await pieces.reached(last);
  return { first, last, reached, bytes: objects.reduce((sum, { bytes }) => sum + bytes, 0) };
}

export const knownBefore = ({ before, lost = "" }: ArchivedPiece): GtidSet =>
  unionGtid(parseGtidSet(before), parseGtidSet(lost));

/** Holes that lie before the first piece count no longer: what it begins after tells enough. */
export function outlineOf({ first, last, reached }: ArchiveProgress): Outline {
  const gaps = last?.gaps?.filter(({ number }) => number > (first?.number ?? 0)) ?? [];
  const begins = first ? formatGtidSet(knownBefore(first)) : (reached?.gtids ?? "");
  return { begins, startedAt: first?.timeline?.startedAt, gaps, reached };
}

/** The last moment that is archived: what a hole begins after. */
export function lastMoment({ last, reached }: ArchiveProgress): string | undefined {
  const isOfLast = reached !== undefined && reached.number === (last?.number ?? 0);
  return isOfLast && reached.at > (last?.lastCommit ?? "") ? reached.at : last?.lastCommit;
}

export const withPiece = (standing: ArchiveProgress, piece: ArchivedPiece): ArchiveProgress => ({
  ...standing,
  first: standing.first ?? piece,
  last: piece,
  bytes: standing.bytes + piece.bytes,
});

/** The complete backups of the cluster. Each manifest is read once. */
export class Bases {
  private known = new Map<string, Base>();

  /** Oldest first. */
  async read(store: Store, clusterId: string): Promise<readonly Base[]> {
    const found = new Map<string, Base>();
    for (const path of await basesIn(store, clusterId)) {
      const base = this.known.get(path) ?? (await readBase(store, path));
      if (base) found.set(path, base);
    }
    this.known = found;
    return [...found.values()];
  }
}

/** @returns undefined where there is none, or one that cannot be restored anyway */
async function readBase(store: Store, path: string): Promise<Base | undefined> {
  try {
    const manifest = await readManifest(store, path);
    if (manifest === undefined) return undefined;
    const { gtids, begunAt, endedAt, lastTransaction } = manifest;
    return { path, gtids, begunAt, endedAt, lastTransaction };
  } catch (error) {
    if (error instanceof BadManifest) return undefined;
    throw error;
  }
}
