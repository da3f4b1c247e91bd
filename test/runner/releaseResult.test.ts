import { expect, test } from "vitest";
import { buildReleaseResult, findReleaseRunProblem } from "./releaseResult";
import { listReleaseTestLanes } from "./releaseSteps";

test.each([
  ["a new run", "abc", undefined, "", undefined],
  ["a resumed run", "abc", "abc", "", undefined],
  ["a late fix that names its steps", "def", "abc", "e2e", undefined],
  ["a late fix that names none", "def", "abc", "", "the run began on abc"],
  ["uncommitted changes", "abc+", undefined, "", "commit your changes"],
  ["REPEAT without an earlier run", "abc", undefined, "e2e", "needs RESUME=1"],
])("%s", (_, ...[commit, previousCommit, repeat, problem]) => {
  expect(findReleaseRunProblem({ commit, previousCommit, repeat })).toEqual(
    problem && expect.stringContaining(problem),
  );
});

test("the result names one commit, and sets apart the steps that a late fix did not repeat", () => {
  const step = { passed: 2, failed: 0, minutes: 1.2 };
  const results = [
    { ...step, name: "a", commit: "abc" },
    {
      ...step,
      name: "b",
      commit: "def",
      lastLine: "50 of 50 incidents, 71 faults; all checks passed; /a.json",
    },
  ];
  expect(buildReleaseResult("def", "2 cores", results)).toEqual({
    commit: "def",
    machine: "2 cores",
    steps: [{ name: "b", passed: 2, skipped: [], minutes: 1, totals: "50 of 50 incidents, 71 faults" }],
    stepsBeforeLateFixes: [{ name: "a", passed: 2, skipped: [], minutes: 1 }],
  });
});

test("the release runs 100,000 schedules and 300 incidents of the default topology, and no step twice", () => {
  const names = listReleaseTestLanes()
    .flat()
    .map(({ name }) => name);
  const sum = (pattern) => names.reduce((total, name) => total + Number(pattern.exec(name)?.[1] ?? 0), 0);
  expect([sum(/SCHEDULES=(\d+)/), sum(/test-faults N=(\d+)/)]).toEqual([100_000, 300]);
  expect(new Set(names).size).toBe(names.length);
});
