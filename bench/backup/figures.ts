/** Converts the measurements of `make bench-backup` to result rows and ratios. */
import { row, type Row } from "../../testkit/command/result";

const MIB = 2 ** 20;

/** Bytes per second, with one value per round. */
export interface Rates {
  readonly cp: readonly number[];
  readonly backup: readonly number[];
  readonly restore: readonly number[];
}

export interface BackupFigures extends Rates {
  readonly gib: number;
  /** Peak memory of the Job and its mysqld together, in bytes. */
  readonly backupMemory: readonly number[];
  readonly restoreMemory: readonly number[];
  /** Commits per second on the primary without a backup (`alone`) and during one (`beside`). */
  readonly alone: readonly number[];
  readonly beside: readonly number[];
  /** Transactions per second, as written by clients during archiving and as applied by a restore. */
  readonly written: readonly number[];
  readonly applied: readonly number[];
}

/** The minimum or maximum target for each result. */
export const GOALS = {
  "backup / cp": { least: 0.5 },
  "restore / cp": { least: 0.5 },
  "writes beside a backup / alone": { least: 0.9 },
  "archive applied / written": { least: 1.5 },
  "memory of a Job, MiB": { most: 512 },
} as const;
export type Ratio = keyof typeof GOALS;

export function rowsOf(found: BackupFigures): readonly Row[] {
  const name = (what: string): string => `${found.gib} GiB: ${what}`;
  const mib = (values: readonly number[]): number[] => values.map((value) => value / MIB);
  return [
    ...row(name("cp"), "MiB/s", mib(found.cp)),
    ...row(name("backup"), "MiB/s", mib(found.backup)),
    ...row(name("restore"), "MiB/s", mib(found.restore)),
    ...row(name("memory of a backup"), "MiB", mib(found.backupMemory)),
    ...row(name("memory of a restore"), "MiB", mib(found.restoreMemory)),
    ...row(name("writes alone"), "1/s", found.alone),
    ...row(name("writes beside a backup"), "1/s", found.beside),
    ...row(name("written while archived"), "1/s", found.written),
    ...row(name("applied from the archive"), "1/s", found.applied),
  ];
}

export function ratiosOf(found: BackupFigures): Readonly<Record<Ratio, number>> {
  const { cp, backup, restore, alone, beside, written, applied } = found;
  const memory = Math.max(...found.backupMemory, ...found.restoreMemory) / MIB;
  return {
    "backup / cp": ratio(backup, cp),
    "restore / cp": ratio(restore, cp),
    "writes beside a backup / alone": ratio(beside, alone),
    "archive applied / written": ratio(applied, written),
    "memory of a Job, MiB": Math.round(memory),
  };
}

/** Rounds to two decimal places. */
function ratio(one: readonly number[], other: readonly number[]): number {
  return Math.round((100 * median(one)) / median(other)) / 100;
}

/** Returns NaN for an empty list, so that a missing measurement cannot look like a result. */
function median(values: readonly number[]): number {
  const sorted = [...values].sort((a, b) => a - b);
  const [low, high] = [sorted[(sorted.length - 1) >> 1], sorted[sorted.length >> 1]];
  return ((low ?? NaN) + (high ?? NaN)) / 2;
}

export function isReached(what: Ratio, value: number): boolean {
  const goal: { readonly least?: number; readonly most?: number } = GOALS[what];
  return value >= (goal.least ?? -Infinity) && value <= (goal.most ?? Infinity);
}
