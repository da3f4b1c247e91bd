/** The MySQLBackupSchedule resource. Its types are generated from crds/mysqlbackupschedule.yaml. */
import type { MySQLBackupScheduleSpec, MySQLBackupScheduleStatus } from "../generated/mysqlbackupschedule";
import type { ApiObject } from "./object";

export type { MySQLBackupScheduleSpec, MySQLBackupScheduleStatus } from "../generated/mysqlbackupschedule";

export const MYSQLBACKUPSCHEDULE_KIND = "MySQLBackupSchedule";

export type MySQLBackupSchedule = ApiObject<
  typeof MYSQLBACKUPSCHEDULE_KIND,
  MySQLBackupScheduleSpec,
  MySQLBackupScheduleStatus
>;
