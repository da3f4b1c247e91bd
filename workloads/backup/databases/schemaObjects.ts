/** Reads the stored objects, routine privileges and options of databases. */
import type { SqlResultRow } from "../physical/mysqld";
import type { SqlQueryFunction } from "./primary";
import {
  buildRoutineGrantStatement,
  formatSqlStringList,
  readStoredObjectDefinitions,
  buildRoutineGrantsQuery,
} from "./storedObjects";
import type { DatabaseCharsetOptions, SchemaObjects } from "./record";

const buildOptionsQuery = (databases: readonly string[]): string =>
  `SELECT schema_name name, default_character_set_name charset, default_collation_name collation FROM information_schema.schemata WHERE schema_name IN (${formatSqlStringList(databases)}) ORDER BY 1`;

/** @param rows the result of `buildStoredObjectsQuery` */
export async function readSchemaObjects(
  query: SqlQueryFunction,
  databases: readonly string[],
  rows: readonly SqlResultRow[],
): Promise<SchemaObjects> {
  const options = await query(buildOptionsQuery(databases));
  return {
    programs: await readStoredObjectDefinitions(query, rows),
    grants: (await query(buildRoutineGrantsQuery(databases))).map(buildRoutineGrantStatement),
    databases: options.map(({ name, charset, collation }) => ({
      name: String(name),
      charset: String(charset),
      collation: String(collation),
    })),
  };
}

export const formatCharsetClause = (options: DatabaseCharsetOptions | undefined): string =>
  options === undefined ? "" : ` CHARACTER SET ${options.charset} COLLATE ${options.collation}`;
