import { expect, test } from "vitest";
import type { BenchmarkResultRow } from "../../kit/command/result";
import { computeGrowthRatios } from "./growth";

const row = (name: string, value: number): BenchmarkResultRow => {
  return { row: name, unit: "1/s", n: 1, p50: value, p95: value, p99: value, max: value };
};

test("the growth ratio is 1 when a result scales linearly with the number of clusters", () => {
  const rows = [
    row("CPU/10", 2),
    row("CPU/100", 20),
    row("CPU/1000", 600),
    row("idle/10", 0),
    row("idle/100", 1),
  ];
  const found = computeGrowthRatios(rows, [10, 100, 1000]).map(({ row: name, p50 }) => [name, p50]);
  expect(found).toEqual([
    ["growth CPU/10-100", 1],
    ["growth CPU/100-1000", 3],
  ]);
});
