/** Stores the result and the output of each step of the long tests, so that an interrupted run can continue. */
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import type { TestStep } from "./steps";
import { formatTestTotals, type TestStepResult } from "./summary";

export interface RecordedStepResult extends TestStepResult {
  /** The commit that was tested. A resumed run can combine the results of several. */
  readonly commit: string;
  /** The last line of the output, in which most commands give their totals. */
  readonly lastLine?: string;
}

export interface ResumableRunOptions {
  readonly directory: string;
  /** Called before each step, because a fix may be committed during a run. */
  readonly describeCommit: () => string;
  /** Where failing steps leave diagnostics. They are moved beside the step's log, because a later step deletes them. */
  readonly diagnostics?: readonly string[];
  /** No further step starts once this returns true. */
  readonly isOutOfTime: () => boolean;
  readonly print: (line: string) => void;
}

function moveIfPresent(source: string, destination: string): void {
  if (!existsSync(source)) return;
  rmSync(destination, { recursive: true, force: true });
  renameSync(source, destination);
}

const getStepPath = (directory: string, { name }: TestStep, extension: string): string =>
  join(directory, `${name.replace(/[^\w./]+/g, "-")}.${extension}`);

export function forgetStepResults(steps: readonly TestStep[], directory: string): void {
  for (const step of steps) {
    rmSync(getStepPath(directory, step, "json"), { force: true });
    step.reset?.();
  }
}

/** Runs the steps that have not passed yet, in order. Returns the results, including earlier ones, and the steps that have none. */
export async function runResumableSteps(
  steps: readonly TestStep[],
  { directory, describeCommit, diagnostics = [], isOutOfTime, print }: ResumableRunOptions,
): Promise<{ readonly results: readonly RecordedStepResult[]; readonly notRun: readonly string[] }> {
  const getPath = (step: TestStep, extension: string): string => getStepPath(directory, step, extension);
  const readResult = (step: TestStep): RecordedStepResult | undefined =>
    existsSync(getPath(step, "json"))
      ? (JSON.parse(readFileSync(getPath(step, "json"), "utf8")) as RecordedStepResult)
      : undefined;
  for (const [index, step] of steps.entries()) {
    if (readResult(step)?.failed === 0 || isOutOfTime()) continue;
    print(`[${index + 1}/${steps.length}] ${step.name}`);
    mkdirSync(dirname(getPath(step, "json")), { recursive: true });
    const commit = describeCommit();
    const from = Date.now();
    let lastLine: string | undefined;
    const outcome = await step.run(step.timeoutMinutes, (output) => {
      writeFileSync(getPath(step, "log"), output);
      lastLine = output.trimEnd().split("\n").at(-1);
    });
    const minutes = (Date.now() - from) / 60_000;
    if (outcome.failed > 0)
      for (const source of diagnostics) moveIfPresent(source, getPath(step, basename(source)));
    const result: RecordedStepResult = { ...outcome, name: step.name, minutes, commit, lastLine };
    writeFileSync(getPath(step, "partial"), JSON.stringify(result, undefined, 2));
    renameSync(getPath(step, "partial"), getPath(step, "json"));
    print(
      `  ${step.name}: ${formatTestTotals([result])}${result.failed > 0 ? `; see ${getPath(step, "log")}` : ""}`,
    );
  }
  return {
    results: steps.flatMap((step) => readResult(step) ?? []),
    notRun: steps.filter((step) => !readResult(step)).map(({ name }) => name),
  };
}
