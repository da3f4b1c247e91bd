/** Computes the run times of a schedule. This is the only file that uses the cron library. Pure. */
import { Cron } from "croner";
import type { MySQLBackupScheduleSpec } from "./mysqlbackupschedule";

export interface CronSchedule {
  /** Returns the first run after the given time, or undefined if there is none, as for 30 February. */
  nextRun(after: Date): Date | undefined;
  /** Returns the last `count` runs at or before the given time, newest first. */
  lastRuns(count: number, until: Date): readonly Date[];
}

export type CronScheduleSpec = Pick<MySQLBackupScheduleSpec, "schedule" | "timeZone">;

/** @throws Error for an invalid expression or an unknown time zone. */
export function parseCronSchedule({ schedule, timeZone = "UTC" }: CronScheduleSpec): CronSchedule {
  // As in cron, 5/15 means 5-59/15.
  const cron = new Cron(schedule, { timezone: timeZone, mode: "5-part", sloppyRanges: true, paused: true });
  return {
    nextRun: (after) => cron.nextRun(after) ?? undefined,
    lastRuns: (count, until) => cron.previousRuns(count, new Date(until.getTime() + 1_000)),
  };
}

/** An arbitrary date. The validity of a schedule does not depend on it. */
const REFERENCE_DATE = new Date(Date.UTC(2026, 0, 1));

export interface CronScheduleProblem {
  readonly field: "schedule" | "timeZone";
  readonly message: string;
}

/** Returns the cron library's error without its prefix, or undefined if the schedule is valid. */
export function validateCronSchedule({
  schedule,
  timeZone,
}: CronScheduleSpec): CronScheduleProblem | undefined {
  const parseError = findParseError({ schedule });
  if (parseError !== undefined) {
    const message = parseError.replace(/^CronPattern: (Syntax error, )?/, "").replace(/\.$/, "");
    return { field: "schedule", message };
  }
  if (timeZone === undefined || findParseError({ schedule, timeZone }) === undefined) return undefined;
  return { field: "timeZone", message: "unknown time zone" };
}

function findParseError(times: CronScheduleSpec): string | undefined {
  try {
    parseCronSchedule(times).nextRun(REFERENCE_DATE);
    return undefined;
  } catch (error) {
    return error instanceof Error ? error.message : String(error);
  }
}

/**
 * Returns the shortest interval between the first runs of a year, or undefined if the schedule never runs.
 * @throws Error if the schedule is invalid.
 */
export function computeShortestRunIntervalMs(times: CronScheduleSpec): number | undefined {
  const clock = parseCronSchedule(times);
  const runs: Date[] = [];
  for (let at: Date | undefined = REFERENCE_DATE; at && runs.length < 4;) {
    at = clock.nextRun(at);
    if (at) runs.push(at);
  }
  if (runs.length === 0) return undefined;
  return Math.min(...runs.slice(1).map((run, i) => run.getTime() - (runs[i] ?? run).getTime()));
}
