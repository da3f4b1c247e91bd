/** Checks that a backup and the segments after it form an unbroken history. */
import type { ArchiveSegment } from "../../../api/wire/archive";
import {
  countGtids,
  formatGtidSet,
  parseGtidSet,
  subtractGtidSet,
  unionGtidSets,
  type GtidSet,
} from "../../../api/mysql/gtid";
import { formatCount } from "../../../utils/formatCount";
import type { StoredPhysicalBackup } from "../../repository/backups/storedBackups";
import { getGtidsBeforeSegment } from "../../repository/archive/archiveProgress";
import type { ArchiveHistory } from "../../repository/archive/history";

export interface BinlogReplayChain {
  readonly history: Pick<ArchiveHistory, "segmentNumbers" | "lastCheckpoint">;
  readonly base: StoredPhysicalBackup;
  readonly targetGtids: GtidSet;
  /** The segments after the backup, in order. */
  readonly segments: readonly ArchiveSegment[];
}

/** @throws Error describing the first gap and what can still be restored */
export function assertNoArchiveGap(chain: BinlogReplayChain): void {
  const { base, segments, targetGtids } = chain;
  let covered = parseGtidSet(base.manifest.gtids);
  let restorableUntil = base.manifest.endedAt;
  for (const nextSegment of segments) {
    const missingGtids = subtractGtidSet(getGtidsBeforeSegment(nextSegment), covered);
    if (missingGtids.size > 0)
      throw new Error(describeGap(chain, { missingGtids, restorableUntil, nextSegment }));
    covered = unionGtidSets(covered, parseGtidSet(nextSegment.gtids));
    restorableUntil = nextSegment.lastCommit;
  }
  const missingGtids = subtractGtidSet(targetGtids, covered);
  if (missingGtids.size > 0) throw new Error(describeGap(chain, { missingGtids, restorableUntil }));
}

interface Gap {
  readonly missingGtids: GtidSet;
  /** The last restorable time before the gap. */
  readonly restorableUntil: string;
  /** The segment after the gap, if there is one. */
  readonly nextSegment?: ArchiveSegment;
}

function describeGap(
  { history, base }: BinlogReplayChain,
  { missingGtids, restorableUntil, nextSegment }: Gap,
): string {
  const when =
    nextSegment === undefined
      ? `after ${restorableUntil}`
      : `between ${restorableUntil} and ${nextSegment.firstCommit}`;
  return (
    `the binary log archive has a gap after backup ${base.path}: it is missing ${formatCount(countGtids(missingGtids), "transaction")} committed ` +
    `${when} (${abbreviate(formatGtidSet(missingGtids))}). ${describeCause(history, nextSegment)} ` +
    `Restore to ${restorableUntil} or earlier, or to a time after a later backup finished`
  );
}

function describeCause(
  { segmentNumbers, lastCheckpoint }: BinlogReplayChain["history"],
  next: ArchiveSegment | undefined,
): string {
  if (next?.lost !== undefined) return "MySQL purged the binary logs before they were archived.";
  const to = next === undefined ? (lastCheckpoint?.number ?? 0) : next.number - 1;
  const from = (segmentNumbers.filter((number) => number <= to).at(-1) ?? to) + 1;
  if (from > to) return "No archived segment covers the gap.";
  return from === to
    ? `Segment ${to} is not in the store.`
    : `Segments ${from} to ${to} are not in the store.`;
}

const MAX_GTID_TEXT_LENGTH = 200;
const abbreviate = (text: string): string =>
  text.length > MAX_GTID_TEXT_LENGTH ? `${text.slice(0, MAX_GTID_TEXT_LENGTH)}…` : text;
