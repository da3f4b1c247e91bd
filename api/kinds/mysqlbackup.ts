/** The MySQLBackup resource. Its types are generated from crds/mysqlbackup.yaml. */
import type { MySQLBackupSpec, MySQLBackupStatus } from "../generated/mysqlbackup";
import type { PorpoiseResource } from "./object";

export type { MySQLBackupSpec, MySQLBackupStatus } from "../generated/mysqlbackup";

export const MYSQLBACKUP_KIND = "MySQLBackup";

export type MySQLBackup = PorpoiseResource<typeof MYSQLBACKUP_KIND, MySQLBackupSpec, MySQLBackupStatus>;

/** Returns false for a dump of selected databases, which cannot restore a whole cluster. */
export const coversAllDatabases = ({ spec }: Pick<MySQLBackup, "spec">): boolean =>
  spec.databases === undefined;
