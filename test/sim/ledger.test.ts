import { expect, test } from "vitest";
import { emptyLedger, nextSeed, record } from "./ledger";
import { emptyTally, type Failure } from "./tally";

const begun = (from: number) => ({ at: "2026-08-01T00:00:00.000Z", commit: "abc", from });
const came = (schedules: number, failures: Failure[] = []) => ({
  tally: { ...emptyTally(), schedules, failures, acknowledged: 10 * schedules, terms: 5, checks: 100 },
  seconds: 2.4,
});

test("the simulation ledger continues after the last seed and sums all runs", () => {
  const first = record(emptyLedger, begun(nextSeed(emptyLedger)), came(250));
  expect(nextSeed(first)).toBe(251);
  const both = record(first, begun(nextSeed(first)), came(500));
  expect(both.runs.map(({ from, schedules }) => [from, schedules])).toEqual([
    [1, 250],
    [251, 500],
  ]);
  expect(nextSeed(both)).toBe(751);
  expect(both.total).toEqual({
    schedules: 750,
    failures: 0,
    acknowledged: 7_500,
    terms: 10,
    checks: 200,
    seconds: 4,
  });
});

test("the simulation ledger records the seeds of failed schedules", () => {
  const failures = [
    { seed: 9, failure: "I5: no barrier" },
    { seed: 3, failure: "I1: gone" },
  ];
  const { runs, total } = record(emptyLedger, begun(1), came(250, failures));
  expect(runs[0]?.failures.map(({ seed }) => seed)).toEqual([3, 9]);
  expect(total.failures).toBe(2);
});

test("the simulation ledger ignores a run that completed no schedule", () => {
  expect(record(emptyLedger, begun(1), came(0))).toBe(emptyLedger);
});
