import { expect, test } from "vitest";
import { EMPTY_SIMULATION_LEDGER, findNextUnusedSeed, appendSimulationRun } from "./ledger";
import { createSimulationTotals, type SimulationFailure } from "./tally";

const buildStart = (from: number) => ({ at: "2026-08-01T00:00:00.000Z", commit: "abc", from });
const buildResult = (schedules: number, failures: SimulationFailure[] = []) => ({
  tally: {
    ...createSimulationTotals(),
    schedules,
    failures,
    acknowledged: 10 * schedules,
    terms: 5,
    checks: 100,
  },
  seconds: 2.4,
});

test("the simulation ledger continues after the last seed and sums all runs", () => {
  const first = appendSimulationRun(
    EMPTY_SIMULATION_LEDGER,
    buildStart(findNextUnusedSeed(EMPTY_SIMULATION_LEDGER)),
    buildResult(250),
  );
  expect(findNextUnusedSeed(first)).toBe(251);
  const both = appendSimulationRun(first, buildStart(findNextUnusedSeed(first)), buildResult(500));
  expect(both.runs.map(({ from, schedules }) => [from, schedules])).toEqual([
    [1, 250],
    [251, 500],
  ]);
  expect(findNextUnusedSeed(both)).toBe(751);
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
  const { runs, total } = appendSimulationRun(
    EMPTY_SIMULATION_LEDGER,
    buildStart(1),
    buildResult(250, failures),
  );
  expect(runs[0]?.failures.map(({ seed }) => seed)).toEqual([3, 9]);
  expect(total.failures).toBe(2);
});

test("the simulation ledger ignores a run that completed no schedule", () => {
  expect(appendSimulationRun(EMPTY_SIMULATION_LEDGER, buildStart(1), buildResult(0))).toBe(
    EMPTY_SIMULATION_LEDGER,
  );
});
