/**
 * Carries the agents' replicated tables through a dump. The source cluster keeps updating and deleting their rows, so
 * a replica cluster that lacks a table or a row stops replicating.
 */
import { CREATE_DATABASE_OWNER_TABLE_SQL, CREATE_WITHDRAWAL_TABLE_SQL } from "../../api/mysql/initialData";
import { quoteStringList } from "../../api/mysql/quote";
import type { DumpManifest } from "../../api/wire/backups";
import type { SqlQueryFunction } from "../job/mysqld";

type AgentRows = NonNullable<DumpManifest["agentRows"]>;

const TABLES = [
  { name: "declared_database", columns: ["name", "owner"], createSql: CREATE_DATABASE_OWNER_TABLE_SQL },
  {
    name: "withdrawal",
    columns: ["user", "host", "serial", "pending"],
    createSql: CREATE_WITHDRAWAL_TABLE_SQL,
  },
] as const;

/** Omits a table that does not exist yet. */
export async function readAgentRows(query: SqlQueryFunction): Promise<AgentRows> {
  const found: Record<string, string[][]> = {};
  for (const { name, columns } of TABLES) {
    if ((await query(`SHOW TABLES FROM porpoise LIKE '${name}'`)).length === 0) continue;
    const rows = await query(`SELECT ${columns.join(", ")} FROM porpoise.${name}`);
    found[name] = rows.map((row) => columns.map((column) => String(row[column])));
  }
  return found;
}

/** @throws Error if the dump does not have the rows */
export function buildAgentRowStatements(path: string, rows: AgentRows | undefined): string[] {
  if (rows === undefined)
    throw new Error(
      `${path} is a dump from Porpoise 0.7.0 or earlier, which lacks rows that a replica cluster needs. Take a new dump, or remove spec.replicaOf`,
    );
  return TABLES.flatMap(({ name, columns, createSql }) => {
    const values = (rows[name] ?? []).map((row) => `(${quoteStringList(row)})`);
    const insert = `INSERT INTO porpoise.${name} (${columns.join(", ")}) VALUES ${values.join(", ")}`;
    return values.length === 0 ? [createSql] : [createSql, insert];
  });
}
