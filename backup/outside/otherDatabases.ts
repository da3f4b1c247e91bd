/**
 * When only some databases are migrated, a table-based replication filter excludes the others
 * (agent/site/sql.ts). Statements that define routines or events name no table, so they would pass the filter
 * and stop replication.
 */
import type { Destination } from "../../api/wire/outside";

const NAME = '`(?:[^`]|``)+`|"(?:[^"]|"")+"|[\\w$\\u0080-\\uffff]+';
const PROGRAM = new RegExp(
  `^(?:\\s|/\\*!\\d*|/\\*(?!!)(?:(?!\\*/).)*\\*/)*(?:CREATE|ALTER|DROP)\\s+(?:OR REPLACE\\s+)?(?:DEFINER=(?:${NAME})@(?:${NAME})\\s+)?(?:PROCEDURE|FUNCTION|EVENT)\\s+(?:IF (?:NOT )?EXISTS\\s+)?(?:(${NAME})\\s*\\.)?`,
  "is",
);

export const comesAlong = (database: string, { databases }: Pick<Destination, "databases">): boolean =>
  databases?.includes(database) ?? true;

/**
 * Checks whether a statement creates, alters or drops a routine or event in a database that is not migrated.
 */
export function isOfOtherDatabase(
  statement: string,
  usual: string,
  destination: Pick<Destination, "databases">,
): boolean {
  const found = destination.databases && PROGRAM.exec(statement);
  if (!found) return false;
  const [, named] = found;
  return !comesAlong(named === undefined ? usual : unquoted(named), destination);
}

function unquoted(name: string): string {
  const [quote = ""] = /^[`"]/.exec(name) ?? [];
  return quote === "" ? name : name.slice(1, -1).replaceAll(quote + quote, quote);
}
