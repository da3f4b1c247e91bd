/** The startup step that gives restored data the accounts and passwords of this cluster. */
import { errorText } from "../../api/kinds/errorText";
import { digestState, readDigests } from "./accountDigests";
import { isDictionaryPlain } from "./encryptData";
import { forgetAccounts, keptAccounts, keptAccountsFile } from "./keptAccounts";
import { presentAccounts, READ_FORMER, repairAccounts } from "./restoredAccounts";
import type { Server } from "./server";
import { unlogged } from "./unlogged";

/** Whether the volume's record says that the data still have the accounts of a backup. */
export const isFromRestore = ({ options: { host } }: Server): boolean =>
  host.restored || host.host.oldAccounts === true;

/** @param hasServed the cluster has already used these data. @throws the server's error */
export async function takeOverAccounts(server: Server, hasServed: boolean): Promise<void> {
  const { host, paths } = server.options;
  if (!isFromRestore(server)) {
    if (hasServed && server.keyring && (await isDictionaryPlain(server.session("control"))))
      await repairSkippedTakeOver(server);
    return;
  }
  await (hasServed ? repairSkippedTakeOver(server) : replaceAccounts(server));
  await forgetAccounts(paths);
  const { oldAccounts, ...record } = host.host;
  if (oldAccounts) await host.saveHost(record);
}

/** Runs on the first member only. The others copy the result with the data. */
async function replaceAccounts(server: Server): Promise<void> {
  const { secrets, rootHosts, log } = server.options;
  await applyKeptAccounts(server);
  const former = await server.session("control").query(READ_FORMER);
  await unlogged(server, presentAccounts(await secrets(), rootHosts, former));
  log("applied this cluster's accounts to the restored data", { former });
}

/** Runs after an in-place restore. Skipping it would bring back dropped accounts and replaced passwords. */
async function applyKeptAccounts(server: Server): Promise<void> {
  const { secrets, paths } = server.options;
  const query = (statement: string) => server.session("control").query(statement);
  try {
    const statements = await keptAccounts({ query, secrets: await secrets(), datadir: paths.datadir });
    if (statements.length > 0) await unlogged(server, statements);
  } catch (cause) {
    const remedy = `To start with the accounts of the backup instead, delete ${keptAccountsFile(paths)} in the pod`;
    throw new Error(`${errorText(cause)}. ${remedy}`, { cause });
  }
}

/**
 * An earlier release opened the data without this step. Accounts kept from before an in-place restore are
 * not applied now: that would undo later changes, on this member only.
 */
async function repairSkippedTakeOver(server: Server): Promise<void> {
  const { rootHosts, log } = server.options;
  const secrets = await server.options.secrets();
  const session = server.session("control");
  const agent = { name: `system:${secrets.system.username}`, content: secrets.system.password };
  const isProvisioned = (await digestState(await session.query(readDigests(agent)), agent)) !== "missing";
  const former = await session.query(READ_FORMER);
  await unlogged(server, repairAccounts(secrets, rootHosts, { former, isProvisioned }));
  log("repaired the administrative accounts after an incomplete startup; review the other accounts", {
    former,
  });
}
