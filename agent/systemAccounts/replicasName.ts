/**
 * Of several accounts of one name MySQL takes the one with the narrowest host. So an account with the
 * replicas' name and the host 10.% takes the place of theirs: no replica gets in any more, and no commit is
 * acknowledged. Whoever may make accounts can make that one; the leader drops it.
 */
import { escape } from "mysql2";
import { errorText } from "../../api/kinds/errorText";
import type { Epoch } from "../topology/member";
import { syncSecret } from "../mysqld/secretSync";
import type { Server } from "../mysqld/server";
import type { Row } from "../mysqld/session";
import { nudge, readmitAddress, replicationAccount } from "../mysqld/sql";

const LIMIT_MS = 30_000;

/** Not those by which a leader excludes a member (verbs/exclude.ts): they are locked, and name it. */
export const readRivals = (username: string): string =>
  `SELECT host host FROM mysql.user WHERE user = ${escape(username)} AND host <> '%' AND (account_locked = 'N' OR User_attributes->>'$.metadata.comment' IS NULL)`;

/** Dropped here alone, so that replicas get in; they have these accounts yet. */
const owed = new WeakMap<Server, Set<string>>();

/** `run`: without the binary log. */
export async function dropRivals(
  server: Server,
  { username, rivals }: { readonly username: string; readonly rivals: readonly Row[] },
  run: (statements: readonly string[]) => Promise<unknown>,
): Promise<void> {
  const hosts = rivals.map(({ host }) => String(host));
  if (hosts.length === 0) return;
  owed.set(server, new Set([...(owed.get(server) ?? []), ...hosts]));
  await run(hosts.map((host) => readmitAddress(username, host)));
  server.options.log("accounts with the replicas' name dropped", { username, hosts });
}

/** A row of its own (monitor.ts, mark.ts). */
const SLOT = 102;
const PROOF_MS = 2_000;

/** Looks as long as this member leads. */
export function keepReplicasName(server: Server, openTerm: () => Epoch | undefined): void {
  const session = () => server.session("replicasName");
  // The same account may be there again before a look has found none.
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
        // While such a statement waits for its acknowledgement no replica can log in: a row that was
        // acknowledged shows that one is there.
        await session().query(nudge(SLOT), PROOF_MS);
        for (const host of owed.get(server) ?? [])
          await session().query(readmitAddress(found.username, host), LIMIT_MS);
        owed.delete(server);
        drops += 1;
      },
      onError: (error) =>
        server.options.log("accounts with the replicas' name are on replicas yet", {
          error: errorText(error),
        }),
    },
    server.limits.filesMs,
  );
}
