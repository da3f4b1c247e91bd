/** Reads the schema of an external server's databases. */
import type { RowDataPacket } from "mysql2/promise";
import { quoteIdentifier, quoteQualifiedName, quoteString } from "../../api/mysql/quote";
import {
  isExcludedObject,
  type SchemaObjectKind,
  type ExcludableObject,
} from "../../api/kinds/migrationExclusions";
import { isReservedDatabase } from "../../api/kinds/reservedNames";
import { translateMariadbCollation, translateMariadbCollations } from "../../api/mysql/mariadbCollations";
import type { MigrationDestination } from "../../api/wire/externalServer";
import { getErrorMessage } from "../../utils/errorMessage";
import type { DumpedColumn } from "../../lib/sqlDump/literals";
import { stripServerSpecificClauses } from "../../lib/sqlDump/portable";
import { recoverHiddenCharacters } from "./hiddenCharacters";
import { translateMariadbSqlMode, translateMariadbTableDefinition } from "./mariadb";
import { isMigratedDatabase } from "./databaseFilter";
import { getMysqlErrno, type ExternalServerSession } from "./server";

export interface QualifiedObjectName {
  readonly db: string;
  readonly name: string;
}

export interface ExternalTableDefinition extends QualifiedObjectName {
  readonly definition: Buffer;
  /** The columns that are not generated. */
  readonly columns: readonly DumpedColumn[];
  /** The generated columns that are stored. */
  readonly storedColumns?: readonly DumpedColumn[];
  /** The quoted names of the columns whose definition may have `?` in place of another character. */
  readonly uncertainColumns?: readonly string[];
}

/** A view, a routine, a trigger or an event. */
export interface ExternalObjectDefinition extends ExcludableObject {
  /** Assignments for the session variables with which the object was created. */
  readonly sessionSettings: readonly string[];
  readonly definition: Buffer;
  /** Set if the database had another collation when the program was created. Its variables keep that collation. */
  readonly databaseCollation?: { readonly original: string; readonly current: string };
}

export interface ExternalServerSchema {
  /** The CREATE DATABASE statements. */
  readonly databases: readonly string[];
  readonly tables: readonly ExternalTableDefinition[];
  /** The stored objects, in an order in which they can be created. */
  readonly programs: readonly ExternalObjectDefinition[];
  readonly excluded?: readonly ExcludableObject[];
  readonly unreadable?: readonly (ExcludableObject & { readonly reason: string })[];
  /** MariaDB's stored packages, which count as procedures for exclusions. */
  readonly packages?: readonly ExcludableObject[];
  /** The databases that are not migrated, apart from information_schema. */
  readonly omittedDatabases?: readonly string[];
  readonly readOnlyDatabases?: readonly string[];
}

export const quoteObjectName = ({ db, name }: QualifiedObjectName): string => quoteQualifiedName(db, name);

/**
 * Results are read as bytes, so that no character is lost and each stored program keeps its own character
 * set.
 */
const SESSION =
  "SET SESSION character_set_results=binary, time_zone='+00:00', sql_mode='', sql_quote_show_create=ON";

const NOT_SYSTEM_SCHEMA = "NOT IN ('mysql', 'sys', 'information_schema', 'performance_schema')";
const DATABASES = `SELECT schema_name db, default_character_set_name charset, default_collation_name collation FROM information_schema.schemata ORDER BY 1`;
const TABLES = `SELECT 'TABLE' kind, table_schema db, table_name name, table_type type FROM information_schema.tables WHERE table_type <> 'VIEW' AND table_schema ${NOT_SYSTEM_SCHEMA} ORDER BY 2, 3`;
const buildColumnsQuery = (condition: string): string =>
  `SELECT table_schema db, table_name name, column_name field, data_type type, column_type full, character_set_name charset FROM information_schema.columns WHERE table_schema ${NOT_SYSTEM_SCHEMA} AND ${condition} ORDER BY 1, 2, ordinal_position`;
/** Routines come first because views may call functions. A table's triggers fire in creation order. */
const PROGRAMS = [
  `SELECT routine_type kind, routine_schema db, routine_name name FROM information_schema.routines WHERE routine_type IN ('FUNCTION', 'PROCEDURE') ORDER BY 1, 2, 3`,
  `SELECT 'VIEW' kind, table_schema db, table_name name FROM information_schema.tables WHERE table_type = 'VIEW' AND table_schema ${NOT_SYSTEM_SCHEMA} ORDER BY 2, 3`,
  `SELECT 'TRIGGER' kind, trigger_schema db, trigger_name name, event_object_table parent FROM information_schema.triggers ORDER BY 2, action_order, 3`,
  `SELECT 'EVENT' kind, event_schema db, event_name name FROM information_schema.events ORDER BY 2, 3`,
];
const ALL_DATABASES =
  "SELECT schema_name name FROM information_schema.schemata WHERE schema_name <> 'information_schema'";
const READ_ONLY_DATABASES =
  "SELECT schema_name db FROM information_schema.schemata_extensions WHERE options LIKE '%READ ONLY=1%'";
/** MariaDB and MySQL before 8.0.22 have neither read-only databases nor that table. */
const UNKNOWN_TABLE = 1109;
const PACKAGES = `SELECT 'PROCEDURE' kind, routine_schema db, routine_name name FROM information_schema.routines WHERE routine_type = 'PACKAGE'`;

type RawRow = Readonly<Record<string, Buffer | null>>;
const readField = (row: RawRow, field: string): string => row[field]?.toString() ?? "";
const readName = (row: RawRow): QualifiedObjectName => ({
  db: readField(row, "db"),
  name: readField(row, "name"),
});
const readObject = (row: RawRow): ExcludableObject => ({
  ...readName(row),
  kind: readField(row, "kind") as SchemaObjectKind,
  table: row["parent"]?.toString(),
});
const findDefinition = (shown: RawRow): Buffer | null | undefined =>
  shown[Object.keys(shown).find((name) => /^(Create |SQL Original)/.test(name)) ?? ""];

/** Leaves the session with the settings in SESSION. */
export async function readExternalSchema(
  server: ExternalServerSession,
  destination: MigrationDestination,
): Promise<ExternalServerSchema> {
  await server.queryRows(SESSION);
  const reader = new SchemaReader(server, destination);
  const columns = groupColumns(
    await reader.query(buildColumnsQuery("IFNULL(generation_expression, '') = ''")),
  );
  const stored = groupColumns(await reader.query(buildColumnsQuery("extra LIKE '%STORED GENERATED%'")));
  const tables: ExternalTableDefinition[] = [];
  // The preflight check rejects MariaDB's other table types.
  const baseTables = (await reader.listIncluded(TABLES)).filter(
    (row) => readField(row, "type") === "BASE TABLE",
  );
  for await (const { object, definition: bytes } of reader.showCreate(baseTables)) {
    const quoted = quoteObjectName(object);
    const ownColumns = columns.get(quoted) ?? [];
    const { definition: shown, uncertainColumns } = await recoverHiddenCharacters(
      server,
      quoted,
      ownColumns,
      bytes.toString("latin1"),
    );
    const definition = Buffer.from(
      stripServerSpecificClauses(server.isMariadb ? translateMariadbTableDefinition(shown) : shown),
      "latin1",
    );
    tables.push({
      db: object.db,
      name: object.name,
      definition,
      columns: ownColumns,
      storedColumns: stored.get(quoted),
      uncertainColumns,
    });
  }
  const databases = await reader.query(DATABASES);
  const collations = new Map(databases.map((row) => [readField(row, "db"), readField(row, "collation")]));
  const programs: ExternalObjectDefinition[] = [];
  for (const list of PROGRAMS)
    for await (const shown of reader.showCreate(await reader.listIncluded(list)))
      programs.push(parseDefinition(shown, { isMariadb: server.isMariadb, collations }));
  const readOnly = await reader.query(READ_ONLY_DATABASES).catch((error: unknown) => {
    if (getMysqlErrno(error) !== UNKNOWN_TABLE) throw error;
    return [];
  });
  const names = (await reader.query(ALL_DATABASES)).map((row) => readField(row, "name"));
  return {
    databases: databases.map(buildCreateDatabase),
    omittedDatabases: names.filter((name) => !collations.has(name)),
    readOnlyDatabases: readOnly.map((row) => readField(row, "db")),
    tables,
    programs: sortViewsByDependency(programs),
    packages: server.isMariadb ? (await reader.listIncluded(PACKAGES)).map(readObject) : [],
    excluded: reader.excluded,
    unreadable: reader.unreadable,
  };
}

interface ShownObject {
  readonly object: ExcludableObject;
  readonly showCreateRow: RawRow;
  readonly definition: Buffer;
}

/** Reads the migrated databases, and records the objects that it has to pass over. */
class SchemaReader {
  readonly excluded: ExcludableObject[] = [];
  readonly unreadable: (ExcludableObject & { readonly reason: string })[] = [];

  constructor(
    private readonly server: ExternalServerSession,
    private readonly destination: MigrationDestination,
  ) {}

  async query(sql: string): Promise<readonly RawRow[]> {
    const [rows] = await this.server.connection.query<RowDataPacket[]>({
      sql,
      typeCast: (field) => field.buffer(),
    });
    const isMigrated = (db: string): boolean =>
      !isReservedDatabase(db) && isMigratedDatabase(db, this.destination);
    return rows.filter((row) => !("db" in row) || isMigrated(readField(row, "db")));
  }

  async listIncluded(sql: string): Promise<readonly RawRow[]> {
    const rows = await this.query(sql);
    const isExcluded = (row: RawRow): boolean => isExcludedObject(readObject(row), this.destination);
    this.excluded.push(...rows.filter(isExcluded).map(readObject));
    return rows.filter((row) => !isExcluded(row));
  }

  private translate(definition: Buffer): Buffer {
    return this.server.isMariadb
      ? Buffer.from(translateMariadbCollations(definition.toString("latin1")), "latin1")
      : definition;
  }

  async *showCreate(rows: readonly RawRow[]): AsyncGenerator<ShownObject> {
    for (const object of rows.map(readObject)) {
      try {
        const [showCreateRow = {}] = await this.query(
          `SHOW CREATE ${object.kind} ${quoteObjectName(object)}`,
        );
        const definition = findDefinition(showCreateRow);
        if (definition) yield { object, showCreateRow, definition: this.translate(definition) };
        else this.unreadable.push({ ...object, reason: "the source hides it from the migration account" });
      } catch (error) {
        if (getMysqlErrno(error) === undefined) throw error;
        this.unreadable.push({ ...object, reason: getErrorMessage(error) });
      }
    }
  }
}

function groupColumns(rows: readonly RawRow[]): ReadonlyMap<string, readonly DumpedColumn[]> {
  const columns = new Map<string, DumpedColumn[]>();
  for (const row of rows) {
    const key = quoteObjectName(readName(row));
    const charset = row["charset"]?.toString().replace(/^utf8$/, "utf8mb3");
    const column = {
      name: readField(row, "field"),
      type: readField(row, "type"),
      fullType: readField(row, "full"),
      charset,
    };
    columns.set(key, [...(columns.get(key) ?? []), column]);
  }
  return columns;
}

/** Names the collation explicitly, because the default changed in MySQL 8.0. */
const buildCreateDatabase = (row: RawRow): string =>
  `CREATE DATABASE ${quoteIdentifier(readField(row, "db"))} CHARACTER SET ${quoteString(readField(row, "charset"))} COLLATE ${quoteString(translateMariadbCollation(readField(row, "collation")))}`;

/**
 * SQL modes of MySQL 5.7 that later versions reject, and NO_ENGINE_SUBSTITUTION, with which a program could not
 * create a MEMORY table. TRADITIONAL would restore it, and its other components are listed anyway.
 */
const REMOVED_SQL_MODE =
  /^(NO_(AUTO_CREATE_USER|(FIELD|KEY|TABLE)_OPTIONS)|MYSQL(323|40)|DB2|MAXDB|MSSQL|ORACLE|POSTGRESQL|NO_ENGINE_SUBSTITUTION|TRADITIONAL)$/;

function parseDefinition(
  { object, showCreateRow, definition }: ShownObject,
  {
    isMariadb,
    collations,
  }: { readonly isMariadb: boolean; readonly collations: ReadonlyMap<string, string> },
): ExternalObjectDefinition {
  const sqlMode = readField(showCreateRow, "sql_mode");
  const modes = (isMariadb ? translateMariadbSqlMode(sqlMode) : sqlMode)
    .split(",")
    .filter((mode) => !REMOVED_SQL_MODE.test(mode));
  const sessionSettings = Object.entries({
    sql_mode: modes.join(","),
    time_zone: showCreateRow["time_zone"]?.toString() ?? "+00:00",
    character_set_client: readField(showCreateRow, "character_set_client"),
    collation_connection: translateMariadbCollation(readField(showCreateRow, "collation_connection")),
  }).map(([name, value]) => `${name}=${quoteString(value)}`);
  const current = translateMariadbCollation(collations.get(object.db) ?? "");
  const original = translateMariadbCollation(showCreateRow["Database Collation"]?.toString() ?? current);
  return {
    ...object,
    sessionSettings,
    definition,
    ...(original !== current && { databaseCollation: { original, current } }),
  };
}

/**
 * Places each view after the views that it reads. Names in definitions are fully qualified, because the
 * session has no default database.
 */
export function sortViewsByDependency(
  programs: readonly ExternalObjectDefinition[],
): ExternalObjectDefinition[] {
  const waiting = new Set(programs.filter(({ kind }) => kind === "VIEW"));
  const ordered: ExternalObjectDefinition[] = [];
  const add = (view: ExternalObjectDefinition): void => {
    if (!waiting.delete(view)) return;
    for (const other of waiting) if (view.definition.includes(quoteObjectName(other))) add(other);
    ordered.push(view);
  };
  for (const program of programs) {
    if (program.kind === "VIEW") add(program);
    else ordered.push(program);
  }
  return ordered;
}

/** Returns the first object that differs, if any, ignoring AUTO_INCREMENT counters. */
export function findFirstSchemaChange(
  before: ExternalServerSchema,
  after: ExternalServerSchema,
): string | undefined {
  const listDefinitions = ({
    databases,
    tables,
    programs,
    unreadable = [],
  }: ExternalServerSchema): Map<string, string> =>
    new Map([
      ...databases.map((statement) => [statement, "a database"] as const),
      ...unreadable.map(quoteObjectName).map((name) => [name, name] as const),
      ...[...tables, ...programs].map((one) => {
        const definition = one.definition.toString("latin1").replace(/ AUTO_INCREMENT=\d+/, "");
        return [`${quoteObjectName(one)} ${definition}`, quoteObjectName(one)] as const;
      }),
    ]);
  const [old, now] = [listDefinitions(before), listDefinitions(after)];
  return [...old, ...now].find(([line]) => !old.has(line) || !now.has(line))?.[1];
}
