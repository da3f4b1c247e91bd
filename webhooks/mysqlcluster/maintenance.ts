/** States when `spec.maintenance` stops the cluster, and what waits for its windows. */
import { spellDuration } from "../../api/kinds/duration";
import { ANNOTATION } from "../../api/kinds/labels";
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import { createAdvice, createPlanEntry, type ValidationProblem } from "../../api/kinds/problem";
import { hasSpecValueChanged } from "../../api/plan/diff";
import {
  findNextWindow,
  findOpenWindow,
  isAnyWindowOpen,
  type MaintenanceWindows,
} from "../../api/plan/windows";
import { warnDayOrWeekday } from "../common/cronAdvice";
import { findNewProblems } from "../common/newProblems";
import { formatPlanTime } from "./planFormat";
import type { ClusterAdmissionChange } from "./rule";

const HOURS = ["spec", "maintenance", "hours"];
/** Bounds the search for a gap between adjoining periods. */
const MAX_ADJOINING_PERIODS = 48;

export function describeMaintenance(change: ClusterAdmissionChange): ValidationProblem[] {
  const { next, previous, facts } = change;
  const { now } = facts;
  if (now === undefined) return [];
  const changesHours = hasSpecValueChanged(previous?.spec.maintenance?.hours, next.spec.maintenance?.hours);
  return [
    ...(changesHours ? describeHours(change, now) : []),
    ...findNewProblems(
      (cluster) => [...warnSchedules(cluster, now), ...describeWindows(cluster, now)],
      change,
    ),
  ];
}

const warnSchedules = ({ spec }: MySQLCluster, now: Date): ValidationProblem[] =>
  (["windows", "hours"] as const).flatMap((list) =>
    (spec.maintenance?.[list] ?? []).flatMap((period, i) => {
      const path = ["spec", "maintenance", list, i, "schedule"];
      const never = `${period.schedule} in maintenance.${list} never matches a date. Use a value such as 0 3 * * 0.`;
      return findNextWindow([period], now)
        ? warnDayOrWeekday(path, period.schedule)
        : [createAdvice(path, never)];
    }),
  );

function describeWindows({ spec }: MySQLCluster, now: Date): ValidationProblem[] {
  const opens = findNextWindow(spec.maintenance?.windows, now)?.from;
  if (opens === undefined || spec.maintenance?.restarts === "window") return [];
  const message = `window: the next one opens at ${formatPlanTime(opens)}, but restarts do not wait for it. Set maintenance.restarts: window to delay them`;
  return [createPlanEntry(["spec", "maintenance", "restarts"], message)];
}

function describeHours({ next, previous }: ClusterAdmissionChange, now: Date): ValidationProblem[] {
  const { metadata, spec } = next;
  const hoursState = previous?.metadata.annotations?.[ANNOTATION.scheduledState];
  const outage = predictOutage(
    spec.maintenance?.hours ?? [],
    { hoursState, isStopped: spec.stopped === true },
    now,
  );
  if (outage === undefined) return [];
  const hint = "MySQL runs only during maintenance.hours. For a maintenance window, use maintenance.windows.";
  return [
    createPlanEntry(HOURS, `hours: ${metadata.name} ${outage}`),
    ...(previous?.spec.maintenance?.hours === undefined ? [createAdvice(HOURS, hint)] : []),
  ];
}

/** Follows capabilities/scaling/scheduledStop/decide.ts, whose last decision is `hoursState`. */
function predictOutage(
  hours: MaintenanceWindows,
  { hoursState, isStopped }: { readonly hoursState: string | undefined; readonly isStopped: boolean },
  now: Date,
): string | undefined {
  const period = findOpenWindow(hours, now) ?? findNextWindow(hours, now);
  if (isStopped && (period === undefined || hoursState !== "resting"))
    return "stays stopped until you set spec.stopped: false";
  const stopsNow = !isStopped && hoursState === "running" && hours.length > 0 && !isAnyWindowOpen(hours, now);
  const stop = stopsNow ? now : period && findEndOfRunning(hours, period.until);
  if (stop === undefined) return undefined;
  const firstStart = isStopped && period ? `starts ${formatWhen(period.from, now)}, ` : "";
  return `${firstStart}stops ${formatWhen(stop, now)} and is unavailable ${formatDowntime(hours, stop)}`;
}

function formatDowntime(hours: MaintenanceWindows, stop: Date): string {
  const start = findNextWindow(hours, stop)?.from;
  if (start === undefined) return "until you start it";
  return `for ${spellDuration(start.getTime() - stop.getTime())}, until ${formatPlanTime(start)}`;
}

const formatWhen = (time: Date, now: Date): string => (time <= now ? "now" : `at ${formatPlanTime(time)}`);

/** Returns the first time from `end` onwards at which no period is open, or undefined if none is found. */
function findEndOfRunning(hours: MaintenanceWindows, end: Date): Date | undefined {
  let time = end;
  for (let count = 0; count < MAX_ADJOINING_PERIODS; count += 1) {
    const open = findOpenWindow(hours, time);
    if (open === undefined) return time;
    time = open.until;
  }
  return undefined;
}
