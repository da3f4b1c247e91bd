/** Converts the measurements of `make bench-backup` to result rows and ratios. */
import { summariseMeasurements, type BenchmarkResultRow } from "../../kit/command/result";

const MIB = 2 ** 20;

/** Bytes per second, with one value per round. */
export interface BackupTransferRates {
  readonly cp: readonly number[];
  readonly backup: readonly number[];
  readonly restore: readonly number[];
}

export interface BackupMeasurements extends BackupTransferRates {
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
export const BACKUP_PERFORMANCE_GOALS = {
  "backup / cp": { least: 0.5 },
  "restore / cp": { least: 0.5 },
  "writes beside a backup / alone": { least: 0.9 },
  "archive applied / written": { least: 4 },
  "memory of a Job, MiB": { most: 512 },
} as const;
export type BackupGoalName = keyof typeof BACKUP_PERFORMANCE_GOALS;

export function buildBackupResultRows(measurements: BackupMeasurements): readonly BenchmarkResultRow[] {
  const name = (what: string): string => `${measurements.gib} GiB: ${what}`;
  const mib = (values: readonly number[]): number[] => values.map((value) => value / MIB);
  return [
    ...summariseMeasurements(name("cp"), "MiB/s", mib(measurements.cp)),
    ...summariseMeasurements(name("backup"), "MiB/s", mib(measurements.backup)),
    ...summariseMeasurements(name("restore"), "MiB/s", mib(measurements.restore)),
    ...summariseMeasurements(name("memory of a backup"), "MiB", mib(measurements.backupMemory)),
    ...summariseMeasurements(name("memory of a restore"), "MiB", mib(measurements.restoreMemory)),
    ...summariseMeasurements(name("writes alone"), "1/s", measurements.alone),
    ...summariseMeasurements(name("writes beside a backup"), "1/s", measurements.beside),
    ...summariseMeasurements(name("written while archived"), "1/s", measurements.written),
    ...summariseMeasurements(name("applied from the archive"), "1/s", measurements.applied),
  ];
}

export function computeBackupRatios(
  measurements: BackupMeasurements,
): Readonly<Record<BackupGoalName, number>> {
  const { cp, backup, restore, alone, beside, written, applied } = measurements;
  const memory = Math.max(...measurements.backupMemory, ...measurements.restoreMemory) / MIB;
  return {
    "backup / cp": divideMedians(backup, cp),
    "restore / cp": divideMedians(restore, cp),
    "writes beside a backup / alone": divideMedians(beside, alone),
    "archive applied / written": divideMedians(applied, written),
    "memory of a Job, MiB": Math.round(memory),
  };
}

/** Rounds to two decimal places. */
function divideMedians(numerators: readonly number[], denominators: readonly number[]): number {
  return Math.round((100 * median(numerators)) / median(denominators)) / 100;
}

/** Returns NaN for an empty list, so that a missing measurement cannot look like a result. */
function median(values: readonly number[]): number {
  const sorted = [...values].sort((a, b) => a - b);
  const [low, high] = [sorted[(sorted.length - 1) >> 1], sorted[sorted.length >> 1]];
  return ((low ?? NaN) + (high ?? NaN)) / 2;
}

export function meetsBackupGoal(name: BackupGoalName, value: number): boolean {
  const goal: { readonly least?: number; readonly most?: number } = BACKUP_PERFORMANCE_GOALS[name];
  return value >= (goal.least ?? -Infinity) && value <= (goal.most ?? Infinity);
}
