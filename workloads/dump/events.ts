/**
 * Every event is disabled on a replica, so its dump would disable them all. The primary records the enabled
 * events in `porpoise.event` (agent/mysqld/clients/scheduledEvents.ts), and that table is used to correct their
 * status in the clone that is dumped. No event runs on the clone.
 */
import type { SqlResultRow, SqlQueryFunction } from "../job/mysqld";
import {
  buildAlterEventStatements,
  ENABLING,
  getEventKey,
  isSafeToName,
} from "../dataDirectory/restoredEvents";

/** A one-time event whose time has passed (`gone`) may already have run on the primary. */
const REPLICA_EVENTS = `SELECT event_schema db, event_name name, definer definer, UNIX_TIMESTAMP(last_altered) altered,
  event_type = 'ONE TIME' AND COALESCE(CONVERT_TZ(execute_at, time_zone, '+00:00') <= UTC_TIMESTAMP(), 1) gone,
  character_set_client charset, collation_connection collation
  FROM information_schema.events WHERE status LIKE '%SIDE\\_DISABLED'`;

const ENABLED_EVENTS = "SELECT `schema` db, name, altered FROM porpoise.event WHERE enabled = 1";

/** `query` must run all statements in one session. */
export async function restoreEventStatuses(query: SqlQueryFunction): Promise<void> {
  const events = await query(REPLICA_EVENTS);
  if (events.length === 0) return;
  const [recorded] = await query("SHOW TABLES FROM porpoise LIKE 'event'");
  const recordedEvents = recorded === undefined ? [] : await query(ENABLED_EVENTS);
  for (const statement of buildEventStatusStatements(events, recordedEvents)) await query(statement);
}

/** The statements must run in this order in one session. */
export function buildEventStatusStatements(
  events: readonly SqlResultRow[],
  recordedEvents: readonly SqlResultRow[],
): string[] {
  const enabled = new Map(recordedEvents.map((row) => [getEventKey(row), Number(row["altered"])]));
  return events.filter(isSafeToName).flatMap((event) => {
    const recorded = enabled.get(getEventKey(event));
    const isOn =
      (recorded === ENABLING || recorded === Number(event["altered"])) && Number(event["gone"]) !== 1;
    return buildAlterEventStatements(event, isOn ? "ENABLE" : "DISABLE");
  });
}
