/** The startup step that gives restored data the accounts and passwords of this cluster. */
import { readFile } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import type { AccountLockScope, RestoredDataMarker } from "../../../api/wire/backups";
import { EXTERNAL_SERVER_ID } from "../../../api/wire/externalServer";
import { POD_PATHS } from "../../../api/wire/paths";
import { getErrorMessage } from "../../../utils/errorMessage";
import { compareAccountDigests, buildAccountDigestsQuery } from "./accountDigests";
import { isMysqlTablespaceUnencrypted } from "../storage/encryptData";
import {
  areAccountsOutdated,
  deletePreservedAccounts,
  loadPreservedAccountsSql,
  getPreservedAccountsPath,
} from "./preservedAccounts";
import {
  buildResetAfterPreservationSql,
  buildResetRestoredAccountsSql,
  buildUnlockRootAndAppSql,
  SOURCE_CLUSTER_ACCOUNTS_QUERY,
  buildRepairRestoredAccountsSql,
} from "./restoredAccounts";
import type { MysqldServer } from "../server";
import { runUnloggedOnFencedServer } from "../connections/unlogged";
import { MARK_ACCOUNTS_AS_COPIED_SQL } from "../withdrawal/copiedAccounts";

/** Whether the volume's record says that the data still have the accounts of a backup. */
export const hasAccountsFromBackup = ({ options: { hostState } }: MysqldServer): boolean =>
  hostState.isRestored || hostState.bootRecord.hasRestoredPasswords === true;

/** @param hasServed the cluster has already used these data. @throws the server's error */
export async function takeOverRestoredAccounts(server: MysqldServer, hasServed: boolean): Promise<void> {
  const { hostState, paths } = server.options;
  if (!hasAccountsFromBackup(server)) {
    if (hasServed && server.keyring && (await isMysqlTablespaceUnencrypted(server.session("control"))))
      await repairSkippedTakeOver(server);
    return;
  }
  await (hasServed ? repairSkippedTakeOver(server) : replaceAccounts(server));
  await deletePreservedAccounts(paths);
  const { hasRestoredPasswords, ...record } = hostState.bootRecord;
  if (hasRestoredPasswords) await hostState.saveHost(record);
}

/** Runs on the first member only. The others copy the result with the data. */
async function replaceAccounts(server: MysqldServer): Promise<void> {
  const { rootHosts, log } = server.options;
  const secrets = await server.options.secrets();
  if (await applyPreservedAccounts(server)) {
    await runUnloggedOnFencedServer(server, buildResetAfterPreservationSql(secrets));
    return log("applied the current accounts to the restored data");
  }
  const former = await server.session("control").query(SOURCE_CLUSTER_ACCOUNTS_QUERY);
  const locked = await readAccountLockScope(server);
  const awaitsSource = await mustAwaitSource(server);
  await runUnloggedOnFencedServer(server, [
    ...buildResetRestoredAccountsSql(secrets, rootHosts, former, {
      follows: !locked && (await isSourceCopy(server)),
    }),
    ...(locked ? buildUnlockRootAndAppSql(secrets, rootHosts) : []),
    ...(awaitsSource ? [MARK_ACCOUNTS_AS_COPIED_SQL] : []),
  ]);
  log("applied this cluster's accounts to the restored data", { former, locked });
}

/**
 * Returns the accounts that must be locked when mysqld starts: those that an in-place restore has yet to replace, or
 * those that a new cluster has copied. @throws Error if the restore's marker cannot be read
 */
export async function readAccountLockScope({
  options: { hostState, paths },
}: MysqldServer): Promise<AccountLockScope | undefined> {
  if (hostState.bootRecord.hasRestoredPasswords === true && (await areAccountsOutdated(paths))) return "all";
  return hostState.isRestored ? (await readMarker(paths)).locks : undefined;
}

/** Whether the data is a new replica cluster's, and older than its source's. @throws as `readAccountLockScope` */
export const mustAwaitSource = async ({ options: { hostState, paths } }: MysqldServer): Promise<boolean> =>
  hostState.isRestored && (await readMarker(paths)).awaitsSource === true;

/** Whether the data was copied from the cluster that this one replicates from, for a bootstrap or a rejoin. */
async function isSourceCopy({
  options: { hostState, paths },
  sourceCluster,
}: MysqldServer): Promise<boolean> {
  if (hostState.isRestored) return (await readMarker(paths)).follows === true;
  return sourceCluster !== undefined && sourceCluster.clusterId !== EXTERNAL_SERVER_ID;
}

async function readMarker({ datadir }: { readonly datadir: string }): Promise<RestoredDataMarker> {
  const text = await readFile(join(dirname(datadir), basename(POD_PATHS.restored)), "utf8");
  return JSON.parse(text) as RestoredDataMarker;
}

/**
 * Runs after an in-place restore. Skipping it would bring back dropped accounts and replaced passwords.
 * Returns false if no accounts were saved.
 */
async function applyPreservedAccounts(server: MysqldServer): Promise<boolean> {
  const { secrets, paths } = server.options;
  const query = (statement: string) => server.session("control").query(statement);
  try {
    const context = { query, secrets: await secrets(), datadir: paths.datadir };
    const statements = await loadPreservedAccountsSql(context);
    if (statements.length > 0) await runUnloggedOnFencedServer(server, statements);
    return statements.length > 0;
  } catch (cause) {
    const remedy = `To start with the accounts of the backup instead, which are then locked, delete ${getPreservedAccountsPath(paths)} in the pod`;
    throw new Error(`${getErrorMessage(cause)}. ${remedy}`, { cause });
  }
}

/**
 * An earlier release opened the data without this step. Accounts kept from before an in-place restore are
 * not applied now: that would undo later changes, on this member only.
 */
async function repairSkippedTakeOver(server: MysqldServer): Promise<void> {
  const { rootHosts, log } = server.options;
  const secrets = await server.options.secrets();
  const session = server.session("control");
  const agent = { name: `system:${secrets.system.username}`, content: secrets.system.password };
  const isProvisioned =
    (await compareAccountDigests(await session.query(buildAccountDigestsQuery(agent)), agent)) !== "missing";
  const sourceAccounts = await session.query(SOURCE_CLUSTER_ACCOUNTS_QUERY);
  await runUnloggedOnFencedServer(
    server,
    buildRepairRestoredAccountsSql(secrets, rootHosts, { sourceAccounts, isProvisioned }),
  );
  log("repaired the administrative accounts after an incomplete startup; review the other accounts", {
    former: sourceAccounts,
  });
}
