/** Converts privilege scopes from the spec's notation to MySQL's, and compares them. Pure. */
import { fits, includes } from "./like";

export const SERVER = "*.*";

/** The databases that store accounts and Porpoise's own state. */
export const OF_ACCOUNTS: readonly string[] = ["mysql", "porpoise"];

export interface Scope {
  readonly level: "server" | "database" | "table";
  /** The scope in GRANT and REVOKE syntax. */
  readonly text: string;
}

export const identifier = (name: string): string => `\`${name.replaceAll("`", "``")}\``;

/**
 * MySQL treats the name in a database-level grant as a pattern. A user who writes shop_eu.* means exactly
 * that database, so underscores are escaped, while % remains a wildcard.
 * @param literal true with partial_revokes, which disables patterns
 */
export function scopeOf(written: string, literal = false): Scope {
  if (written === SERVER) return { level: "server", text: SERVER };
  const dot = written.indexOf(".");
  const [database, table] = [written.slice(0, dot), written.slice(dot + 1)];
  if (table !== "*") return { level: "table", text: `${identifier(database)}.${identifier(table)}` };
  const pattern = literal
    ? database.replace(/\\([_%])/g, "$1")
    : database.replace(/\\[_%]|_/g, (found) => (found === "_" ? "\\_" : found));
  return { level: "database", text: databaseScope(pattern) };
}

/** @param pattern the database pattern as stored in mysql.db */
export const databaseScope = (pattern: string): string => `${identifier(pattern)}.*`;

/** Escapes wildcards, so that the scope matches only this database. */
export const exactScope = (name: string): string => databaseScope(name.replace(/[_%\\]/g, "\\$&"));

/** Returns the pattern as stored in mysql.db, or undefined for a table or global scope. */
export const patternIn = (place: string): string | undefined =>
  place.endsWith("`.*") ? place.slice(1, -3).replaceAll("``", "`") : undefined;

/** Returns true if a grant at this scope applies to the whole database. */
export function covers(place: string, database: string): boolean {
  if (place === SERVER) return true;
  const pattern = patternIn(place);
  return pattern !== undefined && fits(pattern, database);
}

/**
 * Returns true if a declared scope applies to the database or to any of its tables. `database` must be in
 * lower case, as the system databases are.
 */
export function reaches(written: string, database: string): boolean {
  const { level, text } = scopeOf(written.toLowerCase());
  return level === "table" ? text.startsWith(`${identifier(database)}.`) : covers(text, database);
}

/** Returns true if a grant at the first scope applies to everything in the second. */
export function contains(place: string, other: string): boolean {
  if (place === SERVER || place === other) return true;
  const [wide, narrow] = [patternIn(place), patternIn(other)];
  if (wide === undefined || other === SERVER) return false;
  const database = other.slice(1, other.indexOf("`.`")).replaceAll("``", "`");
  return narrow === undefined ? fits(wide, database) : includes(wide, narrow);
}
