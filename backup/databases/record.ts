/**
 * How far databases are that a restore brings back, in a table of the cluster itself: so every member knows
 * it, whoever leads. The table's name says which data are in use, and changes with them in one statement
 * (exchange.ts).
 */
import { escape, escapeId } from "mysql2";
import type { RestoredData } from "../../api/wire/backups";
import type { Program } from "./programs";
import type { Ask } from "./primary";

/** ready: the restored data lie beside. served: they are in use. */
export type ExchangeState = "ready" | "served";

/** What the databases have besides their tables. */
export interface SchemaObjects {
  readonly programs: readonly Program[];
  /** Rights on routines, as statements. */
  readonly grants: readonly string[];
  /** Those that exist. */
  readonly databases: readonly DatabaseOptions[];
}

export interface DatabaseOptions {
  readonly name: string;
  readonly charset: string;
  readonly collation: string;
}

export interface BroughtDatabases {
  /** As the server writes their names. */
  readonly names: readonly string[];
  readonly restored: SchemaObjects;
  /** The backup and position that were loaded. Absent in records of releases before 0.4.0. */
  readonly origin?: Pick<RestoredData, "path" | "gtids" | "restoredTo">;
  /** Known when they were exchanged. */
  readonly former?: SchemaObjects;
  /** Programs of the data in use are being made. */
  readonly unsettled?: true;
  /** What MySQL refused in the last exchange. A repeated Job reports it again. */
  readonly refused?: readonly string[];
}

export interface FoundRecord {
  readonly standing: ExchangeState;
  readonly record: BroughtDatabases;
}

/** In `porpoise`, which people do not write to. */
export const recordTable = (id: string, standing: ExchangeState): string =>
  `porpoise.${escapeId(`restore_${id}_${standing}`, true)}`;

/** @returns undefined where nothing was brought yet. @throws the server's error */
export async function readRecord(ask: Ask, id: string): Promise<FoundRecord | undefined> {
  const names = (["ready", "served"] as const).map((standing) => `restore_${id}_${standing}`);
  const rows = await ask(
    `SELECT table_name name FROM information_schema.tables WHERE table_schema = 'porpoise' AND table_name IN (${names.map((name) => escape(name)).join(", ")})`,
  );
  const name = rows.map((row) => String(row["name"]))[0];
  if (name === undefined) return undefined;
  const standing = name === names[0] ? "ready" : "served";
  const [row] = await ask(`SELECT text text FROM ${recordTable(id, standing)}`);
  // Made, and not written: its Job was killed between the two.
  return row && { standing, record: JSON.parse(String(row["text"])) as BroughtDatabases };
}

export async function writeRecord(ask: Ask, id: string, { standing, record }: FoundRecord): Promise<void> {
  const table = recordTable(id, standing);
  await ask(`REPLACE INTO ${table} (id, text) VALUES (1, ${escape(JSON.stringify(record))})`);
}

/** With the first one the databases are whole. */
export async function beginRecord(ask: Ask, id: string, record: BroughtDatabases): Promise<void> {
  await ask(
    `CREATE TABLE IF NOT EXISTS ${recordTable(id, "ready")} (id TINYINT NOT NULL PRIMARY KEY, text LONGTEXT NOT NULL) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4`,
  );
  await writeRecord(ask, id, { standing: "ready", record });
}
