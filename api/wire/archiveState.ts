/** What the archive's pod says of itself, every interval, in an annotation of its own. */
import { custom, fallback, pipe, transform } from "valibot";
import {
  count,
  fields,
  listOf,
  mark,
  maybe,
  must,
  number,
  oneOf,
  sentence,
  text,
  type MessageOf,
} from "./schema";

export const ARCHIVE_ANNOTATION = "porpoise.dev/archive";

/** It becomes part of a condition's message. */
const PROBLEM_MAX = 1_000;

const moment = custom<string>(
  (value) => typeof value === "string" && /^\d{4}-\d\d-\d\dT/.test(value) && !Number.isNaN(Date.parse(value)),
  must("a moment"),
);

/**
 * `diverged`: the primary lacks archived transactions, or has used their GTIDs for others. `unverified`: no
 * member has the binary log that would tell.
 */
const FORK_CAUSES = ["diverged", "unverified"] as const;
export type ForkCause = (typeof FORK_CAUSES)[number];

/**
 * Where the history has a hole: the members had purged these transactions before they were archived, or the
 * history has forked, or its key has changed. Only a
 * backup that holds all of them leads across.
 */
const ARCHIVE_GAP = fields({
  gtids: text,
  /** The last moment that is archived before it; absent = nothing was. */
  after: maybe(moment),
  /** When the archive went on. */
  until: moment,
  /** Of the piece behind it. */
  number: count,
  /**
   * Nothing is missing: from here on the archive is encrypted with another key, or no longer, or only now.
   */
  isOtherKey: mark,
  /** A new timeline starts at `until`. Only a backup that began after that closes the gap. */
  fork: maybe(fields({ timeline: count, cause: oneOf(...FORK_CAUSES) })),
});
export type ArchiveGap = MessageOf<typeof ARCHIVE_GAP>;

/** Whoever may write to the pod may write anything there. What is less important counts as not there. */
export const ARCHIVE_STATE = fields({
  /** Earliest and latest moment that a restore can reach without a gap between them; absent = none yet. */
  from: maybe(moment),
  to: maybe(moment),
  /** When this was so. */
  at: moment,
  /** Of the newest transaction that is archived: after it nothing has changed until `to`. */
  lastCommit: maybe(moment),
  /** Of all pieces. */
  bytes: fallback(number, 0),
  /** Why it does not go on, in a sentence; absent = it does. */
  problem: fallback(
    maybe(
      pipe(
        sentence(PROBLEM_MAX),
        transform((why) => why || undefined),
      ),
    ),
    undefined,
  ),
  /** The last hole in the history that no backup leads across. */
  gap: fallback(maybe(ARCHIVE_GAP), undefined),
  /**
   * Paths of the backups that a restore to a moment of the last `keepMs` needs: they must stay. Absent = not
   * known yet.
   */
  needs: fallback(maybe(listOf(text)), undefined),
});
export type ArchiveState = MessageOf<typeof ARCHIVE_STATE>;
