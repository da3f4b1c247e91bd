/**
 * When only some databases are migrated, a table-based replication filter excludes the others
 * (agent/site/sql.ts). Statements that define routines or events name no table, so they would pass the filter
 * and stop replication.
 */
import type { MigrationDestination } from "../../api/wire/externalServer";

const NAME = '`(?:[^`]|``)+`|"(?:[^"]|"")+"|[\\w$\\u0080-\\uffff]+';
const PROGRAM = new RegExp(
  `^(?:\\s|/\\*!\\d*|/\\*(?!!)(?:(?!\\*/).)*\\*/)*(?:CREATE|ALTER|DROP)\\s+(?:OR REPLACE\\s+)?(?:DEFINER=(?:${NAME})@(?:${NAME})\\s+)?(?:PROCEDURE|FUNCTION|EVENT)\\s+(?:IF (?:NOT )?EXISTS\\s+)?(?:(${NAME})\\s*\\.)?`,
  "is",
);

export const isMigratedDatabase = (
  database: string,
  { databases }: Pick<MigrationDestination, "databases">,
): boolean => databases?.includes(database) ?? true;

/**
 * Checks whether a statement creates, alters or drops a routine or event in a database that is not migrated.
 */
export function targetsExcludedDatabase(
  statement: string,
  defaultDatabase: string,
  destination: Pick<MigrationDestination, "databases">,
): boolean {
  const found = destination.databases && PROGRAM.exec(statement);
  if (!found) return false;
  const [, qualifier] = found;
  return !isMigratedDatabase(qualifier === undefined ? defaultDatabase : unquote(qualifier), destination);
}

function unquote(name: string): string {
  const [quote = ""] = /^[`"]/.exec(name) ?? [];
  return quote === "" ? name : name.slice(1, -1).replaceAll(quote + quote, quote);
}
