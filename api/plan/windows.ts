/** Evaluates the maintenance windows and operating hours in `spec.maintenance`. */
import { parseCronSchedule, validateCronSchedule, type CronSchedule } from "../kinds/cronSchedule";
import { parseDurationMs } from "../kinds/duration";
import type { MySQLClusterSpec } from "../kinds/mysqlcluster";

export type MaintenanceWindows = NonNullable<NonNullable<MySQLClusterSpec["maintenance"]>["windows"]>;

/** One occurrence of a window. `from` is inclusive and `until` is exclusive. */
export interface WindowOccurrence {
  readonly from: Date;
  readonly until: Date;
}

/** Returns false if there are no windows. */
export const isAnyWindowOpen = (windows: MaintenanceWindows | undefined, now: Date): boolean =>
  findOpenWindow(windows, now) !== undefined;

/** If several windows are open, returns the one that closes last. */
export function findOpenWindow(windows: MaintenanceWindows = [], now: Date): WindowOccurrence | undefined {
  const open = windows
    // Two runs are needed, because the latest may be up to a second in the future.
    .flatMap((window) =>
      (parseWindowSchedule(window)?.lastRuns(2, now) ?? []).flatMap((from) => buildOccurrence(window, from)),
    )
    .filter(({ from, until }) => from <= now && now < until);
  return open.sort((a, b) => b.until.getTime() - a.until.getTime())[0];
}

/** Returns undefined if no window ever opens, for example on 30 February. */
export function findNextWindow(windows: MaintenanceWindows = [], now: Date): WindowOccurrence | undefined {
  const upcoming = windows.flatMap((window) =>
    buildOccurrence(window, parseWindowSchedule(window)?.nextRun(now)),
  );
  return upcoming.sort((a, b) => a.from.getTime() - b.from.getTime())[0];
}

/** Returns undefined if no window has closed yet. */
export function findLastWindowEnd(windows: MaintenanceWindows = [], now: Date): Date | undefined {
  const over = windows
    .flatMap((window) =>
      (parseWindowSchedule(window)?.lastRuns(3, now) ?? []).flatMap((from) => buildOccurrence(window, from)),
    )
    .filter(({ until }) => until <= now);
  return over.map(({ until }) => until).sort((a, b) => b.getTime() - a.getTime())[0];
}

function buildOccurrence(
  { duration }: MaintenanceWindows[number],
  from: Date | undefined,
): WindowOccurrence[] {
  return from === undefined ? [] : [{ from, until: new Date(from.getTime() + parseDurationMs(duration)) }];
}

/** Admission rejects an invalid schedule. One that was stored while admission was down never opens. */
const parseWindowSchedule = (window: MaintenanceWindows[number]): CronSchedule | undefined =>
  validateCronSchedule(window) === undefined ? parseCronSchedule(window) : undefined;
