/**
 * Locks the accounts of a cluster that was created from copies of another's volumes and objects (docs/adr/0117). Its
 * members' volumes may be at different positions, so the leader does this in logged statements. Each member refuses
 * logins until it has applied the last one (withdrawal/guard.ts).
 */
import { decideAccountLocks } from "../../../api/plan/copiedAccounts";
import type { AccountLockScope } from "../../../api/wire/backups";
import { buildLockCopiedAccountsSql } from "../../mysqld/credentials/lockAccounts";
import {
  buildResetRestoredAccountsSql,
  buildUnlockRootAndAppSql,
  SOURCE_CLUSTER_ACCOUNTS_QUERY,
} from "../../mysqld/credentials/restoredAccounts";
import type { MysqldServer } from "../../mysqld/server";
import { buildMarkCopyAsSettledSql } from "../../mysqld/withdrawal/copiedAccounts";
import { assertReplicasCanAcknowledge } from "./acknowledged";

/** Long because a backup may block account management statements. */
const QUERY_TIMEOUT_MS = 30_000;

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
  const session = server.session("provision");
  const { locks } = decideAccountLocks({ follows }, {});
  for (const statement of locks ? await buildLockSql(server, locks) : []) {
    await assertReplicasCanAcknowledge(server, session);
    await session.query(statement, QUERY_TIMEOUT_MS);
  }
  await session.query(buildMarkCopyAsSettledSql(copy.id), QUERY_TIMEOUT_MS);
  await withdrawals.checkCopiedAccounts();
  options.log("opened this copy of a cluster to clients", { locked: locks });
}

async function buildLockSql(server: MysqldServer, scope: AccountLockScope): Promise<string[]> {
  const { rootHosts } = server.options;
  const secrets = await server.options.secrets();
  const former = await server.session("provision").query(SOURCE_CLUSTER_ACCOUNTS_QUERY, QUERY_TIMEOUT_MS);
  // A link forwards a statement that names any other account.
  const internal = former.filter(({ remote, isLogin }) => Number(remote) !== 1 && Number(isLogin) !== 1);
  return [
    ...buildLockCopiedAccountsSql(secrets, scope, { isLogged: true }),
    ...buildResetRestoredAccountsSql(secrets, rootHosts, internal),
    ...buildUnlockRootAndAppSql(secrets, rootHosts),
  ];
}
