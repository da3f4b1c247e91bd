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
  readonly history: Pick<ArchiveHistory, "numbers" | "reached">;
  readonly base: StoredPhysicalBackup;
  readonly target: GtidSet;
  /** The segments after the backup, in order. */
  readonly pieces: readonly ArchiveSegment[];
}

/** @throws Error describing the first gap and what can still be restored */
export function assertNoArchiveGap(chain: BinlogReplayChain): void {
  const { base, pieces, target } = chain;
  let have = parseGtidSet(base.manifest.gtids);
  let until = base.manifest.endedAt;
  for (const next of pieces) {
    const hole = subtractGtidSet(getGtidsBeforeSegment(next), have);
    if (hole.size > 0) throw new Error(describeGap(chain, { hole, until, next }));
    have = unionGtidSets(have, parseGtidSet(next.gtids));
    until = next.lastCommit;
  }
  const hole = subtractGtidSet(target, have);
  if (hole.size > 0) throw new Error(describeGap(chain, { hole, until }));
}

interface Gap {
  readonly hole: GtidSet;
  /** The last restorable time before the gap. */
  readonly until: string;
  /** The segment after the gap, if there is one. */
  readonly next?: ArchiveSegment;
}

function describeGap({ history, base }: BinlogReplayChain, { hole, until, next }: Gap): string {
  const when = next === undefined ? `after ${until}` : `between ${until} and ${next.firstCommit}`;
  return (
    `the binary log archive has a gap after backup ${base.path}: it is missing ${formatCount(countGtids(hole), "transaction")} committed ` +
    `${when} (${abbreviate(formatGtidSet(hole))}). ${describeCause(history, next)} ` +
    `Restore to ${until} or earlier, or to a time after a later backup finished`
  );
}

function describeCause(
  { numbers, reached }: BinlogReplayChain["history"],
  next: ArchiveSegment | undefined,
): string {
  if (next?.lost !== undefined) return "MySQL purged the binary logs before they were archived.";
  const to = next === undefined ? (reached?.number ?? 0) : next.number - 1;
  const from = (numbers.filter((number) => number <= to).at(-1) ?? to) + 1;
  if (from > to) return "No archived segment covers the gap.";
  return from === to
    ? `Segment ${to} is not in the store.`
    : `Segments ${from} to ${to} are not in the store.`;
}

const MAX_GTID_TEXT_LENGTH = 200;
const abbreviate = (text: string): string =>
  text.length > MAX_GTID_TEXT_LENGTH ? `${text.slice(0, MAX_GTID_TEXT_LENGTH)}…` : text;
