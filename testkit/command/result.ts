/** The result format shared by all benchmarks. Results are written to out/ and published in docs/figures. */
import { execFileSync } from "node:child_process";
import { copyFileSync, mkdirSync, writeFileSync } from "node:fs";
import { cpus, release, totalmem } from "node:os";
import { join } from "node:path";
import { CHECKOUT } from "../../scripts/lib/directories";
import { percentiles, type Percentiles } from "./percentiles";

/** The contents of `out/<name>.json`. */
export interface Result {
  readonly name: string;
  readonly machine: string;
  /** The measured commit, followed by "+" if there were uncommitted changes. */
  readonly commit: string;
  /** All measured commits, if the run was resumed on another commit. */
  readonly commits?: readonly string[];
  /** The random seed, or null if the benchmark uses no randomness. */
  readonly seed: number | null;
  readonly rows: readonly Row[];
  /** Acknowledged rows that an instance lacks at the end. */
  readonly lost: number;
  /** Instances whose checksum or GTID set differs from the primary's at the end. */
  readonly divergent: number;
  /** Elections that no fault explains. */
  readonly falseFailovers: number;
  /** Faults that were injected. */
  readonly faults: number;
}

export interface Row extends Percentiles {
  readonly row: string;
  readonly unit: string;
}

/** The output directory of commands and tests, which Git ignores. */
export const OUT = join(CHECKOUT, "out");

/** Summarises values in one row, rounded to three decimals. Returns no row if there are no values. */
export function row(name: string, unit: string, values: readonly number[]): Row[] {
  const found = percentiles(values.map((value) => Math.round(value * 1000) / 1000));
  return found === undefined ? [] : [{ row: name, unit, ...found }];
}

/** A result before it is written. Set `machine` only if the benchmark ran on another machine. */
export type Measured = Omit<Result, "machine" | "commit"> & { readonly machine?: string };

/** Writes out/<name>.json and returns its path from the checkout's root. */
export function writeResult(result: Measured): string {
  const { name, commits, seed, rows, lost, divergent, falseFailovers, faults } = result;
  const whole: Result = {
    name,
    machine: result.machine ?? machine(),
    commit: commit(),
    commits,
    seed,
    rows,
    lost,
    divergent,
    falseFailovers,
    faults,
  };
  mkdirSync(OUT, { recursive: true });
  const path = join("out", `${name}.json`);
  writeFileSync(join(CHECKOUT, path), `${JSON.stringify(whole, null, 2)}\n`);
  return path;
}

export const FIGURES = join(CHECKOUT, "docs", "figures");

/** Copies out/<name>.json to docs/figures. */
export function publishResult(name: string): void {
  mkdirSync(FIGURES, { recursive: true });
  copyFileSync(join(OUT, `${name}.json`), join(FIGURES, `${name}.json`));
}

export function machine(): string {
  const model = cpus()[0]?.model.trim().replace(/\s+/g, " ") || "unknown CPU";
  const memory = Math.round(totalmem() / 1024 ** 3);
  return `${cpus().length} x ${model}, ${memory} GiB, Linux ${release()}, Node ${process.version}`;
}

/** Returns the short hash of HEAD, followed by "+" if there are uncommitted changes outside docs/figures. */
export function commit(): string {
  try {
    const git = (...args: string[]): string =>
      execFileSync("git", args, { cwd: CHECKOUT, encoding: "utf8" }).trim();
    const changed = git("status", "--porcelain", "--untracked-files=no", "--", ":!docs/figures") !== "";
    return `${git("rev-parse", "--short=12", "HEAD")}${changed ? "+" : ""}`;
  } catch {
    return "unknown"; // An exported tree without .git.
  }
}
