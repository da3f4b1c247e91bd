/** The MySQLBackupStore resource. Its types are generated from crds/mysqlbackupstore.yaml. */
import type { MySQLBackupStoreSpec, MySQLBackupStoreStatus } from "../generated/mysqlbackupstore";
import type { PorpoiseResource } from "./object";

export type { MySQLBackupStoreSpec, MySQLBackupStoreStatus } from "../generated/mysqlbackupstore";

export const MYSQLBACKUPSTORE_KIND = "MySQLBackupStore";

export type MySQLBackupStore = PorpoiseResource<
  typeof MYSQLBACKUPSTORE_KIND,
  MySQLBackupStoreSpec,
  MySQLBackupStoreStatus
>;
