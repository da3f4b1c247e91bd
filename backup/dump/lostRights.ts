/**
 * MySQL keeps privileges on dropped tables, columns and routines, and prints them as grants that no server
 * accepts. They are therefore revoked in the clone before it is dumped.
 */
import { escape, escapeId } from "mysql2";
import type { Mysqld, Row } from "../copy/mysqld";

type Ask = Mysqld["query"];

const LOST_TABLES = `SELECT user, host, db, table_name name FROM mysql.tables_priv p WHERE NOT EXISTS
  (SELECT 1 FROM information_schema.tables t WHERE t.table_schema = p.db AND t.table_name = p.table_name)`;
const LOST_COLUMNS = `SELECT user, host, db, table_name name, column_name part, column_priv rights FROM mysql.columns_priv p
  WHERE EXISTS (SELECT 1 FROM information_schema.tables t WHERE t.table_schema = p.db AND t.table_name = p.table_name) AND NOT EXISTS
  (SELECT 1 FROM information_schema.columns c WHERE c.table_schema = p.db AND c.table_name = p.table_name AND c.column_name = p.column_name)`;
const LOST_ROUTINES = `SELECT user, host, db, routine_name name, routine_type kind FROM mysql.procs_priv p WHERE NOT EXISTS
  (SELECT 1 FROM information_schema.routines r WHERE r.routine_schema = p.db AND r.routine_name = p.routine_name AND r.routine_type = p.routine_type)`;

const named = (name: unknown): string => escapeId(String(name), true);
const from = ({ user, host }: Row): string => `FROM ${escape(String(user))}@${escape(String(host))}`;
const on = ({ kind = "TABLE", db, name }: Row): string => `ON ${String(kind)} ${named(db)}.${named(name)}`;

const revokeAll = (row: Row): string[] =>
  ["ALL", "GRANT OPTION"].map((what) => `REVOKE IF EXISTS ${what} ${on(row)} ${from(row)}`);

function revokeColumn(row: Row): string[] {
  const rights = String(row["rights"]).split(",");
  return [
    `REVOKE ${rights.map((each) => `${each} (${named(row["part"])})`).join(", ")} ${on(row)} ${from(row)}`,
  ];
}

/**
 * Must run in one session on a server that nobody else uses. A privilege that cannot be revoked stays in the
 * dump.
 */
export async function revokeLost(ask: Ask): Promise<void> {
  for (const [question, revoke] of [
    [LOST_TABLES, revokeAll],
    [LOST_COLUMNS, revokeColumn],
    [LOST_ROUTINES, revokeAll],
  ] as const)
    for (const statement of (await ask(question)).flatMap(revoke))
      await ask(statement).catch(() => undefined);
}
