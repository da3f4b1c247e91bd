/**
 * Among accounts with the same user name, MySQL picks the one with the most specific host. An account with
 * the replication user's name and the host 10.% therefore shadows the real one: replicas cannot log in, and
 * no commit is acknowledged. Anyone with CREATE USER can create such an account, so the leader drops it.
 */
import { escape } from "mysql2";
import { errorText } from "../../api/kinds/errorText";
import type { Epoch } from "../topology/member";
import { syncSecret } from "../mysqld/secretSync";
import type { Server } from "../mysqld/server";
import type { Row } from "../mysqld/session";
import { nudge, readmitAddress, replicationAccount } from "../mysqld/sql";

const LIMIT_MS = 30_000;

/**
 * Ignores the accounts that a leader uses to exclude a member (verbs/exclude.ts), which are locked and name
 * the member in their comment.
 */
export const readRivals = (username: string): string =>
  `SELECT host host FROM mysql.user WHERE user = ${escape(username)} AND host <> '%' AND (account_locked = 'N' OR User_attributes->>'$.metadata.comment' IS NULL)`;

/**
 * Hosts whose accounts were dropped only on the leader, to let the replicas log in. The replicas still have
 * them.
 */
const owed = new WeakMap<Server, Set<string>>();

/** `run` must execute the statements without binary logging. */
export async function dropRivals(
  server: Server,
  { username, rivals }: { readonly username: string; readonly rivals: readonly Row[] },
  run: (statements: readonly string[]) => Promise<unknown>,
): Promise<void> {
  const hosts = rivals.map(({ host }) => String(host));
  if (hosts.length === 0) return;
  owed.set(server, new Set([...(owed.get(server) ?? []), ...hosts]));
  await run(hosts.map((host) => readmitAddress(username, host)));
  server.options.log("dropped accounts that shadowed the replication account", { username, hosts });
}

/** This module's own row in the nudge table (monitor.ts and mark.ts use others). */
const SLOT = 102;
const PROOF_MS = 2_000;

/** Checks periodically while this member is the leader. */
export function keepReplicasName(server: Server, openTerm: () => Epoch | undefined): void {
  const session = () => server.session("replicasName");
  // The counter forces a new run if the same account is recreated before a check has seen it gone.
  let drops = 0;
  const find = async () => {
    const { username } = replicationAccount(await server.options.secrets());
    return { username, rivals: await session().query(readRivals(username), LIMIT_MS) };
  };
  syncSecret(
    {
      async wanted() {
        const term = openTerm();
        if (term === undefined) return undefined;
        const { rivals } = await find();
        const hosts = [...rivals.map(({ host }) => String(host)), ...(owed.get(server) ?? [])];
        return hosts.length === 0 ? undefined : JSON.stringify([term, drops, ...new Set(hosts)]);
      },
      async apply() {
        const found = await find();
        await dropRivals(server, found, (statements) =>
          server.session("admission").batch(["SET SESSION sql_log_bin=0", ...statements], LIMIT_MS),
        );
        // No replica can log in while DROP USER waits for its acknowledgement, so first verify with an
        // acknowledged write that one is connected.
        await session().query(nudge(SLOT), PROOF_MS);
        for (const host of owed.get(server) ?? [])
          await session().query(readmitAddress(found.username, host), LIMIT_MS);
        owed.delete(server);
        drops += 1;
      },
      onError: (error) =>
        server.options.log(
          "failed to drop the accounts that shadow the replication account on the replicas",
          {
            error: errorText(error),
          },
        ),
    },
    server.limits.filesMs,
  );
}
