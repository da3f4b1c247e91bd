/**
 * Checks a backup schedule beyond its schema. Rejects expressions that the cron library cannot parse, and
 * warns about those that are probably mistakes.
 */
import { faultOfTimes, shortestPauseMs } from "../../api/kinds/clock";
import type { MySQLBackupSchedule } from "../../api/kinds/mysqlbackupschedule";
import { advise, refuse, type Problem } from "../../api/kinds/problem";
import type { Change } from "../common/admission";

const SCHEDULE = ["spec", "schedule"];
const REMEDY = {
  schedule: "Use a value such as 30 2 * * *.",
  timeZone: "Use a value such as Europe/Berlin.",
} as const;
/** Full backups are not worth taking more often than this. */
const OFTEN_MS = 600_000;

export function validateTimes({ next, previous }: Change<MySQLBackupSchedule, unknown>): Problem[] {
  const fault = faultOfTimes(next.spec);
  if (!fault) return adviseTimes(next.spec);
  const { field, what } = fault;
  const got = next.spec[field];
  // An invalid schedule that predates this rule takes no backups, but must remain editable.
  if (previous && got === previous.spec[field])
    return [
      advise(
        ["spec", field],
        `no backups are taken, because spec.${field} is invalid: ${what}. ${REMEDY[field]}`,
      ),
    ];
  return [refuse(["spec", field], what, { got, remedy: REMEDY[field] })];
}

function adviseTimes(spec: MySQLBackupSchedule["spec"]): Problem[] {
  const { schedule } = spec;
  const pauseMs = shortestPauseMs({ schedule });
  if (pauseMs === undefined)
    return [
      advise(SCHEDULE, `${schedule} never matches a date, so no backups will be taken. ${REMEDY.schedule}`),
    ];
  const often = pauseMs < OFTEN_MS ? [advise(SCHEDULE, oftenText(schedule, pauseMs))] : [];
  const [, , day = "*", , weekday = "*"] = schedule.trim().split(/ +/);
  const isEither = ![day, weekday].some((one) => one.startsWith("*"));
  const either = `${schedule} runs when either the day of month (${day}) or the weekday (${weekday}) matches. Set one of them to *.`;
  return [...often, ...(isEither ? [advise(SCHEDULE, either)] : [])];
}

function oftenText(schedule: string, pauseMs: number): string {
  const every = pauseMs === 60_000 ? "minute" : `${pauseMs / 60_000} min`;
  return `${schedule} takes a full backup every ${every}. Back up less often and use point-in-time recovery.`;
}
