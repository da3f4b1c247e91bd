/**
 * MySQL keeps privileges on dropped tables, columns and routines, and prints them as grants that no server
 * accepts. They are therefore revoked in the clone before it is dumped.
 */
import { quoteAccount, quoteIdentifier, quoteQualifiedName } from "../../api/mysql/quote";
import type { SqlResultRow, SqlQueryFunction } from "../job/mysqld";

const ORPHANED_TABLE_GRANTS = `SELECT user, host, db, table_name name FROM mysql.tables_priv p WHERE NOT EXISTS
  (SELECT 1 FROM information_schema.tables t WHERE t.table_schema = p.db AND t.table_name = p.table_name)`;
const ORPHANED_COLUMN_GRANTS = `SELECT user, host, db, table_name name, column_name part, column_priv rights FROM mysql.columns_priv p
  WHERE EXISTS (SELECT 1 FROM information_schema.tables t WHERE t.table_schema = p.db AND t.table_name = p.table_name) AND NOT EXISTS
  (SELECT 1 FROM information_schema.columns c WHERE c.table_schema = p.db AND c.table_name = p.table_name AND c.column_name = p.column_name)`;
const ORPHANED_ROUTINE_GRANTS = `SELECT user, host, db, routine_name name, routine_type kind FROM mysql.procs_priv p WHERE NOT EXISTS
  (SELECT 1 FROM information_schema.routines r WHERE r.routine_schema = p.db AND r.routine_name = p.routine_name AND r.routine_type = p.routine_type)`;

const from = ({ user, host }: SqlResultRow): string => `FROM ${quoteAccount(String(user), String(host))}`;
const on = ({ kind = "TABLE", db, name }: SqlResultRow): string =>
  `ON ${String(kind)} ${quoteQualifiedName(String(db), String(name))}`;

const revokeAll = (row: SqlResultRow): string[] =>
  ["ALL", "GRANT OPTION"].map((what) => `REVOKE IF EXISTS ${what} ${on(row)} ${from(row)}`);

function revokeColumn(row: SqlResultRow): string[] {
  const privileges = String(row["rights"]).split(",");
  return [
    `REVOKE ${privileges.map((each) => `${each} (${quoteIdentifier(String(row["part"]))})`).join(", ")} ${on(row)} ${from(row)}`,
  ];
}

/**
 * Must run in one session on a server that nobody else uses. A privilege that cannot be revoked stays in the
 * dump.
 */
export async function revokeOrphanedGrants(query: SqlQueryFunction): Promise<void> {
  for (const [listing, revoke] of [
    [ORPHANED_TABLE_GRANTS, revokeAll],
    [ORPHANED_COLUMN_GRANTS, revokeColumn],
    [ORPHANED_ROUTINE_GRANTS, revokeAll],
  ] as const)
    for (const statement of (await query(listing)).flatMap(revoke))
      await query(statement).catch(() => undefined);
}
