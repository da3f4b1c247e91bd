/** `make test-long`: runs every test that CI does not, and keeps one result per file in out/long. */
import { join } from "node:path";
import { CHECKOUT_ROOT } from "../../scripts/lib/directories";
import { reportScriptFailure } from "../../scripts/lib/fail";
import { FAILURE_DIAGNOSTICS_DIR } from "../kit/cluster/e2eRun";
import { describeCurrentCommit, PUBLISHED_RESULTS_DIRECTORY } from "../kit/command/result";
import { listLongTestSteps, selectSteps } from "./longSteps";
import { runResumableSteps } from "./resume";
import { killChildrenOnInterrupt } from "./run";
import { LONG_TEST_PREPARATION } from "./stages";
import { formatTestSummary, formatTestTotals } from "./summary";

async function main(): Promise<void> {
  const { ONLY = "", SHARD = "", RESUME, MINUTES, LEDGER } = process.env;
  // Several of the commands under test read variables with the same names.
  for (const name of ["ONLY", "RESUME", "MINUTES", "LEDGER", "MAKEFLAGS"])
    Reflect.deleteProperty(process.env, name);
  Reflect.deleteProperty(process.env, "QUICK_TESTS");
  const steps = selectSteps(listLongTestSteps(), ONLY, SHARD);
  const deadline = Date.now() + Number(MINUTES || Infinity) * 60_000;
  if (Number.isNaN(deadline)) throw new Error(`MINUTES must be a number; got "${MINUTES}"`);
  killChildrenOnInterrupt();
  for (const { name, timeoutMinutes, run } of LONG_TEST_PREPARATION)
    if ((await run(timeoutMinutes)).failed > 0) throw new Error(`the preparation step "${name}" failed`);
  const { results, notRun } = await runResumableSteps(steps, {
    directory: join(CHECKOUT_ROOT, "out", "long"),
    describeCommit: describeCurrentCommit,
    resume: RESUME === "1",
    ledger: LEDGER ? join(PUBLISHED_RESULTS_DIRECTORY, "long-tests.csv") : undefined,
    diagnostics: FAILURE_DIAGNOSTICS_DIR,
    isOutOfTime: () => Date.now() > deadline,
    print: console.log,
  });
  const totalMinutes = results.reduce((sum, { minutes }) => sum + minutes, 0);
  console.log(["\n== summary", ...formatTestSummary(results, totalMinutes)].join("\n"));
  console.log(`Tested commits: ${[...new Set(results.map(({ commit }) => commit))].join(", ")}`);
  if (notRun.length > 0)
    console.log(`${notRun.length} of ${steps.length} steps have not run. Continue with RESUME=1.`);
  console.log(formatTestTotals(results));
  process.exitCode = notRun.length > 0 || results.some(({ failed }) => failed > 0) ? 1 : 0;
}

main().catch(reportScriptFailure);
