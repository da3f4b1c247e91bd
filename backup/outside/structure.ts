/** Reads the schema of an external server's databases. */
import { escape, escapeId } from "mysql2";
import type { RowDataPacket } from "mysql2/promise";
import { isReservedDatabase } from "../../api/kinds/reservedNames";
import type { Destination } from "../../api/wire/outside";
import type { Column } from "../dump/literals";
import { portable } from "../dump/portable";
import { forMysql } from "./mariadb";
import { comesAlong } from "./otherDatabases";
import type { OutsideServer } from "./server";

export interface Named {
  readonly db: string;
  readonly name: string;
}

export interface Table extends Named {
  readonly definition: Buffer;
  /** The columns that are not generated. */
  readonly columns: readonly Column[];
}

/** A view, a routine, a trigger or an event. */
export interface Program extends Named {
  readonly kind: string;
  /** Assignments for the session variables with which the object was created. */
  readonly session: readonly string[];
  readonly definition: Buffer;
}

export interface Structure {
  /** The CREATE DATABASE statements. */
  readonly databases: readonly string[];
  readonly tables: readonly Table[];
  /** The stored objects, in an order in which they can be created. */
  readonly programs: readonly Program[];
}

export const sqlName = ({ db, name }: Named): string => `${escapeId(db, true)}.${escapeId(name, true)}`;

/**
 * Results are read as bytes, so that no character is lost and each stored program keeps its own character
 * set.
 */
const SESSION =
  "SET SESSION character_set_results=binary, time_zone='+00:00', sql_mode='', sql_quote_show_create=ON";

const OWN = "NOT IN ('mysql', 'sys', 'information_schema', 'performance_schema')";
const DATABASES = `SELECT schema_name db, default_character_set_name charset, default_collation_name collation FROM information_schema.schemata ORDER BY 1`;
const TABLES = `SELECT table_schema db, table_name name FROM information_schema.tables WHERE table_type = 'BASE TABLE' AND table_schema ${OWN} ORDER BY 1, 2`;
const COLUMNS = `SELECT table_schema db, table_name name, column_name field, data_type type, column_type full, character_set_name charset FROM information_schema.columns WHERE table_schema ${OWN} AND IFNULL(generation_expression, '') = '' ORDER BY 1, 2, ordinal_position`;
/** Routines come first because views may call functions. A table's triggers fire in creation order. */
const PROGRAMS = [
  `SELECT routine_type kind, routine_schema db, routine_name name FROM information_schema.routines ORDER BY 1, 2, 3`,
  `SELECT 'VIEW' kind, table_schema db, table_name name FROM information_schema.tables WHERE table_type = 'VIEW' AND table_schema ${OWN} ORDER BY 2, 3`,
  `SELECT 'TRIGGER' kind, trigger_schema db, trigger_name name FROM information_schema.triggers ORDER BY 2, action_order, 3`,
  `SELECT 'EVENT' kind, event_schema db, event_name name FROM information_schema.events ORDER BY 2, 3`,
];

type Told = Readonly<Record<string, Buffer | null>>;
const text = (row: Told, field: string): string => row[field]?.toString() ?? "";
const named = (row: Told): Named => ({ db: text(row, "db"), name: text(row, "name") });

/** Leaves the session with the settings in SESSION. */
export async function readStructure(server: OutsideServer, destination: Destination): Promise<Structure> {
  await server.rows(SESSION);
  const ask = async (sql: string): Promise<readonly Told[]> => {
    const [rows] = await server.connection.query<RowDataPacket[]>({
      sql,
      typeCast: (field) => field.buffer(),
    });
    const isWanted = (db: string): boolean => !isReservedDatabase(db) && comesAlong(db, destination);
    return rows.filter((row) => !("db" in row) || isWanted(text(row, "db")));
  };
  const show = async (kind: string, what: Named): Promise<Told> =>
    (await ask(`SHOW CREATE ${kind} ${sqlName(what)}`))[0] ?? {};
  const columns = new Map<string, Column[]>();
  for (const row of await ask(COLUMNS)) {
    const key = sqlName(named(row));
    const charset = row["charset"]?.toString().replace(/^utf8$/, "utf8mb3");
    const column = {
      name: text(row, "field"),
      type: text(row, "type"),
      fullType: text(row, "full"),
      charset,
    };
    columns.set(key, [...(columns.get(key) ?? []), column]);
  }
  const tables: Table[] = [];
  for (const table of (await ask(TABLES)).map(named)) {
    const told = (await show("TABLE", table))["Create Table"]?.toString("latin1") ?? "";
    const definition = Buffer.from(portable(server.isMariadb ? forMysql(told) : told), "latin1");
    tables.push({ ...table, definition, columns: columns.get(sqlName(table)) ?? [] });
  }
  const programs: Program[] = [];
  for (const list of PROGRAMS)
    for (const row of await ask(list))
      programs.push(programOf(row, await show(text(row, "kind"), named(row))));
  return { databases: (await ask(DATABASES)).map(databaseOf), tables, programs: viewsInOrder(programs) };
}

/** Names the collation explicitly, because the default changed in MySQL 8.0. */
const databaseOf = (row: Told): string =>
  `CREATE DATABASE ${escapeId(text(row, "db"), true)} CHARACTER SET ${escape(text(row, "charset"))} COLLATE ${escape(text(row, "collation"))}`;

/** SQL modes of MySQL 5.7 that later versions reject. */
const GONE_MODE =
  /^(NO_(AUTO_CREATE_USER|(FIELD|KEY|TABLE)_OPTIONS)|MYSQL(323|40)|DB2|MAXDB|MSSQL|ORACLE|POSTGRESQL)$/;

function programOf(row: Told, told: Told): Program {
  const [kind, at] = [text(row, "kind"), named(row)];
  const field = Object.keys(told).find((name) => /^(Create |SQL Original)/.test(name));
  const definition = told[field ?? ""];
  if (!definition)
    throw new Error(
      `the migration account is not allowed to read the definition of ${kind.toLowerCase()} ${sqlName(at)}`,
    );
  const modes = text(told, "sql_mode")
    .split(",")
    .filter((mode) => !GONE_MODE.test(mode));
  const session = Object.entries({
    sql_mode: modes.join(","),
    time_zone: told["time_zone"]?.toString() ?? "+00:00",
    character_set_client: text(told, "character_set_client"),
    collation_connection: text(told, "collation_connection"),
  }).map(([name, value]) => `${name}=${escape(value)}`);
  return { ...at, kind, session, definition };
}

/**
 * Places each view after the views that it reads. Names in definitions are fully qualified, because the
 * session has no default database.
 */
export function viewsInOrder(programs: readonly Program[]): Program[] {
  const waiting = new Set(programs.filter(({ kind }) => kind === "VIEW"));
  const ordered: Program[] = [];
  const add = (view: Program): void => {
    if (!waiting.delete(view)) return;
    for (const other of waiting) if (view.definition.includes(sqlName(other))) add(other);
    ordered.push(view);
  };
  for (const program of programs) {
    if (program.kind === "VIEW") add(program);
    else ordered.push(program);
  }
  return ordered;
}

/** Returns the first object that differs, if any, ignoring AUTO_INCREMENT counters. */
export function firstChange(before: Structure, after: Structure): string | undefined {
  const linesOf = ({ databases, tables, programs }: Structure): Map<string, string> =>
    new Map([
      ...databases.map((statement) => [statement, "a database"] as const),
      ...[...tables, ...programs].map((one) => {
        const definition = one.definition.toString("latin1").replace(/ AUTO_INCREMENT=\d+/, "");
        return [`${sqlName(one)} ${definition}`, sqlName(one)] as const;
      }),
    ]);
  const [old, now] = [linesOf(before), linesOf(after)];
  return [...old, ...now].find(([line]) => !old.has(line) || !now.has(line))?.[1];
}
