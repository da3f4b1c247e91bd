/** The MySQLUser resource. Its types are generated from crds/mysqluser.yaml. */
import type { MySQLUserSpec, MySQLUserStatus } from "../generated/mysqluser";
import type { PorpoiseResource } from "./object";

export type { MySQLUserSpec, MySQLUserStatus } from "../generated/mysqluser";

export const MYSQLUSER_KIND = "MySQLUser";

export type MySQLUser = PorpoiseResource<typeof MYSQLUSER_KIND, MySQLUserSpec, MySQLUserStatus>;

export function getAccountName({ metadata, spec }: MySQLUser): string {
  return spec.name ?? metadata.name;
}
