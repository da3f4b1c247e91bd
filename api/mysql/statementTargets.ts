/** Determines what a MySQL or MariaDB statement changes, by reading only as much of it as necessary. Pure. */
import type { SchemaObjectKind } from "../kinds/migrationExclusions";
import { SqlTokenCursor, unquoteSqlName } from "./sqlTokens";

export interface StatementTarget {
  readonly kind: SchemaObjectKind | "DATABASE";
  /** Absent if the statement relies on the default database. */
  readonly db: string | undefined;
  readonly name: string;
  /** The table of a new trigger. */
  readonly table?: string;
}

/** One entry in a statement's list of objects. A rename has two targets, the old and the new name. */
export interface StatementItem {
  readonly targets: readonly StatementTarget[];
  readonly start: number;
  readonly end: number;
}

export type ClassifiedStatement =
  /** `server` covers accounts, caches, plugins and keys, none of which belongs to a database. */
  | { readonly kind: "server" | "transactionControl" | "unknown" }
  | {
      readonly kind: "schema" | "rows";
      readonly items: readonly StatementItem[];
      readonly lacksDefiner?: boolean;
    };

const SERVER = { kind: "server" } as const;
const UNKNOWN = { kind: "unknown" } as const;

export function classifyStatement(sql: string): ClassifiedStatement {
  const cursor = new SqlTokenCursor(sql);
  while (cursor.accept("SET")) {
    if (cursor.accept("PASSWORD", "DEFAULT")) return SERVER;
    // MariaDB logs SET STATEMENT … FOR together with the statement that follows.
    if (!cursor.accept("STATEMENT")) return UNKNOWN;
    cursor.skipPast("FOR");
  }
  if (cursor.accept("BEGIN", "COMMIT", "ROLLBACK", "SAVEPOINT", "XA")) return { kind: "transactionControl" };
  if (cursor.accept("GRANT", "REVOKE", "FLUSH", "INSTALL", "UNINSTALL")) return SERVER;
  const verb = cursor.accept("CREATE", "ALTER", "DROP", "RENAME");
  if (verb) return classifyDefinition(cursor, verb);
  if (!cursor.accept("TRUNCATE", "ANALYZE", "OPTIMIZE", "REPAIR")) return classifyRowChange(cursor);
  cursor.accept("TABLE", "TABLES");
  return { kind: "schema", items: readList(cursor, () => [readTarget(cursor, "TABLE")]) };
}

function readTarget(cursor: SqlTokenCursor, kind: StatementTarget["kind"]): StatementTarget {
  const readName = (): string => {
    const token = cursor.take();
    return token ? unquoteSqlName(token) : "";
  };
  const first = readName();
  if (kind === "DATABASE") return { kind, db: first, name: "" };
  return cursor.accept(".") ? { kind, db: first, name: readName() } : { kind, db: undefined, name: first };
}

function readList(cursor: SqlTokenCursor, readTargets: () => readonly StatementTarget[]): StatementItem[] {
  const items: StatementItem[] = [];
  do {
    const start = cursor.current?.start ?? cursor.consumedEnd;
    items.push({ start, targets: readTargets(), end: cursor.consumedEnd });
  } while (cursor.accept(","));
  return items;
}

/** A statement that may change several tables is `unknown`. */
function classifyRowChange(cursor: SqlTokenCursor): ClassifiedStatement {
  const verb = cursor.accept("INSERT", "REPLACE", "UPDATE", "DELETE");
  if (!verb) return UNKNOWN;
  cursor.skipAny("LOW_PRIORITY", "HIGH_PRIORITY", "DELAYED", "IGNORE", "INTO");
  if (verb === "DELETE" && !cursor.accept("FROM")) return UNKNOWN;
  const items = readList(cursor, () => [readTarget(cursor, "TABLE")]);
  const hasNoJoin =
    verb === "INSERT" ||
    verb === "REPLACE" ||
    !cursor.current ||
    cursor.accept("SET", "WHERE", "ORDER", "LIMIT", ";");
  return items.length === 1 && hasNoJoin ? { kind: "rows", items } : UNKNOWN;
}

const MODIFIERS =
  "OR REPLACE TEMPORARY ONLINE IGNORE UNIQUE FULLTEXT SPATIAL VECTOR AGGREGATE ALGORITHM = UNDEFINED MERGE TEMPTABLE".split(
    " ",
  );

/** Skips everything between the verb and the object type, and returns whether it names a definer's account. */
function skipModifiers(cursor: SqlTokenCursor): boolean {
  cursor.skipAny(...MODIFIERS);
  let hasDefiner = false;
  if (cursor.accept("DEFINER")) {
    cursor.accept("=");
    hasDefiner = cursor.take()?.text.toUpperCase() !== "CURRENT_USER";
    while (cursor.accept("@", ".", "(")) cursor.take();
  }
  cursor.skipAny("SQL", "SECURITY", "DEFINER", "INVOKER", "AGGREGATE");
  return hasDefiner;
}

const OBJECT_KINDS: Readonly<Record<string, StatementTarget["kind"]>> = {
  DATABASE: "DATABASE",
  SCHEMA: "DATABASE",
  TABLE: "TABLE",
  TABLES: "TABLE",
  INDEX: "TABLE",
  SEQUENCE: "TABLE",
  VIEW: "VIEW",
  PROCEDURE: "PROCEDURE",
  PACKAGE: "PROCEDURE",
  FUNCTION: "FUNCTION",
  TRIGGER: "TRIGGER",
  EVENT: "EVENT",
};
const SETS_DEFINER = /^(CREATE (PROCEDURE|FUNCTION|TRIGGER)|(CREATE|ALTER) (VIEW|EVENT))$/;

function classifyDefinition(cursor: SqlTokenCursor, verb: string): ClassifiedStatement {
  const hasDefiner = skipModifiers(cursor);
  if (cursor.accept("USER", "ROLE", "SERVER", "INSTANCE")) return SERVER;
  const type = cursor.accept(...Object.keys(OBJECT_KINDS)) ?? "";
  const kind = OBJECT_KINDS[type];
  if (kind === undefined) return UNKNOWN;
  if (type === "PACKAGE") cursor.accept("BODY");
  if (type === "INDEX") cursor.skipPast("ON");
  cursor.skipAny("IF", "NOT", "EXISTS");
  const items = readList(cursor, () => readDefinedTargets(cursor, `${verb} ${kind}`, kind));
  // Only a loadable function has no parameter list.
  if (kind === "FUNCTION" && cursor.accept("RETURNS")) return SERVER;
  return { kind: "schema", items, lacksDefiner: !hasDefiner && SETS_DEFINER.test(`${verb} ${kind}`) };
}

function readDefinedTargets(
  cursor: SqlTokenCursor,
  action: string,
  kind: StatementTarget["kind"],
): StatementTarget[] {
  if (
    action === "ALTER DATABASE" &&
    cursor.accept("DEFAULT", "CHARACTER", "CHAR", "CHARSET", "COLLATE", "ENCRYPTION", "READ", "COMMENT")
  )
    return [{ kind, db: undefined, name: "" }];
  const target = readTarget(cursor, kind);
  if (action === "CREATE TRIGGER") {
    cursor.skipPast("ON");
    const table = readTarget(cursor, "TABLE");
    return [{ ...target, db: target.db ?? table.db, table: table.name }];
  }
  if (action === "ALTER TABLE") return [target, ...readOtherAlteredTables(cursor)];
  return action === "RENAME TABLE" && cursor.skipPast("TO") ? [target, readTarget(cursor, kind)] : [target];
}

/** Finds the new name in RENAME TO, and the other table in EXCHANGE PARTITION … WITH TABLE. */
function readOtherAlteredTables(cursor: SqlTokenCursor): StatementTarget[] {
  const others: StatementTarget[] = [];
  while (cursor.skipPast("RENAME", "TABLE")) {
    if (cursor.accept("COLUMN", "INDEX", "KEY")) continue;
    cursor.accept("TO", "AS", "=");
    others.push(readTarget(cursor, "TABLE"));
  }
  return others;
}
