/** Decides whether the primary continues the archived history or needs a new timeline (docs/adr/0044). */
import { countGtid, EMPTY, parseGtidSet } from "../../api/mysql/gtid";
import type { Base } from "../../api/plan/retention";
import type { ArchivedPiece } from "../../api/wire/archive";
import type { ForkCause } from "../../api/wire/archiveState";
import { timelineIdOf, type CommitStamp } from "../../api/wire/timeline";
import { formatCount } from "../../lib/formatCount";
import { beginningOf, knownAfter, type Beginning } from "./beginning";
import { findCommit, readLastCommit, type CommitSearch, type ExpectedCommit } from "./commitStamps";
import { MEMBER_WAIT_MS, resolveMembers, type Members } from "./otherMembersLogs";
import { readCommitted, type Committed } from "./source";

/**
 * A primary that is missing archived transactions may have been deposed, in which case it becomes read-only
 * within seconds.
 */
const DEPOSED_WAIT_MS = 60_000;

export interface ContinuityFacts {
  /** The number of archived transactions that the primary has not executed. */
  readonly missing: number;
  /** Whether the primary has purged transactions that are not archived. */
  readonly hasGap: boolean;
  /** The search for the last archived transaction. Absent when there is none to search for. */
  readonly search?: CommitSearch["result"];
  /** For how long the decision has been to wait. */
  readonly waitedMs: number;
}

export type ContinuityDecision =
  | { readonly action: "continue" }
  | { readonly action: "wait"; readonly message: string }
  | { readonly action: "fork"; readonly cause: ForkCause };

export function decideContinuity({ missing, hasGap, search, waitedMs }: ContinuityFacts): ContinuityDecision {
  if (search === "different" || (missing > 0 && waitedMs > DEPOSED_WAIT_MS))
    return { action: "fork", cause: "diverged" };
  if (missing > 0)
    return {
      action: "wait",
      message: `the primary is missing ${formatCount(missing, "archived transaction")}. If this lasts for a minute, the archive starts a new timeline`,
    };
  // No restore crosses a gap, whether or not the history forked within it.
  if (search !== "unavailable" || hasGap) return { action: "continue" };
  if (waitedMs > MEMBER_WAIT_MS) return { action: "fork", cause: "unverified" };
  return {
    action: "wait",
    message: `no member has the last archived transaction in its binary logs. If this lasts for ${MEMBER_WAIT_MS / 60_000} minutes, the archive starts a new timeline`,
  };
}

const expectStamp = ({ gtid, committedAt }: CommitStamp): ExpectedCommit => ({
  among: parseGtidSet(gtid),
  committedAt,
});

/** Uses only fields that every release has written, unless the segment holds no transaction. */
function lastCommitOf({ gtids, lastCommit, previous }: ArchivedPiece): ExpectedCommit | undefined {
  if (gtids !== "") return { among: parseGtidSet(gtids), committedAt: lastCommit };
  return previous && expectStamp(previous);
}

export class ContinuityCheck {
  private waitingSince: number | undefined;

  constructor(private readonly config: Members) {}

  /** @throws Error while it is too early to decide, or when the primary cannot be read */
  async findBeginning(last: ArchivedPiece | undefined, bases: readonly Base[]): Promise<Beginning> {
    const primary = await readCommitted(this.config);
    if (last === undefined) return this.firstBeginning(bases, primary);
    const beginning = beginningOf(knownAfter(last), [], primary);
    const expected = lastCommitOf(last);
    const missing = countGtid(beginning.undone);
    const hasGap = beginning.lost.size > 0;
    const search = expected && missing === 0 ? await this.search(expected) : undefined;
    const now = performance.now();
    this.waitingSince ??= now;
    const waitedMs = now - this.waitingSince;
    const decision = decideContinuity({ missing, hasGap, search: search?.result, waitedMs });
    if (decision.action === "wait") throw new Error(decision.message);
    this.waitingSince = undefined;
    if (decision.action === "continue")
      return {
        ...beginning,
        ...(search?.result === "found" && { previous: search.stamp }),
        isUnverified: search?.result === "unavailable",
      };
    // The point of the fork is unknown, so the new timeline inherits nothing.
    return {
      before: EMPTY,
      lost: primary.gtids,
      undone: knownAfter(last),
      previous: await readLastCommit(this.config, primary.gtids),
      fork: { cause: decision.cause, timeline: { id: timelineIdOf(last) + 1, startedAt: primary.at } },
    };
  }

  /** An empty archive begins after the oldest backup that the primary's binary logs continue. */
  private async firstBeginning(bases: readonly Base[], primary: Committed): Promise<Beginning> {
    const held = bases.map(({ gtids }) => parseGtidSet(gtids));
    const beginning = beginningOf(undefined, held, primary);
    const base = bases[held.findIndex((gtids) => gtids === beginning.before)];
    const search = base?.lastTransaction && (await this.search(expectStamp(base.lastTransaction)));
    if (search?.result === "found") return { ...beginning, previous: search.stamp };
    if (search?.result !== "different")
      return { ...beginning, previous: await readLastCommit(this.config, beginning.before) };
    const others = bases.filter((one) => one !== base);
    return this.firstBeginning(others, primary);
  }

  /** A primary that was cloned recently has no older binary logs, but another member may. */
  private async search(expected: ExpectedCommit): Promise<CommitSearch> {
    const onPrimary = await findCommit(this.config, expected);
    if (onPrimary.result !== "unavailable") return onPrimary;
    const members = await resolveMembers(this.config);
    const answers = await Promise.all(members.map((one) => findCommit(one, expected).catch(() => onPrimary)));
    return (
      answers.find(({ result }) => result === "different") ??
      answers.find(({ result }) => result === "found") ??
      onPrimary
    );
  }
}
