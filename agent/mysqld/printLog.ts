/**
 * Implements `agent.js binlog FILE | mysqlbinlog -`, which users run in the pod of an encrypted member.
 * `mysqlbinlog` has no keyring, and it cannot fetch discarded binary logs through a server.
 */
import { pipeline } from "node:stream/promises";
import { KeyringKeeper } from "../../keyring/keeper";
import { clearLog } from "../binlog/copyRanges";
import { encryptionOf, type AgentEnv } from "../env";

/** @throws Error if the member is not encrypted or a key is missing */
export async function printLog(env: AgentEnv, file: string): Promise<void> {
  const encryption = encryptionOf(env, () => undefined);
  if (encryption === undefined)
    throw new Error("this member's data is not encrypted; pass the file directly to mysqlbinlog");
  const { mysqld: command, paths } = env;
  const keys = await new KeyringKeeper({ command, encryption, datadir: paths.datadir }).logKeys();
  await pipeline(clearLog(file, keys), process.stdout);
}
