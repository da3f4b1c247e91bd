/**
 * Runs the test commands of docs/testing.md for `make`, for example `scripts/test.ts unit`. All stages run
 * even if one fails. The last line has the totals: `N passed, N failed`.
 */
import { formatTestTotals, formatTestSummary, type TestStepResult } from "./test/summary";
import { listFeatureTestStages, listTestStages } from "./test/stages";
import type { TestStep } from "./test/steps";
import { killChildrenOnInterrupt } from "./test/run";
import { reportScriptFailure } from "./lib/fail";

/** CI kills a run after 90 minutes. Steps time out shortly before that, so that the summary can name them. */
const MAX_CI_MINUTES = 84;

const minutesSince = (from: number): number => (Date.now() - from) / 60_000;

async function main([name = "test", feature = ""]: readonly string[]): Promise<void> {
  const stages = name === "feature" ? listFeatureTestStages(feature) : listTestStages(name);
  const from = Date.now();
  const left = (): number =>
    process.env["CI"] ? Math.max(0, MAX_CI_MINUTES - minutesSince(from)) : Infinity;
  killChildrenOnInterrupt();
  const results: TestStepResult[] = [];
  for (const steps of stages) {
    const perform = steps.length > 1 ? runWithBufferedOutput : runWithLiveOutput;
    results.push(...(await Promise.all(steps.map((step) => perform(step, Math.min(step.minutes, left()))))));
  }
  console.log(
    ["\n== summary", ...formatTestSummary(results, minutesSince(from)), formatTestTotals(results)].join("\n"),
  );
  process.exitCode = results.some(({ failed }) => failed > 0) ? 1 : 0;
}

async function runWithLiveOutput({ name, run }: TestStep, minutes: number): Promise<TestStepResult> {
  console.log(`\n== ${name}`);
  const from = Date.now();
  return { ...(await run(minutes)), name, minutes: minutesSince(from) };
}

/** Prints a step's output only when it finishes, so that concurrent steps do not interleave. */
async function runWithBufferedOutput({ name, run }: TestStep, minutes: number): Promise<TestStepResult> {
  const from = Date.now();
  const outcome = await run(minutes, (output) => console.log(`\n== ${name}\n${output}`.trimEnd()));
  return { ...outcome, name, minutes: minutesSince(from) };
}

main(process.argv.slice(2)).catch(reportScriptFailure);
