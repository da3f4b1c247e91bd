/** Defines the stages and time limits of the test commands in docs/testing.md. */
import { existsSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { NODE } from "../../images/node";
import { countsOf, failuresOf, listSkipped, type Outcome, type VitestReport } from "./counts";
import { lastWords } from "./evidence";
import { findFeatureTestFolders } from "./features";
import { CHECKOUT } from "../lib/directories";
import { run, type Words } from "./run";
import { seriesFiles, type SeriesProject } from "./series";

/** A step passes or fails, and has one line in the summary. */
export interface Step {
  readonly name: string;
  /** The time limit. It allows for a machine that is four times slower than an idle one with two cores. */
  readonly minutes: number;
  readonly run: (minutes: number, print?: (output: string) => void) => Promise<Outcome>;
}

const tool = (name: string): string => join(CHECKOUT, "node_modules", ".bin", name);

/** Defines a step that passes if the command exits with 0. */
function command(name: string, minutes: number, ...words: Words): Step {
  return {
    name,
    minutes,
    run: async (most, print) => {
      const code = await run(words, most, print);
      return code === 0 ? { passed: 1, failed: 0 } : { passed: 0, failed: 1 };
    },
  };
}

const script = (name: string, minutes: number, ...words: Words): Step =>
  command(name, minutes, tool("tsx"), ...words);

/**
 * Defines a step that runs a Vitest project, or only the given `files`. A missing or empty JSON report is a
 * failure. Like `npx vitest`, it uses the pods' Node.js, because the host's may be older.
 */
function vitest(project: string, minutes: number, files: readonly string[] = []): Step {
  const report = join(CHECKOUT, "out", "test", `${project}.json`);
  const reporters = ["--reporter=default", "--reporter=json", `--outputFile.json=${report}`];
  const words: Words = [NODE, tool("vitest"), "run", "--project", project, ...reporters, ...files];
  return {
    name: project,
    minutes,
    run: async (most, print) => {
      rmSync(report, { force: true });
      const code = await run(words, most, print);
      const text = existsSync(report) ? readFileSync(report, "utf8") : undefined;
      const found = text === undefined ? undefined : (JSON.parse(text) as VitestReport);
      const failures = [...failuresOf(found), ...(END_TO_END.has(project) ? lastWords() : [])];
      return { ...countsOf(found, code), failures, skipped: listSkipped(found) };
    },
  };
}

/** Defines a step that lists and runs those files of a project that also support other MySQL series. */
function ofSeries(project: SeriesProject, minutes: number): Step {
  const files = seriesFiles(project);
  const step = vitest(project, minutes, files);
  return {
    ...step,
    run: (most, print) => {
      console.log([`On MySQL ${process.env["MYSQL"] ?? "as shipped"}:`, ...files].join("\n  "));
      return step.run(most, print);
    },
  };
}

const SPELT_WRONG =
  '$filename:$row $text: unknown word. If it is correct, add it to "words" in cspell.json, in alphabetical order';

/**
 * `cspell.json` lists the files to check and the project's words. Pass a `stdin://` name as `page` to check
 * standard input instead.
 */
export const spelling = (...page: readonly string[]): Words => {
  const options = [
    "--config",
    "cspell.json",
    "--no-progress",
    "--no-summary",
    "--issue-template",
    SPELT_WRONG,
  ];
  return [NODE, tool("cspell"), "lint", ...options, ...page];
};

const END_TO_END: ReadonlySet<string> = new Set(["e2e", "e2e-long", "changes"]);

/** The steps of each stage. Steps in one stage run concurrently and print their output when they finish. */
const PARTS = {
  check: [
    command("types", 10, tool("tsc"), "--project", "."),
    command("console page types", 10, tool("tsc"), "--project", "cli/console/page"),
    command("simulator types", 10, tool("tsc"), "--project", "test"),
    command("lint", 10, tool("oxlint")),
    command("format", 10, tool("oxfmt"), "--check", "--config", ".prettierrc.json", "**/*.{ts,tsx}"),
    command("spelling", 10, ...spelling()),
    script("build", 10, "scripts/build.ts"),
  ],
  unit: [vitest("unit", 20)],
  sandbox: [script("sandbox build", 45, "sandbox/main.ts", "build")],
  process: [vitest("process", 20)],
  faults: [
    script("fault injection", 20, "test/faults/main.ts", "ci"),
    script("Group Replication faults", 20, "test/faults/main.ts", "ci", "group"),
  ],
  e2e: [vitest("e2e", 45)],
  simulation: [
    command("simulation", 10, "make", "test-sim", "FROM=1", "MINUTES=5"),
    command("fuzzing", 5, "make", "test-fuzz", "SEED=1", "MINUTES=1"),
  ],

  console: [vitest("console", 20)],
  helm: [script("helm", 30, "scripts/helm.ts")],
  "process-long": [vitest("process-long", 90)],
  series: [ofSeries("process", 20)],
  "series-long": [ofSeries("process-long", 150)],
  installation: [vitest("installation", 60)],
  "e2e-long": [vitest("e2e-long", 90)],
  changes: [vitest("changes", 60)],
  "first-steps": [vitest("first-steps", 90)],
  "faults-long": [
    command("random faults", 45, "make", "test-faults", "N=42", "SEED=7", "MEMBERS=3,2+witness,5"),
  ],
  "simulation-long": [command("simulation", 60, "make", "test-sim", "FROM=1")],
} satisfies Record<string, readonly Step[]>;

/** The stages of each command, fastest first. CI runs `test`. */
const COMMANDS: Readonly<Record<string, readonly (keyof typeof PARTS)[]>> = {
  test: ["check", "unit", "sandbox", "process", "faults", "e2e", "simulation"],
  check: ["check"],
  unit: ["unit"],
  process: ["sandbox", "process", "process-long"],
  series: ["series", "series-long"],
  e2e: ["sandbox", "e2e", "e2e-long"],
  console: ["console"],
  installation: ["sandbox", "helm", "installation"],
  changes: ["sandbox", "helm", "changes"],
  "first-steps": ["first-steps"],
  long: [
    "console",
    "sandbox",
    "helm",
    "process-long",
    "installation",
    "e2e-long",
    "changes",
    "first-steps",
    "faults-long",
    "simulation-long",
  ],
};

/** @throws Error if the command is unknown. */
export function partsOf(name: string): readonly (readonly Step[])[] {
  const parts = COMMANDS[name];
  if (parts === undefined)
    throw new Error(`the test command must be one of ${Object.keys(COMMANDS).join(", ")}; got ${name}`);
  return parts.map((part) => PARTS[part]);
}

/** Lists the stages that run a feature's process and end-to-end tests. @throws Error if it is unknown. */
export function listFeatureTestStages(feature: string): readonly (readonly Step[])[] {
  const folders = findFeatureTestFolders(feature);
  const needsHelm = folders.some(({ project }) => project === "changes");
  return [
    PARTS.sandbox,
    ...(needsHelm ? [PARTS.helm] : []),
    ...folders.map(({ project, folder }) =>
      PARTS[project].map(({ minutes }) => vitest(project, minutes, [folder])),
    ),
  ];
}
