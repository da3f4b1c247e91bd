/** Gives the databases on the scratch server the names under which they will be staged in the cluster. */
import { quoteIdentifier } from "../../api/mysql/quote";
import { buildStagingDatabaseName } from "../../api/wire/stagingDatabases";
import { restoreEventStatuses } from "../dump/events";
import type { SqlQueryFunction } from "../job/mysqld";
import { assertNoExternalForeignKeys } from "./checks";
import { planTableRenames, buildSwapTablesQuery } from "./moves";
import { SWAP_SESSION_SETUP_SQL } from "./storedObjects";
import type { DatabaseRestoreRecord } from "./record";
import { dropAttachedObjects, listStoredObjects, readSchemaObjects } from "./schemaObjects";

/**
 * Renaming on a server also updates the foreign keys between the databases, which editing a dump could not do
 * reliably.
 * @returns the databases' schema objects
 */
export async function renameDatabasesForStaging(
  query: SqlQueryFunction,
  id: string,
  names: readonly string[],
): Promise<DatabaseRestoreRecord> {
  await query(SWAP_SESSION_SETUP_SQL);
  await assertNoExternalForeignKeys(query, names);
  await clearReadOnlyOption(query, names);
  await restoreEventStatuses(query);
  const list = await listStoredObjects(query, { names });
  const restored = { ...(await readSchemaObjects(query, { names }, list)), grants: [] };
  await dropAttachedObjects(query, restored.programs);
  for (const { name, charset, collation } of restored.databases)
    await query(
      `CREATE DATABASE ${quoteIdentifier(buildStagingDatabaseName(id, "restored", name))} CHARACTER SET ${charset} COLLATE ${collation}`,
    );
  // The renames are those of a revert, which moves the live tables to the "restored" names.
  const request = { id, newLiveSet: "former" } as const;
  const { renames } = planTableRenames(await query(buildSwapTablesQuery(request, { names })), request, names);
  if (renames.length > 0) await query(`RENAME TABLE ${renames.join(", ")}`);
  return { names, restored };
}

/** A database may have been read-only at the recovery target, which would prevent its tables from moving. */
export async function clearReadOnlyOption(query: SqlQueryFunction, names: readonly string[]): Promise<void> {
  for (const name of names) await query(`ALTER DATABASE ${quoteIdentifier(name)} READ ONLY = 0`);
}
