/** What a command measured: one shape for all, written to out/ and published in docs/figures. */
import { execFileSync } from "node:child_process";
import { copyFileSync, mkdirSync, writeFileSync } from "node:fs";
import { cpus, release, totalmem } from "node:os";
import { join } from "node:path";
import { CHECKOUT } from "../../scripts/lib/directories";
import { percentiles, type Percentiles } from "./percentiles";

/** The content of `out/<name>.json`, of every command that measures. */
export interface Result {
  readonly name: string;
  readonly machine: string;
  /** Of the checkout; with "+" when there were uncommitted changes. */
  readonly commit: string;
  /** All that were measured, when a run was resumed in another checkout. */
  readonly commits?: readonly string[];
  /** Of the random pauses and choices; null when there are none. */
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

/** Where commands and tests write; ignored by git. */
export const OUT = join(CHECKOUT, "out");

/** A row of the measured values, rounded to a thousandth; absent when there are none. */
export function row(name: string, unit: string, values: readonly number[]): Row[] {
  const found = percentiles(values.map((value) => Math.round(value * 1000) / 1000));
  return found === undefined ? [] : [{ row: name, unit, ...found }];
}

/** What a command measured; `machine` only when it was not this one. */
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

/** Copies out/<name>.json to the published figures. */
export function publishResult(name: string): void {
  mkdirSync(FIGURES, { recursive: true });
  copyFileSync(join(OUT, `${name}.json`), join(FIGURES, `${name}.json`));
}

/** This machine, as results name it. */
export function machine(): string {
  const model = cpus()[0]?.model.trim().replace(/\s+/g, " ") || "unknown CPU";
  const memory = Math.round(totalmem() / 1024 ** 3);
  return `${cpus().length} x ${model}, ${memory} GiB, Linux ${release()}, Node ${process.version}`;
}

/** Of the checkout, short; with "+" when there are uncommitted changes other than figures. */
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
