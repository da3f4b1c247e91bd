/** The MySQLDatabase resource. Its types are generated from crds/mysqldatabase.yaml. */
import type { MySQLDatabaseSpec, MySQLDatabaseStatus } from "../generated/mysqldatabase";
import type { ApiObject } from "./object";

export type { MySQLDatabaseSpec, MySQLDatabaseStatus } from "../generated/mysqldatabase";

export const MYSQLDATABASE_KIND = "MySQLDatabase";

export type MySQLDatabase = ApiObject<typeof MYSQLDATABASE_KIND, MySQLDatabaseSpec, MySQLDatabaseStatus>;

/** Name of the database in MySQL. */
export function databaseName({ metadata, spec }: MySQLDatabase): string {
  return spec.name ?? metadata.name;
}
