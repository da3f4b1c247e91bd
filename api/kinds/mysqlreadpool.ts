/** The MySQLReadPool resource. Its types are generated from crds/mysqlreadpool.yaml. */
import type { MySQLReadPoolSpec, MySQLReadPoolStatus } from "../generated/mysqlreadpool";
import type { PorpoiseResource } from "./object";

export type { MySQLReadPoolSpec, MySQLReadPoolStatus } from "../generated/mysqlreadpool";

export const MYSQLREADPOOL_KIND = "MySQLReadPool";

export type MySQLReadPool = PorpoiseResource<
  typeof MYSQLREADPOOL_KIND,
  MySQLReadPoolSpec,
  MySQLReadPoolStatus
>;
