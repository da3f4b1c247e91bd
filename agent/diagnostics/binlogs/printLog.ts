/**
 * Implements `agent.js binlog FILE | mysqlbinlog -`, which users run in the pod of an encrypted member.
 * `mysqlbinlog` has no keyring, and it cannot fetch discarded binary logs through a server.
 */
import { pipeline } from "node:stream/promises";
import { KeyringManager } from "../../../lib/keyring/manager";
import { streamDecryptedLog } from "../../binlog/copyRanges";
import { buildEncryptionOptions, type AgentEnv } from "../../runtime/env";

/** @throws Error if the member is not encrypted or a key is missing */
export async function printDecryptedBinlog(env: AgentEnv, file: string): Promise<void> {
  const encryption = buildEncryptionOptions(env, () => undefined);
  if (encryption === undefined)
    throw new Error("this member's data is not encrypted; pass the file directly to mysqlbinlog");
  const { mysqldCommand: command, paths } = env;
  const keys = await new KeyringManager({ command, encryption, datadir: paths.datadir }).loadBinlogKeys();
  await pipeline(streamDecryptedLog(file, keys), process.stdout);
}
