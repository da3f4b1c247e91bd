/**
 * Discarded transactions are stored encrypted next to the data directory, and their keys are in that
 * directory's keyring. An in-place restore moves the directory aside and eventually deletes it, so the keys
 * are copied to the restored keyring.
 */
import { INACTIVE_DATA } from "../../../api/wire/restore";
import { KeyringManager } from "../../../lib/keyring/manager";
import { buildEncryptionOptions, type AgentEnv } from "../../runtime/env";
import type { AgentLogger } from "../../runtime/log";
import type { DataSwapRequest } from "./swap";

export async function preserveDiscardedLogKeys(
  env: AgentEnv,
  { take }: Pick<DataSwapRequest, "take">,
  log: AgentLogger,
): Promise<void> {
  const encryption = buildEncryptionOptions(env, () => undefined);
  if (encryption === undefined || take !== INACTIVE_DATA.restored) return;
  const { paths, mysqldCommand: command } = env;
  const keyringManager = new KeyringManager({
    command,
    encryption,
    datadir: paths.datadir,
    log: (text, fields) => log.info(fields ?? {}, text),
  });
  await keyringManager.importBinlogKeys(paths.formerDatadir);
}
