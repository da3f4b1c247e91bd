/** Reads everything that a swap depends on. The swap reads it again under its lock, and compares the results. */
import { formatTableName, type TableName } from "../../api/mysql/tableName";
import { buildStagingDatabaseName } from "../../api/wire/stagingDatabases";
import type { SqlResultRow, SqlQueryFunction } from "../job/mysqld";
import { assertNoExternalForeignKeys } from "./checks";
import { buildSwapTablesQuery, type DatabaseSwapRequest } from "./moves";
import type { DatabaseRestoreRecord } from "./record";
import { listStoredObjects, type StoredObjectList } from "./schemaObjects";
import { assertNamesUnused, assertTablesReplaceable, findLinkedTables, includesTable } from "./tableChecks";

export interface ObservedSwap {
  readonly objects: StoredObjectList;
  /** The live and staged tables that are renamed, as `buildSwapTablesQuery` returns them. */
  readonly movedTables: readonly SqlResultRow[];
  /**
   * The tables that a revert drops, because they did not exist before the restore. If they were renamed, the
   * foreign keys of other tables would follow them.
   */
  readonly droppedTables: readonly TableName[];
  /** Other tables that must be locked, but do not change. */
  readonly linkedTables: readonly TableName[];
  /** In a restore of tables, those of them that are live. */
  readonly liveTables?: readonly TableName[];
}

const getTableName = ({ db, name }: SqlResultRow): TableName => ({
  database: String(db),
  name: String(name),
});

/** @throws Error if the swap would damage something that the restore does not cover */
export async function observeSwap(
  query: SqlQueryFunction,
  request: DatabaseSwapRequest,
  record: DatabaseRestoreRecord,
): Promise<ObservedSwap> {
  const { id, newLiveSet } = request;
  const { names, tables, isCopy } = record;
  const objects = await listStoredObjects(query, record);
  const rows = await query(buildSwapTablesQuery(request, record));
  if (!tables) {
    // A foreign key added since the last check would follow its table and break when that table is dropped.
    await assertNoExternalForeignKeys(query, names);
    return { objects, movedTables: rows, droppedTables: [], linkedTables: [] };
  }
  const existing = rows.filter(({ type }) => type === "BASE TABLE").map(getTableName);
  const isStaged = ({ database, name }: TableName): boolean =>
    includesTable(existing, { database: buildStagingDatabaseName(id, newLiveSet, database), name });
  const unstaged = tables.filter((table) => !isStaged(table));
  // A revert must not mistake a deleted pre-restore table for one that never existed.
  const expected = newLiveSet === "restored" ? tables : (record.former?.tables ?? []);
  const lost = unstaged.find((table) => includesTable(expected, table));
  if (lost)
    throw new Error(
      `table ${formatTableName({ ...lost, database: buildStagingDatabaseName(id, newLiveSet, lost.database) })} was removed outside this restore. Delete the MySQLRestore to keep the current data`,
    );
  if (isCopy && newLiveSet === "restored") await assertNamesUnused(query, tables);
  await assertTablesReplaceable(query, tables.filter(isStaged), tables);
  return {
    objects,
    movedTables: rows.filter((row) => !includesTable(unstaged, getTableName(row))),
    droppedTables: unstaged.filter((table) => includesTable(existing, table)),
    linkedTables: await findLinkedTables(query, tables, record[newLiveSet]?.programs ?? []),
    liveTables: tables.filter((table) => includesTable(existing, table)),
  };
}
