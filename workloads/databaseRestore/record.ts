/**
 * Records the state of a database restore in a table in the cluster, so that it survives a failover. The
 * table's name shows which data is live, and the table is renamed in the same statement as the data
 * (swap.ts).
 */
import { quoteIdentifier, quoteString, quoteStringList } from "../../api/mysql/quote";
import type { TableName } from "../../api/mysql/tableName";
import type { RestoredDataMarker } from "../../api/wire/backups";
import type { SqlQueryFunction } from "../job/mysqld";
import type { StoredObjectDefinition } from "./storedObjects";

/** Whether the restored databases are staged or live. The values end the name of the record's table. */
export const SWAP_STATE = { staged: "ready", live: "served" } as const;
export type DatabaseSwapState = (typeof SWAP_STATE)[keyof typeof SWAP_STATE];

/** Everything in the databases that does not move with their tables. */
export interface SchemaObjects {
  /** The stored programs, views and foreign keys. */
  readonly programs: readonly StoredObjectDefinition[];
  readonly grants: readonly string[];
  /** The databases that exist. */
  readonly databases: readonly DatabaseCharsetOptions[];
  /** In a restore of tables, those of them that existed when this set was last in use. */
  readonly tables?: readonly TableName[];
}

export interface DatabaseCharsetOptions {
  readonly name: string;
  readonly charset: string;
  readonly collation: string;
}

/** What a restore replaces or adds in the cluster. Names are spelt as the server spells them. */
export interface RestoreScope {
  readonly names: readonly string[];
  /** If set, the restore covers only these tables of the databases, with their triggers and foreign keys. */
  readonly tables?: readonly TableName[];
  /** The tables are copies, which must not replace anything. */
  readonly isCopy?: true;
}

export interface DatabaseRestoreRecord extends RestoreScope {
  readonly restored: SchemaObjects;
  /** The backup and position that were loaded. Absent in records of releases before 0.4.0. */
  readonly origin?: Pick<RestoredDataMarker, "path" | "gtids" | "restoredTo">;
  /** The warnings of the Job that loaded the data. A repeated Job reports them again. */
  readonly warnings?: readonly string[];
  /** The objects of the previous databases, saved during the swap. */
  readonly former?: SchemaObjects;
  /** Set while the stored objects of the live databases are being recreated. */
  readonly unsettled?: true;
  /** The objects that MySQL rejected in the last swap. A repeated Job reports them again. */
  readonly refused?: readonly string[];
  /** The MySQLRestore was deleted or has failed, so no Job may move tables any more. */
  readonly cancelled?: true;
}

export interface DatabaseRestoreState {
  readonly swapState: DatabaseSwapState;
  readonly record: DatabaseRestoreRecord;
}

/** The table is in the `porpoise` database, which users do not write to. */
export const getRestoreRecordTable = (id: string, state: DatabaseSwapState): string =>
  `porpoise.${quoteIdentifier(`restore_${id}_${state}`)}`;

/** @returns undefined if no databases have been staged yet */
export async function readDatabaseRestoreRecord(
  query: SqlQueryFunction,
  id: string,
): Promise<DatabaseRestoreState | undefined> {
  const names = Object.values(SWAP_STATE).map((state) => `restore_${id}_${state}`);
  const rows = await query(
    `SELECT table_name name FROM information_schema.tables WHERE table_schema = 'porpoise' AND table_name IN (${quoteStringList(names)})`,
  );
  const name = rows.map((row) => String(row["name"]))[0];
  if (name === undefined) return undefined;
  const state = name === names[0] ? SWAP_STATE.staged : SWAP_STATE.live;
  const [row] = await query(`SELECT text text FROM ${getRestoreRecordTable(id, state)}`);
  // The table is empty if a Job was killed between creating and writing it.
  return row && { swapState: state, record: JSON.parse(String(row["text"])) as DatabaseRestoreRecord };
}

export async function writeDatabaseRestoreRecord(
  query: SqlQueryFunction,
  id: string,
  { swapState, record }: DatabaseRestoreState,
): Promise<void> {
  const table = getRestoreRecordTable(id, swapState);
  await query(`REPLACE INTO ${table} (id, text) VALUES (1, ${quoteString(JSON.stringify(record))})`);
}

/** Writes the first record, which marks the staged databases as complete. */
export async function createDatabaseRestoreRecord(
  query: SqlQueryFunction,
  id: string,
  record: DatabaseRestoreRecord,
): Promise<void> {
  await query(
    `CREATE TABLE IF NOT EXISTS ${getRestoreRecordTable(id, SWAP_STATE.staged)} (id TINYINT NOT NULL PRIMARY KEY, text LONGTEXT NOT NULL) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4`,
  );
  await writeDatabaseRestoreRecord(query, id, { swapState: SWAP_STATE.staged, record });
}
