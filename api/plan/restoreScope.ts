/** Describes which data a MySQLRestore covers: everything, some databases or some tables. Pure. */
import type { MySQLRestoreSpec } from "../kinds/mysqlrestore";
import { formatTableName } from "../mysql/tableName";

type ScopeFields = Pick<MySQLRestoreSpec, "databases" | "tables" | "into">;

/** Returns the names of the selected databases or tables, or undefined for a restore of all data. */
export const listRestoredNames = ({ databases, tables }: ScopeFields): readonly string[] | undefined =>
  tables?.map(formatTableName) ?? databases;

/** Events and admission warnings have a limited length. */
const MAX_LISTED_TABLES = 5;

/** Returns a phrase such as "database shop" or "tables shop.orders, shop.items". */
export function describeRestoreScope(spec: ScopeFields): string {
  const names = listRestoredNames(spec);
  if (names === undefined) return "all data";
  const listed = spec.tables ? names.slice(0, MAX_LISTED_TABLES) : names;
  const more = listed.length < names.length ? ` and ${names.length - listed.length} more` : "";
  return `${spec.tables ? "table" : "database"}${names.length === 1 ? "" : "s"} ${listed.join(", ")}${more}`;
}

/** Returns "the copy of table shop.orders in database shop_recovered", for a restore that sets `into`. */
export const describeRestoredCopies = (spec: ScopeFields): string =>
  `the ${spec.tables?.length === 1 ? "copy" : "copies"} of ${describeRestoreScope(spec)} in database ${spec.into ?? ""}`;
