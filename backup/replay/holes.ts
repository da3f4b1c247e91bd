/** Checks that a backup and the segments after it form an unbroken history. */
import type { ArchivedPiece } from "../../api/wire/archive";
import {
  countGtid,
  formatGtidSet,
  parseGtidSet,
  subtractGtid,
  unionGtid,
  type GtidSet,
} from "../../api/mysql/gtid";
import { formatCount } from "../../lib/formatCount";
import type { FoundBackup } from "../copy/storedBackups";
import { knownBefore } from "../binlogs/archiveProgress";
import type { History } from "./history";

export interface Chain {
  readonly history: Pick<History, "numbers" | "reached">;
  readonly base: FoundBackup;
  readonly target: GtidSet;
  /** The segments after the backup, in order. */
  readonly pieces: readonly ArchivedPiece[];
}

/** @throws Error describing the first gap and what can still be restored */
export function assertWhole(chain: Chain): void {
  const { base, pieces, target } = chain;
  let have = parseGtidSet(base.manifest.gtids);
  let until = base.manifest.endedAt;
  for (const next of pieces) {
    const hole = subtractGtid(knownBefore(next), have);
    if (hole.size > 0) throw new Error(textOf(chain, { hole, until, next }));
    have = unionGtid(have, parseGtidSet(next.gtids));
    until = next.lastCommit;
  }
  const hole = subtractGtid(target, have);
  if (hole.size > 0) throw new Error(textOf(chain, { hole, until }));
}

interface Hole {
  readonly hole: GtidSet;
  /** The last restorable time before the gap. */
  readonly until: string;
  /** The segment after the gap, if there is one. */
  readonly next?: ArchivedPiece;
}

function textOf({ history, base }: Chain, { hole, until, next }: Hole): string {
  const when = next === undefined ? `after ${until}` : `between ${until} and ${next.firstCommit}`;
  return (
    `the binary log archive has a gap after backup ${base.path}: it is missing ${formatCount(countGtid(hole), "transaction")} committed ` +
    `${when} (${short(formatGtidSet(hole))}). ${whyOf(history, next)} ` +
    `Restore to ${until} or earlier, or to a time after a later backup finished`
  );
}

function whyOf({ numbers, reached }: Chain["history"], next: ArchivedPiece | undefined): string {
  if (next?.lost !== undefined) return "MySQL purged the binary logs before they were archived.";
  const to = next === undefined ? (reached?.number ?? 0) : next.number - 1;
  const from = (numbers.filter((number) => number <= to).at(-1) ?? to) + 1;
  if (from > to) return "No archived segment covers the gap.";
  return from === to
    ? `Segment ${to} is not in the store.`
    : `Segments ${from} to ${to} are not in the store.`;
}

const TEXT_MAX = 200;
const short = (text: string): string => (text.length > TEXT_MAX ? `${text.slice(0, TEXT_MAX)}…` : text);
