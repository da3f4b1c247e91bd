/** Computes the cost of statements between two samples of MySQL's counters, and over longer periods. */

/** The counters of one digest in one database. */
export interface Totals {
  readonly count: number;
  readonly seconds: number;
  readonly rowsExamined: number;
  readonly rowsSent: number;
  readonly errors: number;
}
export type Counted = ReadonlyMap<string, Totals>;

const FIGURES = ["count", "seconds", "rowsExamined", "rowsSent", "errors"] as const;

const NONE: Totals = { count: 0, seconds: 0, rowsExamined: 0, rowsSent: 0, errors: 0 };

const combined = (one: Totals, other: Totals, by: (a: number, b: number) => number): Totals =>
  Object.fromEntries(FIGURES.map((name) => [name, by(one[name], other[name])])) as unknown as Totals;

/** A counter that decreased was reset, because the table was truncated or mysqld restarted. */
export function since(before: Counted, now: Counted): Map<string, Totals> {
  const changed = new Map<string, Totals>();
  for (const [key, totals] of now) {
    const former = before.get(key) ?? NONE;
    const isNew = totals.count < former.count;
    const cost = isNew ? totals : combined(totals, former, (a, b) => Math.max(0, a - b));
    if (cost.count > 0) changed.set(key, cost);
  }
  return changed;
}

/**
 * Returns the top `limit` digests by each of time, rows examined and errors. Drops the rest to bound memory.
 */
export function dearest(costs: Counted, most: number): Map<string, Totals> {
  const all = [...costs];
  const kept = (["seconds", "rowsExamined", "errors"] as const).flatMap((figure) =>
    all
      .filter(([, totals]) => totals[figure] > 0)
      .sort(([, a], [, b]) => b[figure] - a[figure])
      .slice(0, most),
  );
  return new Map(kept);
}

export function sum(parts: readonly Counted[]): Map<string, Totals> {
  const all = new Map<string, Totals>();
  for (const part of parts)
    for (const [key, totals] of part)
      all.set(
        key,
        combined(all.get(key) ?? NONE, totals, (a, b) => a + b),
      );
  return all;
}

export const secondsOf = (costs: Counted): number =>
  [...costs.values()].reduce((all, { seconds }) => all + seconds, 0);
