/**
 * Kills the dump threads left by members that repointed here for a switchover that was then cancelled. mysqld
 * notices that they are gone only when it has something to send. If semi-sync is enabled before that, the
 * barrier's acknowledgement is read a second late (mysql.md, Lost acknowledgements).
 */
import {
  parseProcesslistRow,
  isBinlogDumpThread,
  type ProcesslistRow,
} from "../../../mysqld/clients/processlist";
import { killMysqlConnection } from "../../../mysqld/connections/session";
import { getReplicationAccount } from "../../../mysqld/sql";
import { sleep } from "../../../runtime/sleep";
import type { MysqldActionContext } from "./context";

const POLL_MS = 2;
/** The wait is short because writers are blocked, and a remaining thread costs only time. */
const TIMEOUT_MS = 200;

/**
 * Call this before any member follows in this term. A member that was still connected reconnects
 * automatically.
 */
export async function killStaleDumpThreads({ server, query }: MysqldActionContext): Promise<void> {
  const list = async (): Promise<ProcesslistRow[]> =>
    (await query("SHOW PROCESSLIST")).map(parseProcesslistRow);
  const { username } = getReplicationAccount(await server.options.secrets());
  const ids = (await list())
    .filter((row) => row.user === username && isBinlogDumpThread(row))
    .map(({ id }) => id);
  if (ids.length === 0) return;
  for (const id of ids) await killMysqlConnection(query, id);
  const until = performance.now() + TIMEOUT_MS;
  while ((await list()).some(({ id }) => ids.includes(id)) && performance.now() < until) await sleep(POLL_MS);
}
