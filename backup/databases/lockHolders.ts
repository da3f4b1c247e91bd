/** Describes the transactions that block a database swap. */
import type { Ask } from "./primary";
import { listed } from "./programs";

const holders = (databases: readonly string[]): string =>
  `SELECT t.processlist_id id, t.processlist_user user, t.processlist_host host, MIN(CONCAT(m.object_schema, '.', m.object_name)) what
   FROM performance_schema.metadata_locks m JOIN performance_schema.threads t ON t.thread_id = m.owner_thread_id
   WHERE m.object_type = 'TABLE' AND m.lock_status = 'GRANTED' AND t.processlist_id <> CONNECTION_ID()
     AND m.object_schema IN (${listed(databases)})
   GROUP BY 1, 2, 3 ORDER BY 1 LIMIT 3`;

/** Returns a clause that explains why the tables could not be locked. */
export async function whoHolds(ask: Ask, databases: readonly string[]): Promise<string> {
  const found = await ask(holders(databases));
  if (found.length === 0) return "another session keeps changing the tables, views or stored programs";
  const all = found.map(
    ({ id, user, host, what }) => `connection ${id} (${user}@${host}) has an open transaction on ${what}`,
  );
  return `${all.join("; ")}. Kill the ${all.length === 1 ? "connection" : "connections"} or wait: the swap is retried automatically`;
}
