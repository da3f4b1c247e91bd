/**
 * Lists every test and variant that CI does not run. There is a step for each long test file, for each project
 * of which CI runs only a part, and for each fault campaign or other command.
 */
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { removeDrillResults } from "../drills/results";
import { CHECKOUT_ROOT } from "../../scripts/lib/directories";
import { listSeriesTestFiles } from "./series";
import { defineCommandStep, defineScriptStep, defineVitestStep, type TestStep } from "./steps";
import type { TestStepOutcome } from "./summary";

export const PREVIOUS_RELEASE = "9a3ef729a";
/** The second release's running pods are too old for a direct upgrade. */
const RELEASES = [PREVIOUS_RELEASE, "09f228060"];
const STARTS_ON_MYSQL_8_0 = /updates\/(seriesUpgrade|upgradePath|upgradeRollback)\./;

/** The variables that name programs from outside the checkout, and the tests that need each. */
const OUTSIDE_PROGRAMS = {
  PROXYSQL: "proxysql",
  VELERO: "velero",
  ISTIOD: "istiod",
  UDS_CORE: "udsCore",
  GH_OST: "ghOst",
};

/** Each pattern is matched against `file > title`. */
const SKIP_REASONS: readonly (readonly [RegExp, string])[] = [
  [/ > .*ProxySQL/, "PROXYSQL is not set to a ProxySQL binary"],
  [/ > .*Velero/, "VELERO and VELERO_AWS_PLUGIN are not set to Velero's binaries"],
  [/objectStores.* > .*wrong credentials/, "this emulator does not check credentials"],
  [/migration\/(onlineMigration|parallelCopy|sourceActivity)\./, "it applies only to other kinds of source"],
  [/externalAcknowledgers.* > performance_schema=OFF/, "it needs the Performance Schema"],
  [/transactionSearch.* > counts vectors/, "this MySQL series has no VECTOR type"],
  [/supervisor.* > .*same compiler/, "this machine has another version of GCC"],
  [/drills\.test\./, "it passed before the run was resumed"],
  [/firstSteps\/sandbox\./, "this machine cannot run the sandbox"],
];

/** Adds the reason to each skipped test. A test that is skipped for no known reason counts as a failure. */
export function explainSkippedTests(outcome: TestStepOutcome): TestStepOutcome {
  const { skipped = [], failures = [], failed } = outcome;
  const findReason = (title: string): string | undefined =>
    failed > 0 ? "the file had a failure" : SKIP_REASONS.find(([pattern]) => pattern.test(title))?.[1];
  const unexplained = skipped.filter((title) => !findReason(title));
  return {
    passed: outcome.passed,
    failed: failed + unexplained.length,
    failures: [...failures, ...unexplained.map((title) => `${title} was skipped for no known reason`)],
    skipped: skipped.filter(findReason).map((title) => `${title} (${findReason(title)})`),
  };
}

const withSkipReasons = (name: string, step: TestStep): TestStep => ({
  ...step,
  name,
  run: (...args) => step.run(...args).then(explainSkippedTests),
});

function defineFileStep(project: string, file: string, series?: string): TestStep {
  const name = series ? `${file} on MySQL ${series}` : file;
  const step = withSkipReasons(
    name,
    defineVitestStep(project, 90, { files: [file], environment: series ? [`MYSQL=${series}`] : [] }),
  );
  const [variable] = Object.entries(OUTSIDE_PROGRAMS).find(([, test]) => file.includes(`/${test}`)) ?? [];
  return variable ? requireProgram(variable, step) : step;
}

const defineFileSteps = (project: string, folder: string, series?: string): TestStep[] =>
  readdirSync(join(CHECKOUT_ROOT, folder), { recursive: true, encoding: "utf8" })
    .filter((file) => file.endsWith(".test.ts"))
    .map((file) => join(folder, file))
    .sort()
    .map((file) => defineFileStep(project, file, STARTS_ON_MYSQL_8_0.test(file) ? "8.0" : series));

export const defineProjectStep = (project: string): TestStep =>
  withSkipReasons(`all ${project} tests`, defineVitestStep(project, 90));

/** The drills take an hour, so a resumed run repeats only those that have not passed. */
function defineDrillStep(topology = ""): TestStep {
  const file = "test/drills/long/drills.test.ts";
  const step = defineVitestStep("drills", 240, {
    files: [file],
    environment: ["RESUME=1", `TOPOLOGY=${topology}`, ...(topology === "group" ? ["LANES=2"] : [])],
  });
  const name = topology ? `${file} with topology ${topology}` : file;
  return { ...withSkipReasons(name, step), reset: () => removeDrillResults(topology) };
}

export const defineMakeStep = (args: string, minutes: number): TestStep =>
  defineCommandStep(`make ${args}`, minutes, "make", ...args.split(" "));

/**
 * Skips the step unless the variable with the program's path is set. The skipped step has its own name, so a
 * resumed run with the program does not take it for a pass.
 */
function requireProgram(variable: string, step: TestStep): TestStep {
  if (process.env[variable]) return step;
  const outcome = { passed: 0, failed: 0, skipped: [`${step.name} (${variable} is not set)`] };
  return { name: `${step.name} without ${variable}`, timeoutMinutes: 0, run: () => Promise.resolve(outcome) };
}

/** The steps that need the sandbox come last, because even an idle sandbox takes CPU time from other tests. */
export const listLongTestSteps = (): readonly TestStep[] => [
  defineProjectStep("unit"),
  defineProjectStep("process"),
  ...defineFileSteps("console", "test/console"),
  ...defineFileSteps("process-long", "test/process/long"),
  ...defineFileSteps("installation", "test/installation"),
  ...defineFileSteps("installation", "test/chaos"),
  ...(["process", "process-long"] as const).flatMap((project) =>
    listSeriesTestFiles(project)
      .filter((file) => !STARTS_ON_MYSQL_8_0.test(file))
      .map((file) => defineFileStep(project, file, "8.0")),
  ),
  defineFileStep("process", "test/process/", "8.4"),
  defineFileStep("process-long", "test/process/long/failover/groupTopology.test.ts", "8.4"),
  ...["backup", "accounts", "tls"].flatMap((feature) =>
    defineFileSteps("process-long", `test/process/long/${feature}`, "8.4"),
  ),
  defineMakeStep("test-sim FROM=1", 90),
  defineMakeStep("test-fuzz SEED=1 MINUTES=5", 20),
  defineMakeStep("test-mutants", 60),
  defineMakeStep("test-model", 90),
  defineMakeStep("test-repair-model", 60),
  defineMakeStep("test-store-model", 60),
  defineScriptStep("one fault of each kind", 30, "test/faults/members/main.ts", "ci"),
  defineScriptStep("one fault of each kind in a group", 30, "test/faults/members/main.ts", "ci", "group"),
  defineMakeStep("test-faults N=42 SEED=7 MEMBERS=3,2+witness,5", 90),
  ...["async", "group"].map((topology) => defineMakeStep(`test-faults SEED=7 TOPOLOGY=${topology}`, 60)),
  defineMakeStep("test-faults N=100 SEED=7 TOPOLOGY=writers", 180),
  defineMakeStep("test-faults N=100 SEED=7 MYSQL=8.4", 180),
  defineMakeStep("test-backup-faults N=40 SEED=1 MYSQL=8.4", 120),
  ...["volume", "s3"].map((store) => defineMakeStep(`test-backup-faults N=30 SEED=1 STORE=${store}`, 90)),
  defineMakeStep("test-proxy-faults N=30 SEED=1", 60),
  requireProgram("PROXYSQL", defineMakeStep("test-proxy-faults N=50 SEED=1 PROXY=proxysql", 60)),
  defineMakeStep("test-statements", 90),
  defineMakeStep("test-round-trip CASES=100", 120),
  defineMakeStep("test-round-trip CASES=20 SEED=101 MYSQL=8.4", 40),
  defineMakeStep("test-accounts HISTORIES=200", 90),
  ...["8.4", "8.0"].map((series) =>
    defineMakeStep(`test-accounts HISTORIES=30 SEED=211 MYSQL=${series}`, 30),
  ),
  defineMakeStep("test-sweep SEED=1", 240),
  defineMakeStep("test-arm64", 60),
  defineProjectStep("e2e"),
  ...defineFileSteps("e2e-long", "test/e2e/long"),
  defineFileStep("e2e", "test/e2e/", "8.4"),
  ...defineFileSteps("changes", "test/e2e/changes"),
  defineDrillStep(),
  defineDrillStep("group"),
  defineMakeStep("test-model-sandbox", 240),
  defineMakeStep("test-endurance", 240),
  ...RELEASES.map((release) => defineMakeStep(`test-upgrade FROM=${release}`, 60)),
  ...defineFileSteps("first-steps", "test/firstSteps"),
];

/**
 * Selects the steps whose name contains one of the comma-separated words, and of those every nth for a shard
 * such as "2/6".
 * @throws Error if a word matches no step or the shard is invalid
 */
export function selectSteps(steps: readonly TestStep[], only: string, shard: string): readonly TestStep[] {
  const words = only.split(",");
  const unknown = words.find((word) => !steps.some(({ name }) => name.includes(word)));
  if (unknown !== undefined)
    throw new Error(`each word must be part of a test's path or command; got "${unknown}"`);
  const [, part = 0, parts = 0] = (/^(\d+)\/(\d+)$/.exec(shard || "1/1") ?? []).map(Number);
  if (part < 1 || part > parts) throw new Error(`SHARD must be a fraction such as 2/6; got "${shard}"`);
  return steps
    .filter(({ name }) => words.some((word) => name.includes(word)))
    .filter((_step, index) => index % parts === part - 1);
}
