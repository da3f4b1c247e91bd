/** Checks that tables can be restored without a change to any other table. */
import { formatTableName, type TableName } from "../../api/mysql/tableName";
import type { SqlQueryFunction } from "../job/mysqld";
import { buildTableCondition, isForeignKey, readForeignKeysFrom, readForeignKeysTo } from "./foreignKeys";
import type { StoredObjectDefinition } from "./storedObjects";

export const includesTable = (tables: readonly TableName[], { database, name }: TableName): boolean =>
  tables.some((one) => one.database === database && one.name === name);

/** Returns those of the names that a table or a view has. */
async function findExisting(
  query: SqlQueryFunction,
  tables: readonly TableName[],
): Promise<(TableName & { readonly isView: boolean })[]> {
  if (tables.length === 0) return [];
  const rows = await query(
    `SELECT table_schema db, table_name name, table_type type FROM information_schema.tables
     WHERE ${buildTableCondition("table_schema, table_name", tables)} ORDER BY 1, 2`,
  );
  return rows.map(({ db, name, type }) => ({
    database: String(db),
    name: String(name),
    isView: type !== "BASE TABLE",
  }));
}

/** @throws Error if a copy would need the name of an existing table or view */
export async function assertNamesUnused(
  query: SqlQueryFunction,
  copies: readonly TableName[],
): Promise<void> {
  const [found] = await findExisting(query, copies);
  if (found)
    throw new Error(
      `${found.isView ? "view" : "table"} ${formatTableName(found)} already exists, and a copy never overwrites it. Drop or rename it, or restore into another database`,
    );
}

/**
 * @param replaced the names that other tables are about to take
 * @param restored all tables of the restore, whose own foreign keys are recreated
 * @throws Error if a view has one of the names, or if another table refers to one of the current tables
 */
export async function assertTablesReplaceable(
  query: SqlQueryFunction,
  replaced: readonly TableName[],
  restored: readonly TableName[],
): Promise<void> {
  const existing = await findExisting(query, replaced);
  if (existing.length === 0) return;
  const view = existing.find(({ isView }) => isView);
  if (view)
    throw new Error(
      `${formatTableName(view)} is now a view. Drop or rename the view, or restore the table into another database`,
    );
  // The key would follow the current table when that table is set aside.
  const [key] = (await readForeignKeysTo(query, existing)).filter(
    ({ table }) => !includesTable(restored, table),
  );
  if (key)
    throw new Error(
      `cannot replace table ${formatTableName(key.parent)}, because foreign key ${key.name} of table ${formatTableName(key.table)} refers to it. Restore both tables, restore into another database and copy the rows back, or drop the foreign key`,
    );
}

/** @throws Error if a restored table would refer to a missing table, and would therefore reject new rows */
export async function assertParentsExist(
  query: SqlQueryFunction,
  restored: readonly TableName[],
  objects: readonly StoredObjectDefinition[],
): Promise<void> {
  const keys = objects.filter(isForeignKey).filter(({ parent }) => !includesTable(restored, parent));
  const parents = keys.map(({ parent }) => parent);
  const existing = (await findExisting(query, parents)).filter(({ isView }) => !isView);
  const key = keys.find(({ parent }) => !includesTable(existing, parent));
  if (key)
    throw new Error(
      `foreign key ${key.name} of table ${formatTableName(key.table)} refers to table ${formatTableName(key.parent)}, which no longer exists. Restore both tables, or restore into another database`,
    );
}

/**
 * Returns the other tables that foreign keys link to the restored ones. MySQL changes such a link under LOCK
 * TABLES only if both tables are locked.
 * @param incoming the objects that the swap will create
 */
export async function findLinkedTables(
  query: SqlQueryFunction,
  restored: readonly TableName[],
  incoming: readonly StoredObjectDefinition[],
): Promise<TableName[]> {
  const keys = [
    ...incoming.filter(isForeignKey),
    ...(await readForeignKeysFrom(query, restored)),
    ...(await readForeignKeysTo(query, restored)),
  ];
  const linked = keys.flatMap(({ table, parent }) => [table, parent]);
  const others = linked.filter((table) => !includesTable(restored, table));
  return (await findExisting(query, others)).filter(({ isView }) => !isView);
}
