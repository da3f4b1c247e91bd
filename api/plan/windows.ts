/** Evaluates the maintenance windows and operating hours in `spec.maintenance`. */
import { clockOf, faultOfTimes, type Clock } from "../kinds/clock";
import { parseDurationMs } from "../kinds/duration";
import type { MySQLClusterSpec } from "../kinds/mysqlcluster";

export type Windows = NonNullable<NonNullable<MySQLClusterSpec["maintenance"]>["windows"]>;

/** One occurrence of a window. `from` is inclusive and `until` is exclusive. */
export interface Opening {
  readonly from: Date;
  readonly until: Date;
}

/** Returns false if there are no windows. */
export const isOpen = (windows: Windows | undefined, now: Date): boolean =>
  openWindow(windows, now) !== undefined;

/** If several windows are open, returns the one that closes last. */
export function openWindow(windows: Windows = [], now: Date): Opening | undefined {
  const open = windows
    // Two runs are needed, because the latest may be up to a second in the future.
    .flatMap((window) => (clockFor(window)?.last(2, now) ?? []).flatMap((from) => openingAt(window, from)))
    .filter(({ from, until }) => from <= now && now < until);
  return open.sort((a, b) => b.until.getTime() - a.until.getTime())[0];
}

/** Returns undefined if no window ever opens, for example on 30 February. */
export function nextWindow(windows: Windows = [], now: Date): Opening | undefined {
  const coming = windows.flatMap((window) => openingAt(window, clockFor(window)?.next(now)));
  return coming.sort((a, b) => a.from.getTime() - b.from.getTime())[0];
}

/** Returns undefined if no window has closed yet. */
export function lastClosing(windows: Windows = [], now: Date): Date | undefined {
  const over = windows
    .flatMap((window) => (clockFor(window)?.last(3, now) ?? []).flatMap((from) => openingAt(window, from)))
    .filter(({ until }) => until <= now);
  return over.map(({ until }) => until).sort((a, b) => b.getTime() - a.getTime())[0];
}

function openingAt({ duration }: Windows[number], from: Date | undefined): Opening[] {
  return from === undefined ? [] : [{ from, until: new Date(from.getTime() + parseDurationMs(duration)) }];
}

/** Admission rejects an invalid schedule. One that was stored while admission was down never opens. */
const clockFor = (window: Windows[number]): Clock | undefined =>
  faultOfTimes(window) === undefined ? clockOf(window) : undefined;
