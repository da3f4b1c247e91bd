/** Tracks which transactions the pods that have answered can search. Pure. */
import {
  countGtids,
  EMPTY_GTID_SET,
  formatGtidSet,
  parseGtidSet,
  subtractGtidSet,
  unionGtidSets,
  type GtidSet,
} from "../../../api/mysql/gtid";
import type { SearchCoverage, TransactionFilter } from "../../../api/wire/transactionSearch";
import { formatCount } from "../../../utils/formatCount";
import { formatUtcTimestamp } from "../framework/times";
import type { SearchSource } from "./sources";

export class CombinedCoverage {
  gtids: GtidSet = EMPTY_GTID_SET;
  private primary: SearchCoverage | undefined;
  private firstCommitMicros = Infinity;

  constructor(private readonly filter: Pick<TransactionFilter, "sinceMicros">) {}

  add(role: SearchSource["role"], coverage: SearchCoverage): void {
    this.gtids = unionGtidSets(this.gtids, parseGtidSet(coverage.gtids));
    this.firstCommitMicros = Math.min(this.firstCommitMicros, coverage.firstCommitMicros ?? Infinity);
    if (role === "primary") this.primary = coverage;
  }

  /** Returns true if no other pod can add a transaction of the requested period. */
  isComplete(): boolean {
    if (this.primary === undefined) return false;
    const { firstCommitMicros = Infinity } = this.primary;
    return this.getMissing().size === 0 || firstCommitMicros < (this.filter.sinceMicros ?? -Infinity);
  }

  /** Returns a sentence for each part of the requested period that no pod could search. */
  describeLimits(): string[] {
    if (this.isComplete()) return [];
    const limits: string[] = [];
    if (this.firstCommitMicros === Infinity) limits.push("No binary log with transactions is available.");
    else if (this.firstCommitMicros > (this.filter.sinceMicros ?? -Infinity))
      limits.push(
        `The available binary logs start at ${formatUtcTimestamp(this.firstCommitMicros / 1_000)}.`,
      );
    // Purging removes the lowest numbers of a server, so a missing range that starts later is a gap.
    const gaps: GtidSet = new Map(
      [...this.getMissing()]
        .map(([source, intervals]) => [source, intervals.filter(([first]) => first > 1)] as const)
        .filter(([, intervals]) => intervals.length > 0),
    );
    if (gaps.size > 0)
      limits.push(
        `The available binary logs have a gap of ${formatCount(countGtids(gaps), "transaction")}: ${formatGtidSet(gaps)}.`,
      );
    return limits;
  }

  private getMissing(): GtidSet {
    return subtractGtidSet(parseGtidSet(this.primary?.executed ?? ""), this.gtids);
  }
}
