/** Computes the cost of statements between two samples of MySQL's counters, and over longer periods. */

export interface StatementTotals {
  readonly count: number;
  readonly seconds: number;
  readonly rowsExamined: number;
  readonly rowsSent: number;
  readonly errors: number;
}
export type TotalsByDigest = ReadonlyMap<string, StatementTotals>;

const COUNTERS = ["count", "seconds", "rowsExamined", "rowsSent", "errors"] as const;

const ZERO_TOTALS: StatementTotals = { count: 0, seconds: 0, rowsExamined: 0, rowsSent: 0, errors: 0 };

const combineTotals = (
  one: StatementTotals,
  other: StatementTotals,
  by: (a: number, b: number) => number,
): StatementTotals =>
  Object.fromEntries(
    COUNTERS.map((name) => [name, by(one[name], other[name])]),
  ) as unknown as StatementTotals;

/** A counter that decreased was reset, because the table was truncated or mysqld restarted. */
export function diffDigestTotals(before: TotalsByDigest, now: TotalsByDigest): Map<string, StatementTotals> {
  const changed = new Map<string, StatementTotals>();
  for (const [key, totals] of now) {
    const former = before.get(key) ?? ZERO_TOTALS;
    const wasReset = totals.count < former.count;
    const cost = wasReset ? totals : combineTotals(totals, former, (a, b) => Math.max(0, a - b));
    if (cost.count > 0) changed.set(key, cost);
  }
  return changed;
}

/** Keeps the top `limit` by each of time, rows examined and errors, to bound memory. */
export function selectTopDigests(costs: TotalsByDigest, limit: number): Map<string, StatementTotals> {
  const all = [...costs];
  const kept = (["seconds", "rowsExamined", "errors"] as const).flatMap((counter) =>
    all
      .filter(([, totals]) => totals[counter] > 0)
      .sort(([, a], [, b]) => b[counter] - a[counter])
      .slice(0, limit),
  );
  return new Map(kept);
}

export function sumDigestTotals(parts: readonly TotalsByDigest[]): Map<string, StatementTotals> {
  const all = new Map<string, StatementTotals>();
  for (const part of parts)
    for (const [key, totals] of part)
      all.set(
        key,
        combineTotals(all.get(key) ?? ZERO_TOTALS, totals, (a, b) => a + b),
      );
  return all;
}

export const sumStatementSeconds = (costs: TotalsByDigest): number =>
  [...costs.values()].reduce((all, { seconds }) => all + seconds, 0);
