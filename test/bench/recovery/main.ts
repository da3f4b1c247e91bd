/**
 * `make bench-recovery`: measures table recoveries, backups, restores and rebuilds in the sandbox, for the last
 * commit and for a released one. It needs free disk space of six times the largest size, and a sandbox without
 * clusters.
 *
 * - GIB=10,10: the amount of data for each pair of trials.
 * - SMALL_GIB=1: the amount on throttled disks, with which memory is also compared. At most 2 GiB fit.
 * - ROWS=table,empty,backup,verify,stages,killed: the rows to run, or `all`. plan.ts lists the others.
 * - BUILDS=current|baseline|both: the builds to run. CURRENT=HEAD and BASELINE=9a3ef729a name their commits.
 * - LOCAL_GIB=2: the amount for the rows `stages` and `killed`, which always run both builds and need no sandbox.
 * - RESUME=1: runs only the steps that have no result. Otherwise, new results replace those of the same steps.
 * - MAX_STEAL_PERCENT=5: discards a result if the hypervisor withheld more of the CPU time.
 * - INSTALL=0: with one build, measures the installed operator without checking its commit.
 *
 * Keeps each result and the loaded data in out/recovery/, prints a Markdown table and writes
 * docs/figures/recovery.json.
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { isSandboxRunning, startSandbox } from "../../../sandbox/lifecycle";
import { runHostCommand } from "../../../scripts/lib/run";
import { formatCount } from "../../../utils/formatCount";
import { readClusterCondition, waitForHealthyCluster } from "../../kit/cluster/read";
import { readChoiceFromEnv, readPositiveNumberFromEnv } from "../../kit/command/environment";
import { describeHostMachine, publishBenchmarkResult, TEST_OUTPUT_DIRECTORY } from "../../kit/command/result";
import {
  printProgressLine,
  reportCommandFailure,
  runTimedStep,
  SANDBOX_TROUBLESHOOTING_HINTS,
} from "../../kit/command/terminal";
import { getFirstErrorLine } from "../../kit/errors";
import {
  assertProgramOfBuild,
  installBuild,
  prepareBuild,
  resolveCommit,
  type Build,
} from "../incidents/builds";
import { BUILD_CHOICES, type BuildName } from "../incidents/plan";
import { keepMemberLogs } from "../trials/memberLogs";
import { TrialLog } from "../trials/trialLog";
import { CLUSTER, deleteRecoveryCluster, RECOVERY_DIRECTORY, STEP_WAIT } from "./cluster";
import {
  canShareCluster,
  LOCAL_ROWS,
  parseRows,
  planRecoveryTrials,
  type RecoveryRecord,
  type RecoverySelection,
  type RecoveryTrial,
  type Step,
} from "./plan";
import { formatLocalJobReport, measureLocalJobs } from "./localJobs";
import { formatRecoveryReport } from "./report";
import { createSeededStore } from "./seed";
import { buildSteps } from "./steps";

const { env } = process;
const HEALTHY_TIMEOUT_MS = 180_000;
const log = new TrialLog<RecoveryRecord>(join(RECOVERY_DIRECTORY, "results.jsonl"), { resume: true });

function readSelection(): RecoverySelection {
  const largeGib = (env["GIB"] || "10,10").split(",").map(Number);
  if (!largeGib.every((gib) => gib > 0)) throw new Error(`GIB must be a list of sizes; got ${env["GIB"]}`);
  const builds = BUILD_CHOICES[readChoiceFromEnv("BUILDS", "both", BUILD_CHOICES)];
  if (env["INSTALL"] === "0" && builds.length > 1)
    throw new Error("INSTALL=0 needs BUILDS=current or BUILDS=baseline");
  return {
    rows: parseRows(env["ROWS"] ?? ""),
    builds,
    largeGib,
    smallGib: readPositiveNumberFromEnv("SMALL_GIB", 1),
  };
}

async function main(): Promise<void> {
  const selection = readSelection();
  const trials = planRecoveryTrials(selection, env["RESUME"] === "1" ? log.all() : []);
  const rows = selection.rows.filter((row) => LOCAL_ROWS.includes(row));
  if (rows.length > 0) await runLocalJobs(rows, selection.largeGib.length);
  if (rows.length === selection.rows.length) return;
  try {
    if (trials.length > 0) await runTrials(trials);
  } finally {
    const contents = { name: "recovery", machine: describeHostMachine(), trials: log.all() };
    writeFileSync(join(TEST_OUTPUT_DIRECTORY, "recovery.json"), `${JSON.stringify(contents, null, 2)}\n`);
    // Published results must name their commits.
    if (env["INSTALL"] !== "0") publishBenchmarkResult("recovery");
    console.log(`\n${formatRecoveryReport(log.all())}\n`);
  }
}

const resolveBaseline = (): Promise<string> => resolveCommit(env["BASELINE"] || "9a3ef729a");

async function runLocalJobs(rows: readonly string[], pairs: number): Promise<void> {
  const [gib, baselineCommit] = [readPositiveNumberFromEnv("LOCAL_GIB", 2), await resolveBaseline()];
  const results = await measureLocalJobs({ rows, gib, pairs, baselineCommit });
  const contents = { name: "recovery-jobs", machine: describeHostMachine(), gib, baselineCommit, results };
  writeFileSync(join(TEST_OUTPUT_DIRECTORY, "recovery-jobs.json"), `${JSON.stringify(contents, null, 2)}\n`);
  console.log(`\n${formatLocalJobReport(results)}\n`);
}

async function runTrials(trials: readonly RecoveryTrial[]): Promise<void> {
  const commits = {
    baseline: await resolveBaseline(),
    current: await resolveCommit(env["CURRENT"] || "HEAD"),
  };
  if (!(await isSandboxRunning())) await runTimedStep("starting the three-node sandbox", startSandbox);
  await deleteRecoveryCluster();
  let installed: Build | undefined;
  let failures = 0;
  /** The backup that the running cluster was restored from. */
  let seed: string | undefined;
  for (const [at, trial] of trials.entries()) {
    const { build, pair, size } = trial;
    if (env["INSTALL"] !== "0" && installed?.name !== build) installed = await install(build, commits[build]);
    try {
      const steps: Step[] = seed === undefined ? ["restore", ...trial.steps] : [...trial.steps];
      seed ??= await createSeededStore(trial.gib);
      await runTrial(trial, { steps, seed }, installed);
      if (canShareCluster(trial, trials[at + 1])) continue;
    } catch (cause) {
      failures += 1;
      const logs = await keepMemberLogs(CLUSTER, `recovery/logs/${build}-${size}-${pair}`, cause);
      printProgressLine(`${getFirstErrorLine(cause)}; logs: ${logs}`);
    }
    seed = undefined;
    await runTimedStep("deleting the cluster", deleteRecoveryCluster);
  }
  if (failures > 0) throw new Error(`${formatCount(failures, "trial")} failed; set RESUME=1 to continue`);
}

const install = (name: BuildName, commit: string): Promise<Build> =>
  runTimedStep(`installing ${commit} (${name})`, async () => {
    const build = await prepareBuild(name, commit);
    await installBuild(build);
    return build;
  });

async function runTrial(
  trial: RecoveryTrial,
  run: { readonly steps: readonly Step[]; readonly seed: string },
  installed: Build | undefined,
): Promise<void> {
  const { steps, ...key } = trial;
  const maxStealPercent = readPositiveNumberFromEnv("MAX_STEAL_PERCENT", 5);
  const measure = buildSteps(trial, run.seed);
  for (const step of new Set(run.steps)) {
    // Otherwise a step would pay for the writes of the previous one.
    await runHostCommand("sync", ["-f", RECOVERY_DIRECTORY], { timeoutMs: STEP_WAIT.deadlineMs });
    const exact = await runTimedStep(
      `pair ${key.pair}, ${key.build}, ${key.gib} GiB: ${step}`,
      measure[step],
    );
    const values = Object.fromEntries(
      Object.entries(exact).map(([name, value]) => [name, Number(value.toFixed(1))]),
    );
    printProgressLine(JSON.stringify(values));
    const { members } = await waitForHealthyCluster(CLUSTER, { deadlineMs: HEALTHY_TIMEOUT_MS });
    for (const [name, { bundle }] of members)
      if (installed) assertProgramOfBuild(installed, name, "agent.js", bundle?.sha256);
    const { reason, message } = (await readClusterCondition(CLUSTER, "FaultTolerant")) ?? {};
    if (key.build === "current" && reason === "SharedNode") throw new Error(message);
    if ((values["stealPercent"] ?? 0) > maxStealPercent)
      printProgressLine(
        "not recorded, because the steal time exceeds MAX_STEAL_PERCENT; repeat with RESUME=1",
      );
    else if (steps.includes(step))
      log.add({ ...key, step, commit: installed?.commit ?? "(as installed)", values });
  }
}

main()
  .catch((cause: unknown) => reportCommandFailure(cause, SANDBOX_TROUBLESHOOTING_HINTS))
  .finally(() => process.exit());
