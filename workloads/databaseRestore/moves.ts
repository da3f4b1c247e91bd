/** Pure functions that plan the table renames of a database swap. */
import { quoteQualifiedName, quoteStringList } from "../../api/mysql/quote";
import { buildStagingDatabaseName, type StagingDatabaseRole } from "../../api/wire/stagingDatabases";
import type { SqlResultRow } from "../job/mysqld";
import { buildTableCondition } from "./foreignKeys";
import type { RestoreScope } from "./record";

export interface DatabaseSwapRequest {
  readonly id: string;
  readonly newLiveSet: StagingDatabaseRole;
}

export const getOppositeDatabaseSet = (role: StagingDatabaseRole): StagingDatabaseRole =>
  role === "restored" ? "former" : "restored";

/** Builds a query for the live tables that the restore covers, and for their replacements. */
export function buildSwapTablesQuery(
  { id, newLiveSet }: DatabaseSwapRequest,
  { names, tables }: RestoreScope,
): string {
  const staged = names.map((name) => buildStagingDatabaseName(id, newLiveSet, name));
  const live = tables
    ? buildTableCondition("table_schema, table_name", tables)
    : `table_schema IN (${quoteStringList(names)})`;
  return `SELECT table_schema db, table_name name, table_type type FROM information_schema.tables
   WHERE ${live} OR table_schema IN (${quoteStringList(staged)}) ORDER BY 1, 2`;
}

export interface TableRenamePlan {
  readonly locks: readonly string[];
  /** The `a TO b` clauses, in execution order. */
  readonly renames: readonly string[];
}

/** @param rows the result of `buildSwapTablesQuery` */
export function planTableRenames(
  rows: readonly SqlResultRow[],
  { id, newLiveSet }: DatabaseSwapRequest,
  databases: readonly string[],
): TableRenamePlan {
  const tables = rows.map(({ db, name, type }) => ({
    db: String(db),
    name: String(name),
    isView: type !== "BASE TABLE",
  }));
  const listTables = (db: string): typeof tables => tables.filter((one) => one.db === db);
  const pairs = databases.map((db) => {
    const source = buildStagingDatabaseName(id, newLiveSet, db);
    const incoming = new Set(listTables(source).map(({ name }) => name));
    const own = listTables(db).filter(({ name, isView }) => !isView || incoming.has(name));
    // MySQL cannot move a view to another database, so a view whose name a table needs is only renamed.
    const leaving = own.map(({ name, isView }, n) =>
      isView
        ? { from: quoteQualifiedName(db, name), to: quoteQualifiedName(db, `porpoise_${id}_${n}`) }
        : {
            from: quoteQualifiedName(db, name),
            to: quoteQualifiedName(
              buildStagingDatabaseName(id, getOppositeDatabaseSet(newLiveSet), db),
              name,
            ),
          },
    );
    return {
      leaving,
      entering: [...incoming].map((name) => ({
        from: quoteQualifiedName(source, name),
        to: quoteQualifiedName(db, name),
      })),
    };
  });
  const all = [...pairs.flatMap(({ leaving }) => leaving), ...pairs.flatMap(({ entering }) => entering)];
  return { locks: all.map(({ from }) => from), renames: all.map(({ from, to }) => `${from} TO ${to}`) };
}
