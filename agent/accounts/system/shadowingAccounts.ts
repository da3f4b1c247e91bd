/**
 * Among accounts with the same user name, MySQL picks the one with the most specific host. An account with
 * the replication user's name and the host 10.% therefore shadows the real one: replicas cannot log in, and
 * no commit is acknowledged. Anyone with CREATE USER can create such an account, so the leader drops it.
 */
import { quoteString } from "../../../api/mysql/quote";
import { getErrorMessage } from "../../../utils/errorMessage";
import type { LeadershipEpoch } from "../../topology/member";
import { syncSecretToMysqld } from "../../mysqld/credentials/secretSync";
import type { MysqldServer } from "../../mysqld/server";
import type { SqlRow } from "../../mysqld/connections/session";
import { buildSemiSyncNudgeSql, buildReadmitAddressSql, getReplicationAccount } from "../../mysqld/sql";

const QUERY_TIMEOUT_MS = 30_000;

/**
 * Ignores the accounts that a leader uses to exclude a member (actions/exclude.ts), which are locked and name
 * the member in their comment.
 */
export const buildFindShadowingAccountsSql = (username: string): string =>
  `SELECT host host FROM mysql.user WHERE user = ${quoteString(username)} AND host <> '%' AND (account_locked = 'N' OR User_attributes->>'$.metadata.comment' IS NULL)`;

/**
 * Hosts whose accounts were dropped only on the leader, to let the replicas log in. The replicas still have
 * them.
 */
const pendingReplicatedDrops = new WeakMap<MysqldServer, Set<string>>();

/** `run` must execute the statements without binary logging. */
export async function dropShadowingAccountsLocally(
  server: MysqldServer,
  {
    username,
    shadowingAccounts,
  }: { readonly username: string; readonly shadowingAccounts: readonly SqlRow[] },
  run: (statements: readonly string[]) => Promise<unknown>,
): Promise<void> {
  const hosts = shadowingAccounts.map(({ host }) => String(host));
  if (hosts.length === 0) return;
  pendingReplicatedDrops.set(server, new Set([...(pendingReplicatedDrops.get(server) ?? []), ...hosts]));
  await run(hosts.map((host) => buildReadmitAddressSql(username, host)));
  server.options.log("dropped accounts that shadowed the replication account", { username, hosts });
}

/** This module's own row in the nudge table (monitor.ts and mark.ts use others). */
const SLOT = 102;
const ACKNOWLEDGEMENT_TIMEOUT_MS = 2_000;

/** Checks periodically while this member is the leader. */
export function watchForShadowingAccounts(
  server: MysqldServer,
  openTerm: () => LeadershipEpoch | undefined,
): void {
  const session = () => server.session("replicasName");
  // The counter forces a new run if the same account is recreated before a check has seen it gone.
  let drops = 0;
  const find = async () => {
    const { username } = getReplicationAccount(await server.options.secrets());
    return {
      username,
      shadowingAccounts: await session().query(buildFindShadowingAccountsSql(username), QUERY_TIMEOUT_MS),
    };
  };
  syncSecretToMysqld(
    {
      async readDesiredDigest() {
        const term = openTerm();
        if (term === undefined) return undefined;
        const { shadowingAccounts } = await find();
        const hosts = [
          ...shadowingAccounts.map(({ host }) => String(host)),
          ...(pendingReplicatedDrops.get(server) ?? []),
        ];
        return hosts.length === 0 ? undefined : JSON.stringify([term, drops, ...new Set(hosts)]);
      },
      async apply() {
        const found = await find();
        await dropShadowingAccountsLocally(server, found, (statements) =>
          server.session("admission").batch(["SET SESSION sql_log_bin=0", ...statements], QUERY_TIMEOUT_MS),
        );
        // No replica can log in while DROP USER waits for its acknowledgement, so first verify with an
        // acknowledged write that one is connected.
        await session().query(buildSemiSyncNudgeSql(SLOT), ACKNOWLEDGEMENT_TIMEOUT_MS);
        for (const host of pendingReplicatedDrops.get(server) ?? [])
          await session().query(buildReadmitAddressSql(found.username, host), QUERY_TIMEOUT_MS);
        pendingReplicatedDrops.delete(server);
        drops += 1;
      },
      onError: (error) =>
        server.options.log(
          "failed to drop the accounts that shadow the replication account on the replicas",
          { error: getErrorMessage(error) },
        ),
    },
    server.limits.secretPollMs,
  );
}
