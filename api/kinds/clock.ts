/** Computes the run times of a schedule. This is the only file that uses the cron library. Pure. */
import { Cron } from "croner";
import type { MySQLBackupScheduleSpec } from "./mysqlbackupschedule";

export interface Clock {
  /** Returns the first run after the given time, or undefined if there is none, as for 30 February. */
  next(after: Date): Date | undefined;
  /** Returns the last `count` runs at or before the given time, newest first. */
  last(count: number, until: Date): readonly Date[];
}

export type Times = Pick<MySQLBackupScheduleSpec, "schedule" | "timeZone">;

/** @throws Error for an invalid expression or an unknown time zone. */
export function clockOf({ schedule, timeZone = "UTC" }: Times): Clock {
  // As in cron, 5/15 means 5-59/15.
  const cron = new Cron(schedule, { timezone: timeZone, mode: "5-part", sloppyRanges: true, paused: true });
  return {
    next: (after) => cron.nextRun(after) ?? undefined,
    last: (count, until) => cron.previousRuns(count, new Date(until.getTime() + 1_000)),
  };
}

/** An arbitrary date. The validity of a schedule does not depend on it. */
const SOME_DAY = new Date(Date.UTC(2026, 0, 1));

export interface TimesFault {
  readonly field: "schedule" | "timeZone";
  /** What is wrong with the field. */
  readonly what: string;
}

/** Returns the cron library's error without its prefix, or undefined if the schedule is valid. */
export function faultOfTimes({ schedule, timeZone }: Times): TimesFault | undefined {
  const said = refusal({ schedule });
  if (said !== undefined) {
    const what = said.replace(/^CronPattern: (Syntax error, )?/, "").replace(/\.$/, "");
    return { field: "schedule", what };
  }
  if (timeZone === undefined || refusal({ schedule, timeZone }) === undefined) return undefined;
  return { field: "timeZone", what: "unknown time zone" };
}

function refusal(times: Times): string | undefined {
  try {
    clockOf(times).next(SOME_DAY);
    return undefined;
  } catch (error) {
    return error instanceof Error ? error.message : String(error);
  }
}

/**
 * Returns the shortest interval between the first runs of a year, or undefined if the schedule never runs.
 * @throws Error if the schedule is invalid.
 */
export function shortestPauseMs(times: Times): number | undefined {
  const clock = clockOf(times);
  const runs: Date[] = [];
  for (let at: Date | undefined = SOME_DAY; at && runs.length < 4;) {
    at = clock.next(at);
    if (at) runs.push(at);
  }
  if (runs.length === 0) return undefined;
  return Math.min(...runs.slice(1).map((run, i) => run.getTime() - (runs[i] ?? run).getTime()));
}
