/** The MySQLRestore resource. Its types are generated from crds/mysqlrestore.yaml. */
import type { MySQLRestoreSpec, MySQLRestoreStatus } from "../generated/mysqlrestore";
import type { ApiObject } from "./object";

export type { MySQLRestoreSpec, MySQLRestoreStatus } from "../generated/mysqlrestore";

export const MYSQLRESTORE_KIND = "MySQLRestore";

export type MySQLRestore = ApiObject<typeof MYSQLRESTORE_KIND, MySQLRestoreSpec, MySQLRestoreStatus>;
