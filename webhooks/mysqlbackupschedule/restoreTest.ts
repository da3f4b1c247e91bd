/** Checks `spec.restoreTest` beyond its schema. Only MySQL can judge the assertion, when the test runs. */
import { computeShortestRunIntervalMs, validateCronSchedule } from "../../api/kinds/cronSchedule";
import type { MySQLBackupSchedule } from "../../api/kinds/mysqlbackupschedule";
import { createAdvice, createPlanEntry, rejectField, type ValidationProblem } from "../../api/kinds/problem";
import { getRestoreTestTimes } from "../../api/kinds/restoreTest";
import { checkCrossNamespaceRequests, type PrivilegedRequest } from "../../api/mysql/crossNamespacePolicy";
import type { AdmissionChange } from "../common/admission";
import type { ReferencedClusterFacts } from "../common/cluster";
import { warnDayOrWeekday } from "../common/cronAdvice";

const FIELD = ["spec", "restoreTest"];
const SCHEDULE = [...FIELD, "schedule"];
const REMEDY = "Use a value such as 0 6 * * 0.";
const MIN_SENSIBLE_INTERVAL_MS = 3_600_000;

export function validateRestoreTest({
  next,
  previous,
  facts: { cluster },
}: AdmissionChange<MySQLBackupSchedule, ReferencedClusterFacts>): ValidationProblem[] {
  const schedule = getRestoreTestTimes(next)?.schedule;
  if (schedule === undefined) return [];
  const previousRequests = previous && listPrivilegedRequests(previous);
  const denied = checkCrossNamespaceRequests(next, listPrivilegedRequests(next), {
    cluster,
    previousRequests,
    isNew: !previous,
  });
  if (denied.length > 0) return denied;
  return previous && getRestoreTestTimes(previous)?.schedule === schedule ? [] : reviewTimes(schedule);
}

/** An assertion can read every database, so a test needs the same trust as a restore. */
function listPrivilegedRequests(schedule: MySQLBackupSchedule): PrivilegedRequest[] {
  if (!getRestoreTestTimes(schedule)) return [];
  const alternative = "Create the schedule in the cluster's namespace";
  return [{ action: "restore", path: FIELD, value: schedule.metadata.namespace, alternative }];
}

function reviewTimes(schedule: string): ValidationProblem[] {
  const problem = validateCronSchedule({ schedule });
  if (problem) return [rejectField(SCHEDULE, problem.message, { got: schedule, remedy: REMEDY })];
  const intervalMs = computeShortestRunIntervalMs({ schedule });
  if (intervalMs === undefined)
    return [rejectField(SCHEDULE, "never matches a date", { got: schedule, remedy: REMEDY })];
  if (intervalMs < MIN_SENSIBLE_INTERVAL_MS)
    return [createAdvice(SCHEDULE, `${schedule} downloads a whole backup more than once an hour. ${REMEDY}`)];
  return [
    ...warnDayOrWeekday(SCHEDULE, schedule),
    createPlanEntry(FIELD, "test restores: each test downloads the latest backup onto a temporary volume"),
  ];
}
