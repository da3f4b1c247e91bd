/** The status that the archiver writes to an annotation on its pod after each interval. */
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

/** The problem becomes part of a condition's message. */
const PROBLEM_MAX = 1_000;

const moment = custom<string>(
  (value) => typeof value === "string" && /^\d{4}-\d\d-\d\dT/.test(value) && !Number.isNaN(Date.parse(value)),
  must("a timestamp"),
);

/**
 * `diverged`: the primary lacks archived transactions, or has used their GTIDs for others. `unverified`: no
 * member has the binary log that would tell.
 */
const FORK_CAUSES = ["diverged", "unverified"] as const;
export type ForkCause = (typeof FORK_CAUSES)[number];

/**
 * A gap in the archive: the members purged these transactions before they were archived, the history forked,
 * or the encryption key changed. Only a backup that contains all of them bridges the gap.
 */
const ARCHIVE_GAP = fields({
  gtids: text,
  /** The last archived time before the gap. Absent if nothing had been archived. */
  after: maybe(moment),
  /** When archiving resumed. */
  until: moment,
  /** The number of the first segment after the gap. */
  number: count,
  /** No transactions are missing, but encryption was enabled, disabled or switched to another key here. */
  isOtherKey: mark,
  /** A new timeline starts at `until`. Only a backup that began after that closes the gap. */
  fork: maybe(fields({ timeline: count, cause: oneOf(...FORK_CAUSES) })),
});
export type ArchiveGap = MessageOf<typeof ARCHIVE_GAP>;

/**
 * Anyone who can modify the pod can write this annotation, so it is validated. Invalid non-essential fields
 * are ignored.
 */
export const ARCHIVE_STATE = fields({
  /** The start and end of the continuous recovery window. Absent if there is none yet. */
  from: maybe(moment),
  to: maybe(moment),
  /** When this state was recorded. */
  at: moment,
  /** The commit time of the newest archived transaction. Nothing changed between then and `to`. */
  lastCommit: maybe(moment),
  /** The total size of all segments. */
  bytes: fallback(number, 0),
  /** Why archiving has stopped. Absent while it is working. */
  problem: fallback(
    maybe(
      pipe(
        sentence(PROBLEM_MAX),
        transform((why) => why || undefined),
      ),
    ),
    undefined,
  ),
  /** The most recent gap that no backup bridges. */
  gap: fallback(maybe(ARCHIVE_GAP), undefined),
  /**
   * The paths of the backups that the recovery window needs, which must not be deleted. Absent if not known
   * yet.
   */
  needs: fallback(maybe(listOf(text)), undefined),
});
export type ArchiveState = MessageOf<typeof ARCHIVE_STATE>;
