/** Lists and selects a server's user databases. */
import { isReservedDatabase } from "../../api/kinds/reservedNames";
import type { SqlResultRow, SqlQueryFunction } from "../job/mysqld";

/** Lists databases with the size of their rows, which approximates the size of a dump. */
export const DATABASE_SIZES_QUERY = `SELECT s.schema_name name, COALESCE(SUM(t.data_length), 0) bytes
  FROM information_schema.schemata s LEFT JOIN information_schema.tables t ON t.table_schema = s.schema_name
  GROUP BY s.schema_name ORDER BY s.schema_name`;

export interface DatabaseSize {
  readonly name: string;
  readonly bytes: number;
}

export const filterUserDatabases = (rows: readonly SqlResultRow[]): DatabaseSize[] =>
  rows
    .map(({ name, bytes }) => ({ name: String(name), bytes: Number(bytes) }))
    .filter(({ name }) => !isReservedDatabase(name));

/** Selects all databases by default. @throws Error listing the missing and the available databases */
export function selectDatabases(
  all: readonly DatabaseSize[],
  requested: readonly string[] | undefined,
  { ignoresCase }: { readonly ignoresCase: boolean },
): readonly DatabaseSize[] {
  if (requested === undefined) return all;
  const toKey = (name: string): string => (ignoresCase ? name.toLowerCase() : name);
  const byKey = new Map(all.map((one) => [toKey(one.name), one]));
  const missing = requested.filter((name) => !byKey.has(toKey(name)));
  if (missing.length === 0) return [...new Set(requested.flatMap((name) => byKey.get(toKey(name)) ?? []))];
  const available = all.map(({ name }) => name).join(", ");
  const list = missing.join(", ");
  const problem = missing.length === 1 ? `database ${list} does not exist` : `databases ${list} do not exist`;
  throw new Error(`${problem}. Available databases: ${available || "none"}`);
}

export async function ignoresNameCase(query: SqlQueryFunction): Promise<boolean> {
  const [row] = await query("SELECT @@lower_case_table_names <> 0 ignored");
  return Number(row?.["ignored"]) === 1;
}
