/** The MySQLBackupSchedule resource. Its types are generated from crds/mysqlbackupschedule.yaml. */
import type { MySQLBackupScheduleSpec, MySQLBackupScheduleStatus } from "../generated/mysqlbackupschedule";
import type { PorpoiseResource } from "./object";

export type { MySQLBackupScheduleSpec, MySQLBackupScheduleStatus } from "../generated/mysqlbackupschedule";

export const MYSQLBACKUPSCHEDULE_KIND = "MySQLBackupSchedule";

export type MySQLBackupSchedule = PorpoiseResource<
  typeof MYSQLBACKUPSCHEDULE_KIND,
  MySQLBackupScheduleSpec,
  MySQLBackupScheduleStatus
>;
