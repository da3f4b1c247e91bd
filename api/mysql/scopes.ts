/** Converts privilege scopes from the spec's notation to MySQL's, and compares them. Pure. */
import { matchesLikePattern, likePatternIncludes } from "./like";
import { quoteIdentifier, quoteQualifiedName } from "./quote";

export const GLOBAL_SCOPE = "*.*";

/** The databases that store accounts and Porpoise's own state. */
export const ACCOUNT_DATABASES: readonly string[] = ["mysql", "porpoise"];

export interface GrantScope {
  readonly level: "server" | "database" | "table";
  /** The scope in GRANT and REVOKE syntax. */
  readonly text: string;
}

/**
 * MySQL treats the name in a database-level grant as a pattern. A user who writes shop_eu.* means exactly
 * that database, so underscores are escaped, while % remains a wildcard.
 * @param literal true with partial_revokes, which disables patterns
 */
export function parseGrantScope(declared: string, literal = false): GrantScope {
  if (declared === GLOBAL_SCOPE) return { level: "server", text: GLOBAL_SCOPE };
  const dot = declared.indexOf(".");
  const [database, table] = [declared.slice(0, dot), declared.slice(dot + 1)];
  if (table !== "*") return { level: "table", text: quoteQualifiedName(database, table) };
  const pattern = literal
    ? database.replace(/\\([_%])/g, "$1")
    : database.replace(/\\[_%]|_/g, (found) => (found === "_" ? "\\_" : found));
  return { level: "database", text: formatDatabaseScope(pattern) };
}

/** @param pattern the database pattern as stored in mysql.db */
export const formatDatabaseScope = (pattern: string): string => `${quoteIdentifier(pattern)}.*`;

/** Escapes wildcards, so that the scope matches only this database. */
export const formatExactDatabaseScope = (name: string): string =>
  formatDatabaseScope(name.replace(/[_%\\]/g, "\\$&"));

/** Returns the pattern as stored in mysql.db, or undefined for a table or global scope. */
export const extractDatabasePattern = (scope: string): string | undefined =>
  scope.endsWith("`.*") ? scope.slice(1, -3).replaceAll("``", "`") : undefined;

/** `scope` is in GRANT syntax. Returns undefined unless it is a table. */
export function parseTableScope(
  scope: string,
): { readonly database: string; readonly table: string } | undefined {
  const [, database, table] = /^`((?:[^`]|``)*)`\.`((?:[^`]|``)*)`$/.exec(scope) ?? [];
  if (database === undefined || table === undefined) return undefined;
  return { database: database.replaceAll("``", "`"), table: table.replaceAll("``", "`") };
}

/** Returns the one database that a scope in GRANT syntax lies in, or undefined if it can match several. */
export function getScopeDatabase(scope: string): string | undefined {
  const pattern = extractDatabasePattern(scope);
  if (pattern === undefined) return parseTableScope(scope)?.database;
  return /(^|[^\\])%/.test(pattern) ? undefined : pattern.replace(/\\([_%\\])/g, "$1");
}

/** Converts a scope in GRANT syntax to the notation of the spec, for example shop.*. */
export const formatDeclaredScope = (scope: string): string => scope.replace(/`|\\(?=_)/g, "");

/**
 * Converts a name as MySQL does with lower_case_table_names. It maps each character to exactly one, so İ
 * becomes i and a final Σ becomes σ.
 */
export const foldNameCase = (name: string): string =>
  [...name].map((letter) => [...letter.toLowerCase()][0]).join("");

/** Returns true if a grant at this scope applies to the whole database. */
export function scopeCoversDatabase(scope: string, database: string): boolean {
  if (scope === GLOBAL_SCOPE) return true;
  const pattern = extractDatabasePattern(scope);
  return pattern !== undefined && matchesLikePattern(pattern, database);
}

/**
 * Returns true if a declared scope applies to the database or to any of its tables. `database` must be in
 * lower case, as the system databases are.
 */
export function scopeTouchesDatabase(declared: string, database: string): boolean {
  const { level, text } = parseGrantScope(foldNameCase(declared));
  return level === "table"
    ? text.startsWith(`${quoteIdentifier(database)}.`)
    : scopeCoversDatabase(text, database);
}

/** Returns true if a grant at the first scope applies to everything in the second. */
export function scopeContainsScope(scope: string, other: string): boolean {
  if (scope === GLOBAL_SCOPE || scope === other) return true;
  const [wide, narrow] = [extractDatabasePattern(scope), extractDatabasePattern(other)];
  if (wide === undefined || other === GLOBAL_SCOPE) return false;
  const database = parseTableScope(other)?.database ?? "";
  return narrow === undefined ? matchesLikePattern(wide, database) : likePatternIncludes(wide, narrow);
}
