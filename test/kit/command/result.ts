/** The result format shared by all benchmarks. Results are written to out/ and published in docs/figures. */
import { execFileSync } from "node:child_process";
import { copyFileSync, mkdirSync, writeFileSync } from "node:fs";
import { cpus, release, totalmem } from "node:os";
import { join } from "node:path";
import { CHECKOUT_ROOT } from "../../../scripts/lib/directories";
import { computePercentiles, type Percentiles } from "./percentiles";

/** The contents of `out/<name>.json`. */
export interface BenchmarkResult {
  readonly name: string;
  readonly machine: string;
  /** The measured commit, followed by "+" if there were uncommitted changes. */
  readonly commit: string;
  /** All measured commits, if the run was resumed on another commit. */
  readonly commits?: readonly string[];
  /** The random seed, or null if the benchmark uses no randomness. */
  readonly seed: number | null;
  readonly rows: readonly BenchmarkResultRow[];
  /** Acknowledged rows that an instance lacks at the end. */
  readonly lost: number;
  /** Instances whose checksum or GTID set differs from the primary's at the end. */
  readonly divergent: number;
  /** Elections that no fault explains. */
  readonly falseFailovers: number;
  /** Faults that were injected. */
  readonly faults: number;
}

export interface BenchmarkResultRow extends Percentiles {
  readonly row: string;
  readonly unit: string;
}

/** The output directory of commands and tests, which Git ignores. */
export const TEST_OUTPUT_DIRECTORY = join(CHECKOUT_ROOT, "out");

/** Summarises values in one row, rounded to three decimals. Returns no row if there are no values. */
export function summariseMeasurements(
  name: string,
  unit: string,
  values: readonly number[],
): BenchmarkResultRow[] {
  const found = computePercentiles(values.map((value) => Math.round(value * 1000) / 1000));
  return found === undefined ? [] : [{ row: name, unit, ...found }];
}

/**
 * A result before it is written. The seed defaults to null and the counts to 0. Set `machine` only if the
 * benchmark ran on another machine.
 */
export type BenchmarkMeasurements = Pick<BenchmarkResult, "name" | "rows"> &
  Partial<Omit<BenchmarkResult, "commit">>;

/** Writes out/<name>.json and returns its path from the checkout's root. */
export function writeBenchmarkResult(result: BenchmarkMeasurements): string {
  const {
    name,
    commits,
    seed = null,
    rows,
    lost = 0,
    divergent = 0,
    falseFailovers = 0,
    faults = 0,
  } = result;
  const contents: BenchmarkResult = {
    name,
    machine: result.machine ?? describeHostMachine(),
    commit: describeCurrentCommit(),
    commits,
    seed,
    rows,
    lost,
    divergent,
    falseFailovers,
    faults,
  };
  mkdirSync(TEST_OUTPUT_DIRECTORY, { recursive: true });
  const path = join("out", `${name}.json`);
  writeFileSync(join(CHECKOUT_ROOT, path), `${JSON.stringify(contents, null, 2)}\n`);
  return path;
}

export const PUBLISHED_RESULTS_DIRECTORY = join(CHECKOUT_ROOT, "docs", "figures");

/** Copies out/<name>.json to docs/figures. */
export function publishBenchmarkResult(name: string): void {
  mkdirSync(PUBLISHED_RESULTS_DIRECTORY, { recursive: true });
  copyFileSync(
    join(TEST_OUTPUT_DIRECTORY, `${name}.json`),
    join(PUBLISHED_RESULTS_DIRECTORY, `${name}.json`),
  );
}

export function describeHostMachine(): string {
  const model = cpus()[0]?.model.trim().replace(/\s+/g, " ") || "unknown CPU";
  const memory = Math.round(totalmem() / 1024 ** 3);
  return `${cpus().length} x ${model}, ${memory} GiB, Linux ${release()}, Node ${process.version}`;
}

/** Returns the short hash of HEAD, followed by "+" if there are uncommitted changes outside docs/figures. */
export function describeCurrentCommit(): string {
  try {
    const git = (...args: string[]): string =>
      execFileSync("git", args, { cwd: CHECKOUT_ROOT, encoding: "utf8" }).trim();
    const changed = git("status", "--porcelain", "--untracked-files=no", "--", ":!docs/figures") !== "";
    return `${git("rev-parse", "--short=12", "HEAD")}${changed ? "+" : ""}`;
  } catch {
    return "unknown"; // An exported tree without .git.
  }
}
