/** The state of an archive and its base backups, which each attempt reads from the store and then updates. */
import type { ArchivedPiece, ArchiveReached } from "../../api/wire/archive";
import { formatGtidSet, parseGtidSet, unionGtid, type GtidSet } from "../../api/mysql/gtid";
import type { Base, Outline } from "../../api/plan/retention";
import { BadManifest } from "../catalog/manifest";
import { basesIn, readManifest } from "../copy/storedBackups";
import type { Store } from "../store/store";
import { numbersIn, type Pieces } from "./pieces";

export interface ArchiveProgress {
  /** The first and last segments of the newest consecutively numbered run. Absent if the archive is empty. */
  readonly first?: ArchivedPiece;
  readonly last?: ArchivedPiece;
  readonly reached?: ArchiveReached;
  /** The total size of the archive's folder. */
  readonly bytes: number;
}

/** @throws Error if the first or last segment has been modified */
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

/** Omits gaps before the first segment, because `begins` already covers them. */
export function outlineOf({ first, last, reached }: ArchiveProgress): Outline {
  const gaps = last?.gaps?.filter(({ number }) => number > (first?.number ?? 0)) ?? [];
  const begins = first ? formatGtidSet(knownBefore(first)) : (reached?.gtids ?? "");
  return { begins, startedAt: first?.timeline?.startedAt, gaps, reached };
}

/** Returns the latest archived point in time, which is where a new gap would start. */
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

/** Lists a cluster's complete backups, reading each manifest only once. */
export class Bases {
  private known = new Map<string, Base>();

  /** Returns the backups, oldest first. */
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

/** @returns undefined if the manifest is missing or invalid, since such a backup cannot be restored */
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
