/**
 * The option file for a `mysql` client that a user starts in the pod; the container's MYSQL_HOME points to it.
 * In an image without a locale the client would use latin1 and store UTF-8 input double-encoded.
 */
import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { getErrorMessage } from "../../utils/errorMessage";
import { CLIENT_OPTIONS_DIRECTORY } from "../../api/wire/paths";
import type { AgentLogger } from "../runtime/log";

/** The group `[client]` is avoided because mysqlbinlog reads it and rejects this option. */
const CLIENT_OPTIONS = ["mysql", "mysqladmin"]
  .map((program) => `[${program}]\ndefault-character-set = utf8mb4\n`)
  .join("");

/** A failure, such as a full disk on the node, is only logged: it must not keep MySQL from starting. */
export async function writeClientOptions(runDirectory: string, log: AgentLogger): Promise<void> {
  const directory = join(runDirectory, CLIENT_OPTIONS_DIRECTORY);
  try {
    await mkdir(directory, { recursive: true });
    await writeFile(join(directory, "my.cnf"), CLIENT_OPTIONS, { mode: 0o644 });
  } catch (error) {
    log.warn({ error: getErrorMessage(error) }, "failed to write the option file for the mysql client");
  }
}
