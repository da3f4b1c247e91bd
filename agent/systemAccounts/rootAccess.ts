/**
 * Applies `spec.rootAccess` (remoteRoot.ts). The leader creates or removes the account, which replicates to
 * all members. Each member then kills the remaining connections on its own mysqld.
 */
import { errorText } from "../../api/kinds/errorText";
import type { ProvisionedItem } from "../mysqld/accountDigests";
import type { Secrets } from "../mysqld/options";
import { processlistRow } from "../mysqld/processlist";
import {
  decideRemoteRoot,
  FORGET_REMOTE,
  foundRoots,
  leftOver,
  noteOf,
  readDefiner,
  readHostsOf,
  readRemoteRoots,
  remoteRootAccount,
  takeAway,
  type FoundRoot,
} from "./remoteRoot";
import { syncSecret } from "../mysqld/secretSync";
import type { Server } from "../mysqld/server";
import { errorNumber, killOther, type Row } from "../mysqld/session";

const LIMIT_MS = 30_000;

type RootItem = ProvisionedItem & { statements(): readonly string[] };

interface Run {
  read(statement: string): Promise<readonly Row[]>;
  /** Runs a statement whose commit must be acknowledged. */
  change(statement: string): Promise<void>;
}

/**
 * Removes unneeded accounts. Returns the desired account, which the caller provisions if its Secret has
 * changed, or the reason why it cannot be created.
 */
export async function bringRootAccess(
  server: Server,
  secrets: Secrets,
  run: Run,
): Promise<{ readonly accounts: readonly RootItem[]; readonly refused: readonly string[] }> {
  const nothing = { accounts: [], refused: [] };
  const { remoteRoot } = server;
  if (remoteRoot === undefined) return nothing; // No intent has arrived yet.
  const root = remoteRoot ? secrets.root : undefined;
  const found = foundRoots(await run.read(readRemoteRoots(root)));
  const { surplus, place } = decideRemoteRoot(root, found);
  server.isRootTaken = place === "taken";
  for (const one of surplus) await remove(server, one, run);
  if (place !== "ours") await run.read(FORGET_REMOTE);
  if (root === undefined) return nothing;
  if (place === "taken")
    return {
      ...nothing,
      refused: [`${root.username}@% already exists and is not managed by Porpoise, so it was left unchanged`],
    };
  const statements = (): readonly string[] => remoteRootAccount(root, place);
  return { accounts: [{ name: noteOf(root), content: root.password, statements }], refused: [] };
}

async function remove({ options }: Server, account: FoundRoot, { read, change }: Run): Promise<void> {
  const isDefiner = (await read(readDefiner(account))).length > 0;
  if (isDefiner && account.isLocked) return;
  await change(takeAway(account, isDefiner));
  const { user, host } = account;
  const text = isDefiner
    ? "locked the account instead of dropping it, because it is the definer of stored objects"
    : "dropped the account";
  options.log(text, { account: `${user}@${host}` });
}

/** The leader, or replication, has yet to remove the account. */
class NotYet extends Error {}

/**
 * Kills root's remote sessions, which MySQL keeps after the account is dropped. Returns a function that
 * checks immediately.
 */
export function endRemoteRoot(server: Server): () => Promise<void> {
  return syncSecret(
    {
      // Runs once per mysqld process, and whenever remote access is disabled.
      wanted: () => {
        const { remoteRoot, runningPid } = server;
        return Promise.resolve(
          remoteRoot === false && runningPid !== undefined ? `${runningPid}` : undefined,
        );
      },
      apply: () => endLeftOver(server),
      onError(error) {
        // Without an error number, mysqld did not respond because it is starting or has exited.
        if (errorNumber(error) !== undefined)
          server.options.log("failed to kill root's remote connections", { error: errorText(error) });
      },
    },
    server.limits.filesMs,
  );
}

async function endLeftOver(server: Server): Promise<void> {
  const session = server.session("rootAccess");
  const ours = foundRoots(await session.query(readRemoteRoots(undefined), LIMIT_MS));
  if (ours.some(({ isLocked }) => !isLocked)) throw new NotYet();
  const { root } = await server.options.secrets();
  if (root === undefined) return;
  const [hosts = [], list = []] = await session.batch(
    [readHostsOf(root.username), "SHOW PROCESSLIST"],
    LIMIT_MS,
  );
  const others = hosts.map(({ host }) => String(host));
  const left = leftOver(list.map(processlistRow), root.username, others);
  for (const { id } of left) await killOther((sql) => session.query(sql, LIMIT_MS), id);
  if (left.length > 0) server.options.log("killed root's remote connections", { count: left.length });
}
