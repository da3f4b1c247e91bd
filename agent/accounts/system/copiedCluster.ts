/**
 * Locks the accounts of a cluster that was created from copies of another's volumes and objects (docs/adr/0117). Its
 * members' volumes may be at different positions, so the leader does this in logged statements. Each member refuses
 * logins until it has applied the last one (withdrawal/guard.ts).
 */
import { LINK_USERNAME } from "../../../api/kinds/reservedNames";
import { decideAccountLocks } from "../../../api/plan/copiedAccounts";
import type { AccountLockScope } from "../../../api/wire/backups";
import { buildLockCopiedAccountsSql } from "../../mysqld/credentials/lockAccounts";
import {
  buildResetRestoredAccountsSql,
  buildUnlockRootAndAppSql,
  SOURCE_CLUSTER_ACCOUNTS_QUERY,
} from "../../mysqld/credentials/restoredAccounts";
import type { MysqldServer } from "../../mysqld/server";
import { listAgentUsernames } from "../../mysqld/sql";
import { buildMarkCopyAsSettledSql } from "../../mysqld/withdrawal/copiedAccounts";
import { beginWithdrawals, completeWithdrawals } from "../../mysqld/withdrawal/table";
import { assertReplicasCanAcknowledge } from "./acknowledged";

/** Long because a backup may block account management statements. */
const QUERY_TIMEOUT_MS = 30_000;
const UNLOCKED_ACCOUNTS_QUERY = "SELECT user user, host host FROM mysql.user WHERE account_locked = 'N'";

/**
 * Does nothing unless the cluster is a copy that has not been settled. After an interruption, the next leader starts again.
 * @param follows the cluster has caught up with a source that replicates its accounts
 * @throws the server's error
 */
export async function settleCopiedCluster(
  server: MysqldServer,
  { follows }: { readonly follows: boolean },
): Promise<void> {
  const { withdrawals, options } = server;
  await withdrawals.checkCopiedAccounts();
  const { copy } = withdrawals;
  if (copy?.isPending !== true) return;
  const { locks } = decideAccountLocks({ follows }, {});
  if (locks) await lockAccounts(server, locks);
  await server.session("provision").query(buildMarkCopyAsSettledSql(copy.id), QUERY_TIMEOUT_MS);
  await withdrawals.checkCopiedAccounts();
  options.log("opened this copy of a cluster to clients", { locked: locks });
}

/** The accounts are also withdrawn, because members that ran before the copy was recognised may have their sessions. */
async function lockAccounts(server: MysqldServer, scope: AccountLockScope): Promise<void> {
  const { rootHosts } = server.options;
  const secrets = await server.options.secrets();
  const session = server.session("provision");
  const former = await session.query(SOURCE_CLUSTER_ACCOUNTS_QUERY, QUERY_TIMEOUT_MS);
  // A link forwards a statement that names any other account.
  const internal = former.filter(({ remote, isLogin }) => Number(remote) !== 1 && Number(isLogin) !== 1);
  const spared = [...listAgentUsernames(secrets), LINK_USERNAME];
  const unlocked = (await session.query(UNLOCKED_ACCOUNTS_QUERY, QUERY_TIMEOUT_MS))
    .map(({ user, host }) => ({ user: String(user), host: String(host), withGrantees: false }))
    .filter(({ user }) => !spared.includes(user));
  await assertReplicasCanAcknowledge(server, session);
  if (unlocked.length > 0) await beginWithdrawals(session, unlocked);
  for (const statement of [
    ...buildLockCopiedAccountsSql(secrets, scope, { isLogged: true }),
    ...buildResetRestoredAccountsSql(secrets, rootHosts, internal),
    ...buildUnlockRootAndAppSql(secrets, rootHosts),
  ]) {
    await assertReplicasCanAcknowledge(server, session);
    await session.query(statement, QUERY_TIMEOUT_MS);
  }
  await completeWithdrawals(session);
  await server.withdrawals.enforce();
}
