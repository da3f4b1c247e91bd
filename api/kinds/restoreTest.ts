/** Resolves `spec.restoreTest` of a MySQLBackupSchedule. Pure. */
import type { CronScheduleSpec } from "./cronSchedule";
import type { MySQLBackupSchedule } from "./mysqlbackupschedule";

export type {
  MySQLBackupScheduleStatusRestoreTest as RestoreTestStatus,
  MySQLBackupScheduleStatusRestoreTestCurrent as RestoreTestRun,
} from "../generated/mysqlbackupschedule";

export function getRestoreTestTimes({ spec }: MySQLBackupSchedule): CronScheduleSpec | undefined {
  const { restoreTest, timeZone } = spec;
  if (restoreTest === undefined || restoreTest.enabled === false) return undefined;
  return { schedule: restoreTest.schedule, timeZone };
}
