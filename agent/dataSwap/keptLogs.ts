/**
 * Discarded transactions are stored encrypted next to the data directory, and their keys are in that
 * directory's keyring. An in-place restore moves the directory aside and eventually deletes it, so the keys
 * are copied to the restored keyring.
 */
import { KeyringKeeper } from "../../keyring/keeper";
import { encryptionOf, type AgentEnv } from "../env";
import type { Log } from "../log";
import type { SwapOrder } from "./swap";

export async function keepLogKeys(env: AgentEnv, { take }: Pick<SwapOrder, "take">, log: Log): Promise<void> {
  const encryption = encryptionOf(env, () => undefined);
  if (encryption === undefined || take !== "prepared") return;
  const { paths, mysqld: command } = env;
  const keeper = new KeyringKeeper({
    command,
    encryption,
    datadir: paths.datadir,
    log: (text, fields) => log.info(fields ?? {}, text),
  });
  await keeper.keepLogKeysOf(paths.former);
}
