/**
 * Records whether a cluster still has accounts that their source may have withdrawn (docs/adr/0117). The rows reach every
 * member of the cluster, but links do not forward changes of their table.
 */
import { quoteString } from "../../../api/mysql/quote";
import { isStatementRejected, type MysqlSession } from "../connections/session";
import { EVENTUAL_CONSISTENCY_SQL } from "../sql";

const QUERY_TIMEOUT_MS = 10_000;
/** A new replica cluster has this row until it has caught up. */
const NAME = "'copied accounts'";
/** A copy of a cluster gets this row, with its copy ID, when its accounts have been locked or have caught up. */
export const SETTLED_COPY_NAME = "'settled copy'";

export const MARK_ACCOUNTS_AS_COPIED_SQL = `REPLACE INTO porpoise.account (name, salt, digest) VALUES (${NAME}, '', '')`;
export const MARK_ACCOUNTS_AS_CURRENT_SQL = `DELETE FROM porpoise.account WHERE name = ${NAME}`;

export const buildMarkCopyAsSettledSql = (copyId: string): string =>
  `REPLACE INTO porpoise.account (name, salt, digest) VALUES (${SETTLED_COPY_NAME}, '', ${quoteString(copyId)})`;

export const buildIsCopyPendingSql = (copyId: string): string =>
  `NOT EXISTS (SELECT 1 FROM porpoise.account WHERE name = ${SETTLED_COPY_NAME} AND digest = ${quoteString(copyId)})`;

export interface CopiedAccountsState {
  readonly awaitsSource: boolean;
  readonly isCopyPending: boolean;
}

/** Returns undefined if the table is damaged. @throws Error if mysqld does not respond */
export async function readCopiedAccountsState(
  session: Pick<MysqlSession, "batch">,
  copyId: string | undefined,
): Promise<CopiedAccountsState | undefined> {
  try {
    const isPending = copyId === undefined ? "FALSE" : buildIsCopyPendingSql(copyId);
    const select = `SELECT EXISTS (SELECT 1 FROM porpoise.account WHERE name = ${NAME}) awaits, ${isPending} pending`;
    const [, [row] = []] = await session.batch([EVENTUAL_CONSISTENCY_SQL, select], QUERY_TIMEOUT_MS);
    return { awaitsSource: Number(row?.["awaits"]) === 1, isCopyPending: Number(row?.["pending"]) === 1 };
  } catch (error) {
    if (isStatementRejected(error)) return undefined;
    throw error;
  }
}
