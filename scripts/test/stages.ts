/** Defines the stages and time limits of the test commands in docs/testing.md. */
import { POD_NODEJS_BINARY } from "../images/node";
import { findFeatureTestFolders } from "./features";
import type { CommandWithArgs } from "./run";
import { listSeriesTestFiles, type SeriesTestProject } from "./series";
import { defineCommandStep, defineScriptStep, defineVitestStep, getToolPath, type TestStep } from "./steps";

/** Defines a step that lists and runs those files of a project that also support other MySQL series. */
function defineSeriesStep(project: SeriesTestProject, minutes: number): TestStep {
  const files = listSeriesTestFiles(project);
  const step = defineVitestStep(project, minutes, files);
  return {
    ...step,
    run: (limitMinutes, print) => {
      console.log([`On MySQL ${process.env["MYSQL"] ?? "as shipped"}:`, ...files].join("\n  "));
      return step.run(limitMinutes, print);
    },
  };
}

const MISSPELLING_TEMPLATE =
  '$filename:$row $text: unknown word. If it is correct, add it to "words" in cspell.json, in alphabetical order';

/**
 * `cspell.json` lists the files to check and the project's words. Pass a `stdin://` name as `page` to check
 * standard input instead.
 */
export const buildSpellCheckCommand = (...page: readonly string[]): CommandWithArgs => {
  const options = [
    "--config",
    "cspell.json",
    "--no-progress",
    "--no-summary",
    "--issue-template",
    MISSPELLING_TEMPLATE,
  ];
  return [POD_NODEJS_BINARY, getToolPath("cspell"), "lint", ...options, ...page];
};

/** The steps of each stage. Steps in one stage run concurrently and print their output when they finish. */
const STAGES = {
  check: [
    defineCommandStep("types", 10, getToolPath("tsc"), "--project", "."),
    defineCommandStep("console page types", 10, getToolPath("tsc"), "--project", "cli/console/page"),
    defineCommandStep("test tool types", 10, getToolPath("tsc"), "--project", "test"),
    defineCommandStep("lint", 10, getToolPath("oxlint")),
    defineCommandStep("import rules", 10, getToolPath("depcruise"), "."),
    defineCommandStep(
      "format",
      10,
      getToolPath("oxfmt"),
      "--check",
      "--config",
      ".prettierrc.json",
      "**/*.{ts,tsx}",
    ),
    defineCommandStep("spelling", 10, ...buildSpellCheckCommand()),
    defineScriptStep("build", 10, "scripts/build.ts"),
  ],
  unit: [defineVitestStep("unit", 20)],
  sandbox: [defineScriptStep("sandbox build", 45, "sandbox/main.ts", "build")],
  emulators: [defineScriptStep("store emulators", 45, "test/kit/stores/install.main.ts")],
  process: [defineVitestStep("process", 20)],
  faults: [
    defineScriptStep("fault injection", 20, "test/faults/main.ts", "ci"),
    defineScriptStep("Group Replication faults", 20, "test/faults/main.ts", "ci", "group"),
  ],
  e2e: [defineVitestStep("e2e", 45)],
  simulation: [
    defineCommandStep("simulation", 10, "make", "test-sim", "FROM=1", "SCHEDULES=30000", "MINUTES=5"),
    defineCommandStep("fuzzing", 5, "make", "test-fuzz", "SEED=1", "MINUTES=1"),
  ],

  console: [defineVitestStep("console", 20)],
  helm: [defineScriptStep("helm", 30, "scripts/helm.ts")],
  "process-long": [defineVitestStep("process-long", 90)],
  series: [defineSeriesStep("process", 20)],
  "series-long": [defineSeriesStep("process-long", 150)],
  installation: [defineVitestStep("installation", 60)],
  "e2e-long": [defineVitestStep("e2e-long", 90)],
  changes: [defineVitestStep("changes", 60)],
  "first-steps": [defineVitestStep("first-steps", 90)],
} satisfies Record<string, readonly TestStep[]>;

/** The stages of each command, fastest first. CI runs `test`. */
const COMMANDS: Readonly<Record<string, readonly (keyof typeof STAGES)[]>> = {
  test: ["check", "unit", "sandbox", "emulators", "process", "faults", "e2e", "simulation"],
  check: ["check"],
  unit: ["unit"],
  process: ["sandbox", "process", "process-long"],
  series: ["series", "series-long"],
  e2e: ["sandbox", "e2e", "e2e-long"],
  console: ["console"],
  installation: ["sandbox", "helm", "installation"],
  changes: ["sandbox", "helm", "changes"],
  "first-steps": ["first-steps"],
};

/** Builds the programs that several of the long tests need. */
export const LONG_TEST_PREPARATION: readonly TestStep[] = [...STAGES.sandbox, ...STAGES.helm];

/** @throws Error if the command is unknown. */
export function listTestStages(name: string): readonly (readonly TestStep[])[] {
  const parts = COMMANDS[name];
  if (parts === undefined)
    throw new Error(`the test command must be one of ${Object.keys(COMMANDS).join(", ")}; got ${name}`);
  return parts.map((part) => STAGES[part]);
}

/** Lists the stages that run a feature's process and end-to-end tests. @throws Error if it is unknown. */
export function listFeatureTestStages(feature: string): readonly (readonly TestStep[])[] {
  const folders = findFeatureTestFolders(feature);
  const needsHelm = folders.some(({ project }) => project === "changes");
  return [
    STAGES.sandbox,
    ...(needsHelm ? [STAGES.helm] : []),
    ...folders.map(({ project, folder }) =>
      STAGES[project].map(({ minutes }) => defineVitestStep(project, minutes, [folder])),
    ),
  ];
}
