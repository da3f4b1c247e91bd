import fc from "fast-check";
import { expect, test } from "vitest";
import { dearest, secondsOf, since, sum, type Totals } from "./count";

const of = (count: number, seconds = count, rowsExamined = 0, errors = 0): Totals => ({
  count,
  seconds,
  rowsExamined,
  rowsSent: 0,
  errors,
});

test("computes the difference between two samples, counting from zero after a counter reset", () => {
  const before = new Map([
    ["a", of(10)],
    ["b", of(5)],
    ["c", of(9)],
  ]);
  const now = new Map([
    ["a", of(12, 13)],
    ["b", of(5)],
    ["c", of(2)],
    ["new", of(1)],
  ]);
  expect([...since(before, now)]).toEqual([
    ["a", of(2, 3)],
    ["c", of(2)],
    ["new", of(1)],
  ]);
});

test("selects the top digests by each counter, ignoring those for which it is zero", () => {
  const costs = new Map([
    ["slow", of(1, 9)],
    ["reads", of(1, 1, 500)],
    ["fails", of(1, 2, 0, 3)],
    ["cheap", of(1, 0)],
  ]);
  expect([...dearest(costs, 1).keys()].sort()).toEqual(["fails", "reads", "slow"]);
});

test("summing digest totals preserves the total time, however they are partitioned", () => {
  const part = fc.array(fc.tuple(fc.constantFrom("a", "b", "c"), fc.integer({ min: 1, max: 99 })), {
    maxLength: 5,
  });
  fc.assert(
    fc.property(fc.array(part, { maxLength: 6 }), (parts) => {
      const costs = parts.map((one) => new Map(one.map(([key, count]) => [key, of(count)])));
      const all = costs.reduce((seconds, one) => seconds + secondsOf(one), 0);
      expect(secondsOf(sum(costs))).toBe(all);
    }),
    { seed: 7, numRuns: 200 },
  );
});
