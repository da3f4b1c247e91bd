/** Reads keys from the server that replays. By default, the binary log does not say which columns form a key. */
import type { TableName } from "../../../../api/mysql/tableName";
import type { SqlQueryFunction } from "../../../job/mysqld";

export interface TableKey {
  /** The positions of the key's columns, from 0. Empty if the table has no key. */
  readonly positions: readonly number[];
  /** Logged values can be compared only while this description of the columns stays the same. */
  readonly format: string;
}

export interface ReplayedSchema {
  readKey(table: TableName): Promise<TableKey>;
  /** Lists the tables that foreign keys change directly after a change of this kind. */
  listCascades(table: TableName, kind: CascadeKind): Promise<readonly Cascade[]>;
}

export type CascadeKind = "update" | "delete";

export interface Cascade {
  readonly table: TableName;
  readonly kind: CascadeKind;
}

/** A hexadecimal literal means the same in every SQL mode. */
const toLiteral = (name: string): string => `_utf8mb4 X'${Buffer.from(name).toString("hex")}'`;

export const createReplayedSchema = (query: SqlQueryFunction): ReplayedSchema => ({
  /** Without a primary key, PRI marks the first unique key whose columns are NOT NULL. */
  async readKey({ database, name }) {
    const rows = await query(
      `SELECT ordinal_position position, CONCAT_WS(' ', column_name, column_type, character_set_name) format
       FROM information_schema.columns
       WHERE table_schema = ${toLiteral(database)} AND table_name = ${toLiteral(name)} AND column_key = 'PRI'
       ORDER BY column_name`,
    );
    return {
      positions: rows.map(({ position }) => Number(position) - 1),
      format: rows.map(({ format }) => String(format)).join(),
    };
  },

  async listCascades({ database, name }, kind) {
    const rows = await query(
      `SELECT constraint_schema db, table_name child, ${kind}_rule rule
       FROM information_schema.referential_constraints
       WHERE unique_constraint_schema = ${toLiteral(database)} AND referenced_table_name = ${toLiteral(name)}
         AND ${kind}_rule IN ('CASCADE', 'SET NULL')`,
    );
    return rows.map(({ db, child, rule }) => ({
      table: { database: String(db), name: String(child) },
      kind: rule === "CASCADE" ? kind : "update",
    }));
  },
});
