/** Computes how the results scale with the number of clusters. */
import type { BenchmarkResultRow } from "../../kit/command/result";

/**
 * Divides each result's growth factor between consecutive sizes by the growth factor of the cluster count. A
 * ratio of 1 is linear, and less is sublinear. Results that are 0 at the smaller size are omitted.
 */
export function computeGrowthRatios(
  rows: readonly BenchmarkResultRow[],
  sizes: readonly number[],
): BenchmarkResultRow[] {
  const rowsByName = new Map(rows.map((one) => [one.row, one]));
  return rows.flatMap(({ row, p50 }) => {
    const [name = "", size = ""] = row.split("/");
    const larger = sizes[sizes.indexOf(Number(size)) + 1];
    const next = larger === undefined ? undefined : rowsByName.get(`${name}/${larger}`);
    if (next === undefined || larger === undefined || p50 === 0) return [];
    const ratio = Math.round((next.p50 / p50 / (larger / Number(size))) * 1000) / 1000;
    const value = { n: 1, p50: ratio, p95: ratio, p99: ratio, max: ratio };
    return [{ row: `growth ${name}/${size}-${larger}`, unit: "of linear", ...value }];
  });
}
