/** The published results of the long tests: docs/figures/long-tests.csv has a line for each step that passed. */
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import type { TestStepResult } from "./summary";

export interface RecordedStepResult extends TestStepResult {
  /** The commit that was tested. A resumed run can combine the results of several. */
  readonly commit: string;
}

/** The name comes last, because it may contain commas. */
const HEADER = "commit,minutes,passed,step";

/** @throws Error if a line is malformed. */
export function readStepLedger(path: string): RecordedStepResult[] {
  const lines = existsSync(path) ? readFileSync(path, "utf8").trim().split(/\r?\n/).slice(1) : [];
  return lines.map((line) => {
    const [, commit = "", minutes, passed, name] = /^([^,]+),([\d.]+),(\d+),"(.+)"$/.exec(line) ?? [];
    if (name === undefined) throw new Error(`${path} has a malformed line: ${line}`);
    return { name, commit, minutes: Number(minutes), passed: Number(passed), failed: 0 };
  });
}

/** Replaces the step's line. A step that failed, or whose tests were all skipped, has no line. */
export function recordInStepLedger(path: string, result: RecordedStepResult): void {
  const lines = [...readStepLedger(path).filter(({ name }) => name !== result.name), result]
    .filter(({ passed, failed }) => passed > 0 && failed === 0)
    .sort((a, b) => (a.name < b.name ? -1 : 1))
    .map(({ commit, minutes, passed, name }) => `${commit},${minutes.toFixed(1)},${passed},"${name}"`);
  writeFileSync(path, [HEADER, ...lines, ""].join("\n"));
}
