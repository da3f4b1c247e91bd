/**
 * Members turned to this one for a hand-over, and left again when the turn was called off. mysqld notices
 * that only when it has something to send them. If semi-sync goes on before, the barrier's acknowledgement is
 * read a second late (mysql.md, Lost acknowledgements).
 */
import { processlistRow, sendsLog, type ProcesslistRow } from "../../mysqld/processlist";
import { killOther } from "../../mysqld/session";
import { replicationAccount } from "../../mysqld/sql";
import { sleep } from "../../sleep";
import type { VerbContext } from "./context";

const POLL_MS = 2;
/** Writers wait, and a thread that stays costs time alone. */
const LIMIT_MS = 200;

/** Before any member follows in this term. One that is still connected connects again by itself. */
export async function endDumpThreads({ server, query }: VerbContext): Promise<void> {
  const list = async (): Promise<ProcesslistRow[]> => (await query("SHOW PROCESSLIST")).map(processlistRow);
  const { username } = replicationAccount(await server.options.secrets());
  const ids = (await list()).filter((row) => row.user === username && sendsLog(row)).map(({ id }) => id);
  if (ids.length === 0) return;
  for (const id of ids) await killOther(query, id);
  const until = performance.now() + LIMIT_MS;
  while ((await list()).some(({ id }) => ids.includes(id)) && performance.now() < until) await sleep(POLL_MS);
}
