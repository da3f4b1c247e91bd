import { expect, test } from "vitest";
import {
  countTestResults,
  listTestFailures,
  formatTestTotals,
  listSkippedTests,
  formatTestSummary,
} from "./summary";

const report = (numPassedTests: number, numFailedTests: number) => ({
  numPassedTests,
  numFailedTests,
  numFailedTestSuites: 0,
});

test.each([
  { name: "all tests passed", report: report(7, 0), exit: 0, counts: { passed: 7, failed: 0 } },
  { name: "some tests failed", report: report(7, 2), exit: 1, counts: { passed: 7, failed: 2 } },
  { name: "a file failed to load", report: report(7, 0), exit: 1, counts: { passed: 7, failed: 1 } },
  { name: "nothing ran", report: report(0, 0), exit: 0, counts: { passed: 0, failed: 1 } },
  {
    name: "Vitest was killed before it wrote a report",
    report: undefined,
    exit: 137,
    counts: { passed: 0, failed: 1 },
  },
])("counts the results when $name", ({ report: found, exit, counts }) =>
  expect(countTestResults(found, exit)).toEqual(counts),
);

test("the totals line adds up the counts of all steps", () => {
  expect(
    formatTestTotals([
      { passed: 7, failed: 0 },
      { passed: 1, failed: 2 },
    ]),
  ).toBe("8 passed, 2 failed");
  expect(formatTestTotals([])).toBe("0 passed, 0 failed");
});

test("the summary lists failures first, then each step's duration and the total", () => {
  const results = [
    { name: "types", passed: 1, failed: 0, minutes: 0.06 },
    { name: "unit", passed: 3000, failed: 1, minutes: 12.34, failures: ["a.test.ts > adds"] },
  ];
  expect(formatTestSummary(results, 12.37)).toEqual([
    "FAIL  a.test.ts > adds",
    "  ok  types                          0.1 min  1 passed, 0 failed",
    "FAIL  unit                          12.3 min  3000 passed, 1 failed",
    "      all                           12.4 min",
  ]);
});

test("the summary shows when a step started, because steps can overlap", () => {
  const result = { name: "e2e", minutes: 4, startMinute: 9.96, passed: 7, failed: 0 };
  expect(formatTestSummary([result], 14)[0]).toBe(
    "  ok  e2e                            4.0 min from 10.0  7 passed, 0 failed",
  );
});

test("the summary lists each failed test with the start of its error message", () => {
  const long = Array.from({ length: 40 }, (_, at) => `line ${at}`).join("\n");
  const found = listTestFailures({
    ...report(1, 1),
    testResults: [
      {
        name: "a.test.ts",
        assertionResults: [
          { fullName: "adds", status: "passed" },
          { fullName: "divides", status: "failed", failureMessages: [long] },
        ],
      },
      { name: "b.test.ts", message: "cannot be loaded", assertionResults: [] },
      { name: "c.test.ts", message: "", assertionResults: [] },
    ],
  });
  expect(found).toHaveLength(2);
  expect(found[0]).toMatch(/^a\.test\.ts > divides\n {6}line 0\n/);
  expect(found[0]).not.toContain("line 12");
  expect(found[1]).toBe("b.test.ts\n      cannot be loaded");
  expect(listTestFailures(undefined)).toEqual([]);
});

test("the summary names and counts skipped tests", () => {
  const assertionResults = [
    { fullName: "adds", status: "passed" },
    { fullName: "divides", status: "skipped" },
  ];
  const skipped = listSkippedTests({
    ...report(1, 0),
    testResults: [{ name: "a.test.ts", assertionResults }],
  });
  const result = { name: "unit", passed: 1, failed: 0, minutes: 1, skipped };
  expect(formatTestSummary([result], 1)[0]).toBe("SKIP  a.test.ts > divides");
  expect(formatTestTotals([result, result])).toBe("2 passed, 0 failed, 2 skipped");
});
