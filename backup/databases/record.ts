/**
 * Records the state of a database restore in a table in the cluster, so that it survives a failover. The
 * table's name shows which data is live, and the table is renamed in the same statement as the data
 * (swap.ts).
 */
import { escape, escapeId } from "mysql2";
import type { RestoredData } from "../../api/wire/backups";
import type { Program } from "./programs";
import type { Ask } from "./primary";

/** The restored databases are either staged ("ready") or live ("served"). */
export type ExchangeState = "ready" | "served";

/** Everything in the databases other than their tables. */
export interface SchemaObjects {
  readonly programs: readonly Program[];
  /** The GRANT statements for routines. */
  readonly grants: readonly string[];
  /** The databases that exist. */
  readonly databases: readonly DatabaseOptions[];
}

export interface DatabaseOptions {
  readonly name: string;
  readonly charset: string;
  readonly collation: string;
}

export interface BroughtDatabases {
  /** The database names as the server spells them. */
  readonly names: readonly string[];
  readonly restored: SchemaObjects;
  /** The backup and position that were loaded. Absent in records of releases before 0.4.0. */
  readonly origin?: Pick<RestoredData, "path" | "gtids" | "restoredTo">;
  /** The objects of the previous databases, saved during the swap. */
  readonly former?: SchemaObjects;
  /** Set while the stored objects of the live databases are being recreated. */
  readonly unsettled?: true;
  /** The objects that MySQL rejected in the last swap. A repeated Job reports them again. */
  readonly refused?: readonly string[];
}

export interface FoundRecord {
  readonly standing: ExchangeState;
  readonly record: BroughtDatabases;
}

/** The table is in the `porpoise` database, which users do not write to. */
export const recordTable = (id: string, standing: ExchangeState): string =>
  `porpoise.${escapeId(`restore_${id}_${standing}`, true)}`;

/** @returns undefined if no databases have been staged yet */
export async function readRecord(ask: Ask, id: string): Promise<FoundRecord | undefined> {
  const names = (["ready", "served"] as const).map((standing) => `restore_${id}_${standing}`);
  const rows = await ask(
    `SELECT table_name name FROM information_schema.tables WHERE table_schema = 'porpoise' AND table_name IN (${names.map((name) => escape(name)).join(", ")})`,
  );
  const name = rows.map((row) => String(row["name"]))[0];
  if (name === undefined) return undefined;
  const standing = name === names[0] ? "ready" : "served";
  const [row] = await ask(`SELECT text text FROM ${recordTable(id, standing)}`);
  // The table is empty if a Job was killed between creating and writing it.
  return row && { standing, record: JSON.parse(String(row["text"])) as BroughtDatabases };
}

export async function writeRecord(ask: Ask, id: string, { standing, record }: FoundRecord): Promise<void> {
  const table = recordTable(id, standing);
  await ask(`REPLACE INTO ${table} (id, text) VALUES (1, ${escape(JSON.stringify(record))})`);
}

/** Writes the first record, which marks the staged databases as complete. */
export async function beginRecord(ask: Ask, id: string, record: BroughtDatabases): Promise<void> {
  await ask(
    `CREATE TABLE IF NOT EXISTS ${recordTable(id, "ready")} (id TINYINT NOT NULL PRIMARY KEY, text LONGTEXT NOT NULL) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4`,
  );
  await writeRecord(ask, id, { standing: "ready", record });
}
