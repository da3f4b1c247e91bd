/** Summarises test counts and failures from Vitest's JSON reports. */

export interface TestCounts {
  readonly passed: number;
  readonly failed: number;
}

export interface TestStepOutcome extends TestCounts {
  /** Failure details, which are repeated at the end of the log. */
  readonly failures?: readonly string[];
  /** The tests that did not run, as `file > title`. */
  readonly skipped?: readonly string[];
}

export interface TestStepResult extends TestStepOutcome {
  readonly name: string;
  readonly minutes: number;
  /** When the step started, in minutes after the start of the command. */
  readonly startMinute?: number;
}

/** The fields of Vitest's JSON report that the summary uses. */
export interface VitestReport {
  readonly numPassedTests: number;
  readonly numFailedTests: number;
  readonly numFailedTestSuites: number;
  readonly testResults?: readonly {
    readonly name: string;
    /** Why the file could not be loaded. */
    readonly message?: string;
    readonly assertionResults: readonly {
      readonly fullName: string;
      readonly status: string;
      readonly failureMessages?: readonly string[];
    }[];
  }[];
}

/**
 * Counts the tests of one run. A file that fails to load, or an unhandled error, fails no test, so a non-zero
 * exit code counts as one failure. So does a run without a report or without any tests.
 */
export function countTestResults(report: VitestReport | undefined, exitCode: number): TestCounts {
  const { numPassedTests: passed = 0, numFailedTests: failed = 0 } = report ?? {};
  const hasUnreportedFailure = failed === 0 && (exitCode !== 0 || passed === 0);
  return { passed, failed: hasUnreportedFailure ? 1 : failed };
}

/**
 * Formats the skipped and failed tests, one line per step, and the total time. The total is passed as
 * `minutes`, because some steps run concurrently.
 */
export function formatTestSummary(results: readonly TestStepResult[], minutes: number): readonly string[] {
  const line = (mark: string, name: string, took: number, rest = ""): string =>
    `${mark.padStart(4)}  ${name.padEnd(28)}${took.toFixed(1).padStart(6)} min${rest}`;
  return [
    ...results.flatMap(({ skipped = [] }) => skipped.map((title) => `SKIP  ${title}`)),
    ...results.flatMap(({ failures = [] }) => failures.map((failure) => `FAIL  ${failure}`)),
    ...results.map((result) =>
      line(
        result.failed > 0 ? "FAIL" : "ok",
        result.name,
        result.minutes,
        `${formatStart(result)}  ${formatTestTotals([result])}`,
      ),
    ),
    line("", "all", minutes),
  ];
}

const formatStart = ({ startMinute }: TestStepResult): string =>
  startMinute === undefined ? "" : ` from ${startMinute.toFixed(1).padStart(4)}`;

export function formatTestTotals(all: readonly TestStepOutcome[]): string {
  const sum = (pick: (counts: TestStepOutcome) => number): number =>
    all.reduce((total, one) => total + pick(one), 0);
  const counts = `${sum(({ passed }) => passed)} passed, ${sum(({ failed }) => failed)} failed`;
  const skippedCount = sum(({ skipped = [] }) => skipped.length);
  return skippedCount === 0 ? counts : `${counts}, ${skippedCount} skipped`;
}

export const listSkippedTests = (report: VitestReport | undefined): readonly string[] =>
  (report?.testResults ?? []).flatMap(({ name, assertionResults }) =>
    assertionResults
      .filter(({ status }) => status !== "passed" && status !== "failed")
      .map(({ fullName }) => `${name} > ${fullName}`),
  );

/** The summary repeats enough of each failure to show its cause at the end of a long log. */
const MAX_FAILURE_LINES = 12;

/** Lists each failed test with the start of its error message. */
export function listTestFailures(report: VitestReport | undefined): readonly string[] {
  return (report?.testResults ?? []).flatMap(({ name, message = "", assertionResults }) => {
    const failed = assertionResults.filter(({ status }) => status === "failed");
    if (failed.length === 0) return message === "" ? [] : [`${name}\n${formatExcerpt(message)}`];
    return failed.map(
      ({ fullName, failureMessages = [] }) =>
        `${name} > ${fullName}\n${formatExcerpt(failureMessages.join("\n"))}`,
    );
  });
}

/** A command usually prints why it failed last. Returns nothing if the command's output was not captured. */
export function listCommandFailures(name: string, output: string): readonly string[] {
  const lastLines = output.trimEnd().split("\n").slice(-MAX_FAILURE_LINES).join("\n");
  return lastLines === "" ? [] : [`${name}\n${formatExcerpt(lastLines)}`];
}

const formatExcerpt = (text: string): string =>
  text
    .split("\n")
    .slice(0, MAX_FAILURE_LINES)
    .map((line) => `      ${line}`)
    .join("\n");
