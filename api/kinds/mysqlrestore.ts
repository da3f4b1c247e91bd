/** The MySQLRestore resource. Its types are generated from crds/mysqlrestore.yaml. */
import type { MySQLRestoreSpec, MySQLRestoreStatus } from "../generated/mysqlrestore";
import type { PorpoiseResource } from "./object";

export type { MySQLRestoreSpec, MySQLRestoreStatus } from "../generated/mysqlrestore";

export const MYSQLRESTORE_KIND = "MySQLRestore";

export type MySQLRestore = PorpoiseResource<typeof MYSQLRESTORE_KIND, MySQLRestoreSpec, MySQLRestoreStatus>;
