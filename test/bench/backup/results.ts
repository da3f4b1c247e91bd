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
  readonly dataGib: number;
  /** Peak memory of the Job and its mysqld together, in bytes. */
  readonly backupPeakBytes: readonly number[];
  readonly restorePeakBytes: readonly number[];
  /** Commits per second on the primary without a backup and during one. */
  readonly baselineCommitRates: readonly number[];
  readonly backupCommitRates: readonly number[];
  /** Transactions per second, as written by clients during archiving and as applied by a restore. */
  readonly writeRates: readonly number[];
  readonly replayRates: readonly number[];
}

/** The minimum or maximum target for each result. */
export const BACKUP_PERFORMANCE_GOALS = {
  "backup / cp": { min: 0.5 },
  "restore / cp": { min: 0.5 },
  "writes beside a backup / alone": { min: 0.9 },
  "archive applied / written": { min: 4 },
  "memory of a Job, MiB": { max: 512 },
} as const;
export type BackupGoalName = keyof typeof BACKUP_PERFORMANCE_GOALS;

export function buildBackupResultRows(measurements: BackupMeasurements): readonly BenchmarkResultRow[] {
  const name = (what: string): string => `${measurements.dataGib} GiB: ${what}`;
  const mib = (values: readonly number[]): number[] => values.map((value) => value / MIB);
  return [
    ...summariseMeasurements(name("cp"), "MiB/s", mib(measurements.cp)),
    ...summariseMeasurements(name("backup"), "MiB/s", mib(measurements.backup)),
    ...summariseMeasurements(name("restore"), "MiB/s", mib(measurements.restore)),
    ...summariseMeasurements(name("memory of a backup"), "MiB", mib(measurements.backupPeakBytes)),
    ...summariseMeasurements(name("memory of a restore"), "MiB", mib(measurements.restorePeakBytes)),
    ...summariseMeasurements(name("writes alone"), "1/s", measurements.baselineCommitRates),
    ...summariseMeasurements(name("writes beside a backup"), "1/s", measurements.backupCommitRates),
    ...summariseMeasurements(name("written while archived"), "1/s", measurements.writeRates),
    ...summariseMeasurements(name("applied from the archive"), "1/s", measurements.replayRates),
  ];
}

export function computeBackupRatios(
  measurements: BackupMeasurements,
): Readonly<Record<BackupGoalName, number>> {
  const { cp, backup, restore, baselineCommitRates, backupCommitRates, writeRates, replayRates } =
    measurements;
  const memory = Math.max(...measurements.backupPeakBytes, ...measurements.restorePeakBytes) / MIB;
  return {
    "backup / cp": divideMedians(backup, cp),
    "restore / cp": divideMedians(restore, cp),
    "writes beside a backup / alone": divideMedians(backupCommitRates, baselineCommitRates),
    "archive applied / written": divideMedians(replayRates, writeRates),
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
  const goal: { readonly min?: number; readonly max?: number } = BACKUP_PERFORMANCE_GOALS[name];
  return value >= (goal.min ?? -Infinity) && value <= (goal.max ?? Infinity);
}
