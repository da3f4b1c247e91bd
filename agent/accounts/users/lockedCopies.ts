/** Reports the accounts that came with restored or cloned data, until none of them is locked (docs/adr/0117). */
import { isStreamingUsername } from "../../../api/mysql/binlogAccount";
import { CLOSED_ATTRIBUTE, COPIED_ATTRIBUTE } from "../../../api/mysql/initialData";
import { MAX_LOCKED_ACCOUNTS, type LockedAccounts } from "../../../api/wire/lockedAccounts";
import { getErrorMessage } from "../../../utils/errorMessage";
import { limitLockWaits } from "../../mysqld/connections/briefLockWaits";
import { isStatementRejected, type SqlRow } from "../../mysqld/connections/session";
import { formatAccountList } from "../../mysqld/credentials/accountPolicies";
import { CLEAR_COPIED_CLAUSE } from "../../mysqld/credentials/lockAccounts";
import type { MysqldServer } from "../../mysqld/server";
import { pollOnSharedTimer } from "../../runtime/pollTimer";
import type { LeadershipEpoch } from "../../topology/member";
import { assertReplicasCanAcknowledge } from "../system/acknowledged";
import { ACCOUNT_OWNER_ATTRIBUTE } from "./mysqlAccounts";

const POLL_INTERVAL_MS = 2_000;
/** Each reading scans mysql.user. */
const READ_INTERVAL_MS = 5_000;

const SELECT_COPIES_SQL = `SELECT user user, host host, account_locked locked, LEFT(User_attributes->>'$.metadata.${ACCOUNT_OWNER_ATTRIBUTE}', 320) owner FROM mysql.user
  WHERE User_attributes->'$.metadata.${COPIED_ATTRIBUTE}' IS NOT NULL AND User_attributes->'$.metadata.${CLOSED_ATTRIBUTE}' IS NULL ORDER BY user, host`;

interface Reading {
  readonly accounts: LockedAccounts;
  readonly term: LeadershipEpoch;
  readonly copyId: string | undefined;
  readonly executedGtids: string;
  readonly atMs: number;
}

/**
 * Returns a function that gives the latest reading of this term. Accounts are locked only before a cluster opens
 * or gets a copy ID, so a primary that finds none sends no further statement.
 * @param readExecutedGtids returns undefined while mysqld does not respond
 */
export function watchLockedCopies(
  server: MysqldServer,
  openTerm: () => LeadershipEpoch | undefined,
  readExecutedGtids: () => string | undefined,
): () => LockedAccounts | undefined {
  let last: Reading | undefined;
  let isReading = false;
  const getCurrent = (): Reading | undefined =>
    last?.term === openTerm() && last?.copyId === server.withdrawals.copy?.id ? last : undefined;
  pollOnSharedTimer(() => {
    const [term, executedGtids, atMs] = [openTerm(), readExecutedGtids(), performance.now()];
    if (server.withdrawals.copy?.isPending) return;
    if (isReading || term === undefined || executedGtids === undefined) return;
    const known = getCurrent();
    if (known && (known.accounts.length === 0 || known.executedGtids === executedGtids)) return;
    if (known && atMs - known.atMs < READ_INTERVAL_MS) return;
    isReading = true;
    const copyId = server.withdrawals.copy?.id;
    void readLockedCopies(server)
      .then((accounts) => (last = { accounts, term, copyId, executedGtids, atMs }))
      .catch((error: unknown) => {
        // Without an error number, mysqld did not respond or the replicas cannot acknowledge yet.
        if (isStatementRejected(error))
          server.options.log("failed to check the copied accounts", { error: getErrorMessage(error) });
      })
      .finally(() => (isReading = false));
  }, POLL_INTERVAL_MS);
  return () => getCurrent()?.accounts;
}

/** An account that an administrator has unlocked loses its attribute, so that a later lock is not mistaken for ours. */
async function readLockedCopies(server: MysqldServer): Promise<LockedAccounts> {
  // A timeout would also abort the statement that this one waits for.
  const session = server.session("provision");
  const rows = await session.query(SELECT_COPIES_SQL);
  const unlocked = rows.filter(({ locked }) => locked === "N");
  if (unlocked.length > 0) {
    await assertReplicasCanAcknowledge(server, session);
    await limitLockWaits(session).query(`ALTER USER ${formatAccountList(unlocked)} ${CLEAR_COPIED_CLAUSE}`);
  }
  return rows
    .filter(({ user, locked }) => locked === "Y" && !isStreamingUsername(String(user)))
    .slice(0, MAX_LOCKED_ACCOUNTS)
    .map(parseLockedAccount);
}

const parseLockedAccount = ({ user, host, owner }: SqlRow): LockedAccounts[number] => ({
  user: String(user),
  host: String(host),
  ...(typeof owner === "string" && { formerOwner: owner }),
});
