/** The MySQLDatabase resource. Its types are generated from crds/mysqldatabase.yaml. */
import type { MySQLDatabaseSpec, MySQLDatabaseStatus } from "../generated/mysqldatabase";
import type { PorpoiseResource } from "./object";

export type { MySQLDatabaseSpec, MySQLDatabaseStatus } from "../generated/mysqldatabase";

export const MYSQLDATABASE_KIND = "MySQLDatabase";

export type MySQLDatabase = PorpoiseResource<
  typeof MYSQLDATABASE_KIND,
  MySQLDatabaseSpec,
  MySQLDatabaseStatus
>;

export function getDatabaseName({ metadata, spec }: MySQLDatabase): string {
  return spec.name ?? metadata.name;
}
