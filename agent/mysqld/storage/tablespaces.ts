/** Observes which tablespaces of an encrypted member are stored in plain text. */
import { getErrorMessage } from "../../../utils/errorMessage";
import type { TablespaceEncryption } from "../../../api/wire/memberStatus";
import type { MysqldServer } from "../server";
import type { MysqlSession } from "../connections/session";

const MAX_EXAMPLES = 5;
const TIMEOUT_MS = 120_000;
/** The query visits every data file, so the pause after it is at least this multiple of its duration. */
const PAUSE_FACTOR = 50;

/** New tables in these databases would be plain. MySQL does not allow altering its own databases. */
export const PLAIN_DATABASES =
  "information_schema.schemata WHERE default_encryption = 'NO' AND schema_name NOT IN ('mysql', 'information_schema', 'performance_schema')";

/**
 * MySQL cannot encrypt the system tablespace, so a table in the system tablespace is listed
 * under its own name. Undo tablespaces follow innodb_undo_log_encrypt, which is on the command line.
 */
const PLAIN_TABLESPACES = `SELECT name name FROM information_schema.innodb_tablespaces WHERE encryption = 'N' AND space_type IN ('General', 'Single')
  UNION ALL SELECT name FROM information_schema.innodb_tables WHERE space_type = 'System' AND name LIKE '%/%'
  UNION ALL SELECT CONCAT(schema_name, '/*') COLLATE utf8mb3_general_ci FROM ${PLAIN_DATABASES}`;

/** @throws the server's error */
export async function readTablespaceEncryption(
  session: Pick<MysqlSession, "query">,
  timeoutMs?: number,
): Promise<TablespaceEncryption> {
  const names = (await session.query(PLAIN_TABLESPACES, timeoutMs)).map(({ name }) => String(name));
  return { plain: names.length, examples: names.sort().slice(0, MAX_EXAMPLES) };
}

/** Keeps `server.tablespaces` current for as long as the agent runs. */
export function watchTablespaceEncryption(server: MysqldServer, isResponsive: () => boolean): void {
  const poll = async (): Promise<void> => {
    const startedAt = performance.now();
    try {
      if (isResponsive())
        server.tablespaces = await readTablespaceEncryption(server.session("tablespaces"), TIMEOUT_MS);
      if (server.tablespaces?.plain === 0) server.encryptionError = undefined;
    } catch (error) {
      // A finding stays until it is disproved, but a good result is no longer known to hold.
      if (server.tablespaces?.plain === 0) server.tablespaces = undefined;
      server.options.log("failed to read the encryption status of the tablespaces", {
        error: getErrorMessage(error),
      });
    }
    const { secretPollMs, driftCheckMs } = server.limits;
    const pauseMs = server.tablespaces === undefined ? secretPollMs : driftCheckMs;
    setTimeout(() => void poll(), Math.max(pauseMs, PAUSE_FACTOR * (performance.now() - startedAt))).unref();
  };
  setTimeout(() => void poll(), server.limits.secretPollMs).unref();
}
