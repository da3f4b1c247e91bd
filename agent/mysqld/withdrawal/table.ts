/**
 * The replicated table of accounts that have lost access (docs/adr/0117). An account statement commits on its own,
 * so its row is marked as pending before it, and gets a new serial after it. Members act only on the serial, and
 * a new primary completes the rows that its predecessor left pending.
 */
import { CREATE_WITHDRAWAL_TABLE_SQL } from "../../../api/mysql/initialData";
import { quoteString } from "../../../api/mysql/quote";
import {
  buildSelectWithdrawalsSql,
  parseWithdrawalRow,
  type Withdrawal,
} from "../../../api/wire/withdrawals";
import { getMysqlErrorNumber, type MysqlSession } from "../connections/session";
import { EVENTUAL_CONSISTENCY_SQL } from "../sql";

export const NO_SUCH_TABLE = 1146;
const QUERY_TIMEOUT_MS = 10_000;
/** A member that is cut off for longer has been restarted or rebuilt by then. */
const RETENTION_MS = 90 * 86_400_000;

export interface WithdrawnAccount {
  readonly user: string;
  readonly host: string;
  /** The accounts that have this one as a role lose access too. */
  readonly withGrantees: boolean;
}

type Session = Pick<MysqlSession, "query" | "batch">;

/** The table does not exist until the first withdrawal. */
export const ignoreMissingTable = (error: unknown): readonly never[] => {
  if (getMysqlErrorNumber(error) !== NO_SUCH_TABLE) throw error;
  return [];
};

/** Call this before the statements that withdraw access. @throws the server's error */
export async function beginWithdrawals(
  session: Session,
  accounts: readonly WithdrawnAccount[],
): Promise<void> {
  const [direct, grantees] = [accounts, await listGrantees(session, accounts)];
  const rows = [...direct, ...grantees].map(
    ({ user, host }) => `(${quoteString(user)}, ${quoteString(host)}, 0, 1)`,
  );
  const sql = `INSERT INTO porpoise.withdrawal VALUES ${[...new Set(rows)].join(", ")} ON DUPLICATE KEY UPDATE pending = 1`;
  await session.query(sql, QUERY_TIMEOUT_MS).catch((error: unknown) => {
    ignoreMissingTable(error);
    return session.batch([CREATE_WITHDRAWAL_TABLE_SQL, sql], QUERY_TIMEOUT_MS);
  });
}

/** Includes the accounts that have a role through another role. */
async function listGrantees(
  session: Session,
  accounts: readonly WithdrawnAccount[],
): Promise<readonly Omit<WithdrawnAccount, "withGrantees">[]> {
  const roles = accounts.filter(({ withGrantees }) => withGrantees);
  if (roles.length === 0) return [];
  const names = new Set(roles.map(({ user, host }) => `(${quoteString(user)}, ${quoteString(host)})`));
  const rows = await session.query(
    `WITH RECURSIVE grantee AS (SELECT to_user, to_host FROM mysql.role_edges WHERE (from_user, from_host) IN (${[...names].join(", ")})
      UNION SELECT e.to_user, e.to_host FROM mysql.role_edges e JOIN grantee g ON e.from_user = g.to_user AND e.from_host = g.to_host)
      SELECT to_user user, to_host host FROM grantee`,
    QUERY_TIMEOUT_MS,
  );
  return rows.map(({ user, host }) => ({ user: String(user), host: String(host) }));
}

/** Call this if none of the statements took effect. @throws the server's error */
export async function abandonWithdrawals(session: Session): Promise<void> {
  await session.query("UPDATE porpoise.withdrawal SET pending = 0 WHERE pending", QUERY_TIMEOUT_MS);
}

/**
 * Gives the pending rows a serial, and returns whether there were any. The serial follows the clock, so that it
 * also increases after a restore has taken the table back in time.
 * @throws the server's error
 */
export async function completeWithdrawals(session: Session): Promise<boolean> {
  const [row] = await session
    .query("SELECT MAX(serial) latest, MAX(pending) pending FROM porpoise.withdrawal", QUERY_TIMEOUT_MS)
    .catch(ignoreMissingTable);
  if (Number(row?.["pending"]) !== 1) return false;
  const serial = Math.max(Date.now(), Number(row?.["latest"]) + 1);
  await session.batch(
    [
      `UPDATE porpoise.withdrawal SET serial = ${serial}, pending = 0 WHERE pending`,
      `DELETE FROM porpoise.withdrawal WHERE serial < ${serial - RETENTION_MS}`,
    ],
    QUERY_TIMEOUT_MS,
  );
  return true;
}

/** Returns the rows that this member has applied after the serial. @throws the server's error */
export async function readWithdrawals(session: Session, after: number): Promise<Withdrawal[]> {
  const select = buildSelectWithdrawalsSql(after);
  // A member of a group must not wait for its backlog.
  const [, rows = []] = await session
    .batch([EVENTUAL_CONSISTENCY_SQL, select], QUERY_TIMEOUT_MS)
    .catch(ignoreMissingTable);
  return rows.map(parseWithdrawalRow);
}
