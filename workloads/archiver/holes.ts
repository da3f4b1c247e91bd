/** Finds the segments that were archived, but whose objects are now missing or have the wrong size. */
import { formatGtidSet } from "../../api/mysql/gtid";
import type { ArchiveSegment } from "../../api/wire/archive";
import type { ArchiveGap } from "../../api/wire/archiveState";
import type { StoredObject } from "../store/store";
import { getGtidsBeforeSegment, type ArchiveListing } from "../repository/archive/archiveProgress";
import {
  formatManifestName,
  groupSegmentData,
  ignoreInvalidSegment,
  type BinlogSegmentStore,
} from "../repository/archive/segments";
import { getGtidsAfterSegment } from "../repository/archive/startPoint";

/** Archiving pauses during a check, so a new process spreads the manifests of a long archive over several. */
const MAX_READS_PER_CHECK = 2_000;
const MAX_CONCURRENT_READS = 16;

/** What a manifest says about its data. Both fields are absent if the manifest is missing or invalid. */
interface ExpectedData extends Partial<Pick<ArchiveSegment, "data" | "bytes">> {
  /** The size and time of the manifest that was read. */
  readonly manifestVersion: string;
}

export interface HoleCheckResult {
  /** Oldest first. */
  readonly holes: readonly ArchiveGap[];
  /** False if the sizes of some segments are still to be checked. */
  readonly isComplete: boolean;
}

export class ArchiveHoleFinder {
  private expectedBySegment = new Map<number, ExpectedData>();
  /** The lowest number that this process has seen and has not pruned. */
  private lowestSegment = Infinity;

  constructor(private readonly maxReads = MAX_READS_PER_CHECK) {}

  /** Records that the segments before this one are deleted on purpose. */
  recordPruning(firstKept: number): void {
    this.lowestSegment = firstKept;
  }

  async check(segments: BinlogSegmentStore, listing: ArchiveListing): Promise<HoleCheckResult> {
    const isComplete = await this.readManifests(segments, listing);
    const data = groupSegmentData(listing.objects);
    const intact = listing.segmentNumbers.filter((number) => this.hasData(number, data.get(number) ?? []));
    const lastSegment = listing.segmentNumbers.at(-1) ?? 0;
    const numbers = [...data.keys(), ...listing.segmentNumbers];
    this.lowestSegment = numbers.reduce((a, b) => Math.min(a, b), this.lowestSegment);
    const holes: ArchiveGap[] = [];
    let firstMissing = this.lowestSegment;
    for (const nextSegment of [...intact, lastSegment + 1]) {
      if (firstMissing < nextSegment)
        holes.push(await describeHole(segments, { firstMissing, nextSegment, lastSegment }));
      firstMissing = nextSegment + 1;
    }
    return { holes, isComplete };
  }

  private hasData(number: number, stored: readonly StoredObject[]): boolean {
    const expected = this.expectedBySegment.get(number);
    if (expected === undefined) return stored.length > 0;
    return stored.some(({ key, bytes }) => key === expected.data && bytes === expected.bytes);
  }

  /** Reads the manifests that are new or have changed, newest first. @returns whether none is left */
  private async readManifests(
    segments: BinlogSegmentStore,
    { objects, segmentNumbers }: ArchiveListing,
  ): Promise<boolean> {
    const versions = new Map(
      objects.map(({ key, bytes, storedAt }) => [key, `${bytes} ${storedAt.getTime()}`]),
    );
    const getVersion = (number: number): string => versions.get(formatManifestName(number)) ?? "";
    const present = new Set(segmentNumbers);
    this.expectedBySegment = new Map(
      [...this.expectedBySegment].filter(
        ([number, { manifestVersion }]) => present.has(number) && manifestVersion === getVersion(number),
      ),
    );
    const unread = segmentNumbers.filter((number) => !this.expectedBySegment.has(number));
    const batch = unread.slice(-this.maxReads);
    while (batch.length > 0)
      await Promise.all(
        batch.splice(-MAX_CONCURRENT_READS).map(async (number) => {
          const { data, bytes } = (await segments.read(number).catch(ignoreInvalidSegment)) ?? {};
          this.expectedBySegment.set(number, { manifestVersion: getVersion(number), data, bytes });
        }),
      );
    return unread.length <= this.maxReads;
  }
}

interface MissingRange {
  readonly firstMissing: number;
  /** The first segment after the range, which does not exist yet if the range includes `lastSegment`. */
  readonly nextSegment: number;
  readonly lastSegment: number;
}

async function describeHole(
  segments: BinlogSegmentStore,
  { firstMissing, nextSegment, lastSegment }: MissingRange,
): Promise<ArchiveGap> {
  const previous = await segments.read(firstMissing - 1).catch(ignoreInvalidSegment);
  const next = await segments.read(Math.min(nextSegment, lastSegment));
  if (next === undefined)
    throw new Error(`binary log segment ${nextSegment} was deleted while it was being checked`);
  const [gtids, until] =
    nextSegment > lastSegment
      ? [getGtidsAfterSegment(next), next.lastCommit]
      : [getGtidsBeforeSegment(next), next.firstCommit];
  const after = previous?.lastCommit;
  return { gtids: formatGtidSet(gtids), after, until, number: nextSegment, firstMissing };
}
