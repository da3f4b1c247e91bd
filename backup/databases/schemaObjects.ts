/** Reads the stored objects, routine privileges and options of databases. */
import type { Row } from "../copy/mysqld";
import type { Ask } from "./primary";
import { grantOf, listed, readPrograms, routineGrantsIn } from "./programs";
import type { DatabaseOptions, SchemaObjects } from "./record";

const optionsIn = (databases: readonly string[]): string =>
  `SELECT schema_name name, default_character_set_name charset, default_collation_name collation FROM information_schema.schemata WHERE schema_name IN (${listed(databases)}) ORDER BY 1`;

/** @param rows the result of `buildStoredObjectsQuery` */
export async function schemaObjectsOf(
  ask: Ask,
  databases: readonly string[],
  rows: readonly Row[],
): Promise<SchemaObjects> {
  const options = await ask(optionsIn(databases));
  return {
    programs: await readPrograms(ask, rows),
    grants: (await ask(routineGrantsIn(databases))).map(grantOf),
    databases: options.map(({ name, charset, collation }) => ({
      name: String(name),
      charset: String(charset),
      collation: String(collation),
    })),
  };
}

export const optionsText = (options: DatabaseOptions | undefined): string =>
  options === undefined ? "" : ` CHARACTER SET ${options.charset} COLLATE ${options.collation}`;
