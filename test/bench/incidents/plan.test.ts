import { expect, test } from "vitest";
import { ALL_ROWS, listUnfinishedTrials, parseRowSelection, pickFaultMs, planTrials } from "./plan";

const COUNTS = { n: 10, stalls: 20, cuts: 50, formations: 30, minutes: 30 };

test("ROWS selects rows by number, and row 1 selects the slow failover of row 3", () => {
  expect(parseRowSelection("")).toEqual(ALL_ROWS);
  expect(parseRowSelection("6, 1")).toEqual([3, 6]);
  expect(() => parseRowSelection("2,9")).toThrow("ROWS must list numbers from 1 to 8");
});

test("a row's trials alternate between its incidents", () => {
  const counts = {};
  for (const { incident } of planTrials([2, 4, 7], COUNTS)) counts[incident] = (counts[incident] ?? 0) + 1;
  expect(counts).toEqual({
    killed: 10,
    "killed-one-lags": 10,
    lost: 10,
    "lost-one-lags": 10,
    "deleted-both-lag": 5,
    "evicted-both-lag": 5,
    "long-cut": 45,
    "port-blocked": 5,
  });
});

test("at least four other trials separate two stalls", () => {
  const positions = planTrials([2, 3, 4, 6, 7], COUNTS).flatMap(({ row }, at) => (row === 6 ? [at] : []));
  expect(positions).toHaveLength(20);
  expect(Math.min(...positions.slice(1).map((at, previous) => at - positions[previous]))).toBeGreaterThan(4);
});

test("a resumed run with a larger N repeats no completed trial", () => {
  const done = planTrials([4], { ...COUNTS, n: 3 });
  expect(listUnfinishedTrials(planTrials([4], { ...COUNTS, n: 4 }), done)).toEqual([
    { row: 4, incident: "evicted-both-lag", index: 1 },
  ]);
});

test("ten faults cover their range of lengths, starting with the longest", () => {
  const lengths = Array.from({ length: 10 }, (_, index) => pickFaultMs(index, 700, 2_000));
  expect(lengths[0]).toBe(2_000);
  expect(Math.min(...lengths)).toBeGreaterThanOrEqual(700);
  expect(Math.min(...lengths)).toBeLessThan(800);
});
