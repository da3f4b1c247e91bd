/** Decides which database receives a dump, and redirects the dump's statements there. Pure. */
import { quoteIdentifier } from "../../../api/mysql/quote";
import { isReservedDatabase } from "../../../api/kinds/reservedNames";
import { tokeniseSql, unquoteSqlName } from "../../../api/mysql/sqlTokens";
import { StatementEditor } from "../../../lib/sqlDump/editor";
import { isRowStatement, type SqlStatement } from "../../../lib/sqlDump/statements";
import { createUsageError } from "../framework/errors";

export interface DestinationRequest {
  readonly dumpDatabases: readonly string[];
  /** The value of --database. */
  readonly requestedDatabase: string | undefined;
  /** The application's database. Undefined for root, which may use and create any database. */
  readonly applicationDatabase: string | undefined;
  readonly accessibleDatabases: readonly string[];
}

export interface ImportDestination {
  /** The session's default database. */
  readonly database: string | undefined;
  readonly replacedDatabase?: string;
}

/** @throws CliError if the dump's databases have no place in the cluster */
export function selectDestination({
  dumpDatabases,
  requestedDatabase,
  applicationDatabase,
  accessibleDatabases,
}: DestinationRequest): ImportDestination {
  const [first, second] = dumpDatabases;
  if (requestedDatabase !== undefined && isReservedDatabase(requestedDatabase))
    throw createUsageError(`--database must not be ${requestedDatabase}, which belongs to MySQL or Porpoise`);
  if (requestedDatabase === undefined && applicationDatabase === undefined && first === undefined)
    throw createUsageError("the dump does not name a database; choose one with --database");
  if (
    requestedDatabase === undefined &&
    (applicationDatabase === undefined || dumpDatabases.every((name) => accessibleDatabases.includes(name)))
  )
    return { database: applicationDatabase };
  if (second !== undefined)
    throw createUsageError(
      `the dump contains several databases (${dumpDatabases.join(", ")}); import it with --account=root and without --database`,
    );
  const database = requestedDatabase ?? applicationDatabase;
  return first === undefined || first === database ? { database } : { database, replacedDatabase: first };
}

export interface DatabaseRename {
  /** The names as bytes, like the text of a statement. */
  readonly from: string;
  readonly to: string;
  /** Tells `from`.`table` from the column of a table that has the database's name. */
  readonly objects: ReadonlySet<string>;
}

/** Returns the statement's text, or undefined if it creates, alters, drops or selects the database. */
export function renameDatabase(statement: SqlStatement, rename: DatabaseRename): string | undefined {
  const { from, to } = rename;
  const { text, target } = statement;
  if (isRowStatement(statement) || !statement.isComplete) {
    if (target?.db !== from) return text;
    const length = tokeniseSql(text.slice(target.start)).next().value?.end ?? 0;
    return text.slice(0, target.start) + quoteIdentifier(to) + text.slice(target.start + length);
  }
  const editor = new StatementEditor(statement);
  if (target?.kind === "DATABASE" && target.db === from) {
    if (!editor.words.includes(";")) return undefined;
    throw createUsageError(
      `line ${statement.line} must not combine a statement about the database with others`,
    );
  }
  return renameQualifiers(editor, rename);
}

function renameQualifiers(editor: StatementEditor, { from, to, objects }: DatabaseRename): string {
  for (const dot of editor.find(/^\.$/)) {
    const [database, object] = [editor.tokens[dot - 1], editor.tokens[dot + 1]];
    if (!database || !object || editor.word(dot - 2) === "." || unquoteSqlName(database) !== from) continue;
    if (objects.has(unquoteSqlName(object)) || editor.word(dot + 2) === ".")
      editor.replace(dot - 1, dot - 1, quoteIdentifier(to));
  }
  return editor.toString();
}
