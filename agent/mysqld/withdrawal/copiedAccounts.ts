/**
 * Records that a new replica cluster still has the accounts of a backup (docs/adr/0117). The row reaches every member of
 * the cluster, but links do not forward changes of its table.
 */
import { isStatementRejected, type MysqlSession } from "../connections/session";
import { EVENTUAL_CONSISTENCY_SQL } from "../sql";

const QUERY_TIMEOUT_MS = 10_000;
const NAME = "'copied accounts'";

export const MARK_ACCOUNTS_AS_COPIED_SQL = `REPLACE INTO porpoise.account (name, salt, digest) VALUES (${NAME}, '', '')`;
export const MARK_ACCOUNTS_AS_CURRENT_SQL = `DELETE FROM porpoise.account WHERE name = ${NAME}`;

/** Returns undefined if the table is damaged. @throws Error if mysqld does not respond */
export async function areAccountsCopied(session: Pick<MysqlSession, "batch">): Promise<boolean | undefined> {
  try {
    const select = `SELECT 1 FROM porpoise.account WHERE name = ${NAME}`;
    const [, rows = []] = await session.batch([EVENTUAL_CONSISTENCY_SQL, select], QUERY_TIMEOUT_MS);
    return rows.length > 0;
  } catch (error) {
    if (isStatementRejected(error)) return undefined;
    throw error;
  }
}
