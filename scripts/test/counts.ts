/** Summarises test counts and failures from Vitest's JSON reports. */

export interface Counts {
  readonly passed: number;
  readonly failed: number;
}

export interface Outcome extends Counts {
  /** Failure details, which are repeated at the end of the log. */
  readonly failures?: readonly string[];
  /** The tests that did not run, as `file > title`. */
  readonly skipped?: readonly string[];
}

/** A line of the summary. */
export interface Result extends Outcome {
  readonly name: string;
  readonly minutes: number;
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
export function countsOf(report: VitestReport | undefined, exitCode: number): Counts {
  const { numPassedTests: passed = 0, numFailedTests: failed = 0 } = report ?? {};
  const silent = failed === 0 && (exitCode !== 0 || passed === 0);
  return { passed, failed: silent ? 1 : failed };
}

/**
 * Formats the skipped and failed tests, one line per step, and the total time. The total is passed as
 * `minutes`, because some steps run concurrently.
 */
export function summary(results: readonly Result[], minutes: number): readonly string[] {
  const line = (mark: string, name: string, took: number, rest = ""): string =>
    `${mark.padStart(4)}  ${name.padEnd(28)}${took.toFixed(1).padStart(6)} min${rest}`;
  return [
    ...results.flatMap(({ skipped = [] }) => skipped.map((title) => `SKIP  ${title}`)),
    ...results.flatMap(({ failures = [] }) => failures.map((failure) => `FAIL  ${failure}`)),
    ...results.map((result) =>
      line(result.failed > 0 ? "FAIL" : "ok", result.name, result.minutes, `  ${lastLine([result])}`),
    ),
    line("", "all", minutes),
  ];
}

/** Formats the last line of every test command. */
export function lastLine(all: readonly Outcome[]): string {
  const sum = (pick: (counts: Outcome) => number): number => all.reduce((total, one) => total + pick(one), 0);
  const counts = `${sum(({ passed }) => passed)} passed, ${sum(({ failed }) => failed)} failed`;
  const skippedCount = sum(({ skipped = [] }) => skipped.length);
  return skippedCount === 0 ? counts : `${counts}, ${skippedCount} skipped`;
}

export const listSkipped = (report: VitestReport | undefined): readonly string[] =>
  (report?.testResults ?? []).flatMap(({ name, assertionResults }) =>
    assertionResults
      .filter(({ status }) => status !== "passed" && status !== "failed")
      .map(({ fullName }) => `${name} > ${fullName}`),
  );

/** The summary repeats enough of each failure to show its cause at the end of a long log. */
const LINES_OF_A_FAILURE = 12;

/** Lists each failed test with the start of its error message. */
export function failuresOf(report: VitestReport | undefined): readonly string[] {
  return (report?.testResults ?? []).flatMap(({ name, message = "", assertionResults }) => {
    const failed = assertionResults.filter(({ status }) => status === "failed");
    if (failed.length === 0) return message === "" ? [] : [`${name}\n${beginningOf(message)}`];
    return failed.map(
      ({ fullName, failureMessages = [] }) =>
        `${name} > ${fullName}\n${beginningOf(failureMessages.join("\n"))}`,
    );
  });
}

const beginningOf = (text: string): string =>
  text
    .split("\n")
    .slice(0, LINES_OF_A_FAILURE)
    .map((line) => `      ${line}`)
    .join("\n");
