/**
 * `make test-long` runs every test that CI does not, and `make test-release` those that a release needs. Each keeps one
 * result per step, in out/long or out/release.
 */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { reportScriptFailure } from "../../scripts/lib/fail";
import { UserFacingError } from "../../scripts/lib/run";
import { FAILURE_DIAGNOSTICS_DIR } from "../kit/cluster/e2eRun";
import {
  describeCurrentCommit,
  describeHostMachine,
  PUBLISHED_RESULTS_DIRECTORY,
  TEST_OUTPUT_DIRECTORY,
} from "../kit/command/result";
import { listLongTestSteps, selectSteps } from "./longSteps";
import { buildReleaseResult, findReleaseRunProblem } from "./releaseResult";
import { listReleaseTestLanes } from "./releaseSteps";
import { forgetStepResults, runResumableSteps, type RecordedStepResult } from "./resume";
import { killChildrenOnInterrupt } from "./run";
import { LONG_TEST_PREPARATION } from "./stages";
import type { TestStep } from "./steps";
import { formatTestSummary, formatTestTotals } from "./summary";

const { ONLY = "", SHARD = "", REPEAT = "", RESUME, MINUTES } = process.env;

const DIAGNOSTICS = [
  FAILURE_DIAGNOSTICS_DIR,
  ...["faults", "backup-faults", "proxy-faults"].map((name) =>
    join(TEST_OUTPUT_DIRECTORY, `${name}-failure`),
  ),
];

/** Returns the results if every step has passed, and otherwise sets the exit code. Only the first lane uses the sandbox. */
async function runSteps(
  lanes: readonly (readonly TestStep[])[],
  directory: string,
  describeCommit: () => string,
): Promise<readonly RecordedStepResult[] | undefined> {
  // Several of the commands under test read variables with the same names.
  for (const name of ["ONLY", "RESUME", "MINUTES", "MAKEFLAGS", "MAKELEVEL", "QUICK_TESTS"])
    Reflect.deleteProperty(process.env, name);
  const deadline = Date.now() + Number(MINUTES || Infinity) * 60_000;
  if (Number.isNaN(deadline)) throw new Error(`MINUTES must be a number; got "${MINUTES}"`);
  killChildrenOnInterrupt();
  for (const { name, timeoutMinutes, run } of LONG_TEST_PREPARATION)
    if ((await run(timeoutMinutes)).failed > 0) throw new Error(`the preparation step "${name}" failed`);
  const startedAtMs = Date.now();
  const options = {
    directory,
    describeCommit,
    isOutOfTime: () => Date.now() > deadline,
    print: console.log,
  };
  const outcomes = await Promise.all(
    lanes.map((steps, at) =>
      runResumableSteps(steps, { ...options, ...(at === 0 && { diagnostics: DIAGNOSTICS }) }),
    ),
  );
  const [results, notRun] = [outcomes.flatMap((one) => one.results), outcomes.flatMap((one) => one.notRun)];
  const totalMinutes = (Date.now() - startedAtMs) / 60_000;
  console.log(["\n== summary", ...formatTestSummary(results, totalMinutes)].join("\n"));
  console.log(`Tested commits: ${[...new Set(results.map(({ commit }) => commit))].join(", ")}`);
  if (notRun.length > 0)
    console.log(`${notRun.length} of ${lanes.flat().length} steps have not run. Continue with RESUME=1.`);
  console.log(formatTestTotals(results));
  if (notRun.length === 0 && results.every(({ failed }) => failed === 0)) return results;
  process.exitCode = 1;
  return undefined;
}

async function runLongTests(): Promise<void> {
  const directory = join(TEST_OUTPUT_DIRECTORY, "long");
  const steps = selectSteps(listLongTestSteps(), ONLY, SHARD);
  if (RESUME !== "1") forgetStepResults(steps, directory);
  await runSteps([steps], directory, describeCurrentCommit);
}

async function runReleaseTests(): Promise<void> {
  const directory = join(TEST_OUTPUT_DIRECTORY, "release");
  const commitFile = join(directory, "commit");
  const commit = describeCurrentCommit();
  const previousCommit =
    RESUME === "1" && existsSync(commitFile) ? readFileSync(commitFile, "utf8") : undefined;
  const problem = findReleaseRunProblem({ commit, previousCommit, repeat: REPEAT });
  if (problem !== undefined) throw new UserFacingError(problem);
  const lanes = listReleaseTestLanes();
  const steps = lanes.flat();
  if (previousCommit === undefined) forgetStepResults(steps, directory);
  else if (REPEAT !== "" && REPEAT !== "none") forgetStepResults(selectSteps(steps, REPEAT, ""), directory);
  mkdirSync(directory, { recursive: true });
  writeFileSync(commitFile, commit);
  const results = await runSteps(lanes, directory, () => {
    if (describeCurrentCommit() === commit) return commit;
    throw new UserFacingError(
      `the checkout has changed since ${commit}. Commit it, and continue with RESUME=1`,
    );
  });
  if (results === undefined) return;
  const result = buildReleaseResult(commit, describeHostMachine(), results);
  writeFileSync(
    join(PUBLISHED_RESULTS_DIRECTORY, "release.json"),
    `${JSON.stringify(result, undefined, 2)}\n`,
  );
}

(process.argv.includes("release") ? runReleaseTests() : runLongTests()).catch(reportScriptFailure);
