/** Defines the writers of a trial, and evaluates their log. */
import { readPositiveNumberFromEnv } from "../../kit/command/environment";
import {
  CLIENT_TIMEOUT_CODE,
  findLongestWriteGap,
  READ_ONLY_ERROR_CODE,
  type FaultTimeWindow,
  type WriteLogEntry,
  type WriterConnectionEvent,
} from "../../kit/clients/outage";
import type { ClientFindings } from "./record";

/** By default, four writers with short timeouts and a pool of two commit about 100 rows per second. */
export const WRITERS = 6;
export const WRITE_LOAD = {
  pauseMs: readPositiveNumberFromEnv("PAUSE_MS", 50),
  // This timeout outlasts a stall, so that any error in the pool is the cluster's doing.
  pool: { connections: 2, statementTimeoutMs: 5_000 },
} as const;

const isPooled = ({ writer }: { readonly writer: number }): boolean =>
  writer >= WRITERS - WRITE_LOAD.pool.connections;

/** Checks that every connection of the pool has committed after `since` (epoch milliseconds). */
export function hasPoolCommitted(entries: readonly WriteLogEntry[], since: number): boolean {
  const commits = entries.filter((entry) => entry.at > since && entry.outcome === "ok" && isPooled(entry));
  return new Set(commits.map(({ writer }) => writer)).size === WRITE_LOAD.pool.connections;
}

/** The window lasts from the fault until the cluster was healthy. The log may continue after it. */
export function evaluateClients(
  entries: readonly WriteLogEntry[],
  events: readonly WriterConnectionEvent[],
  { from, to }: FaultTimeWindow,
): ClientFindings {
  const failures = events.filter(({ type, at }) => type === "failed" && at >= from);
  const hasCode = ({ failureReason = "" }: WriterConnectionEvent, code: string): boolean =>
    failureReason.startsWith(`${code} `);
  return {
    downtimeMs: findLongestWriteGap(entries, { from, to: Infinity })?.durationMs,
    clientErrors: failures.filter((one) => isPooled(one) || !hasCode(one, CLIENT_TIMEOUT_CODE)).length,
    poolReadOnlyErrors: failures.filter((one) => isPooled(one) && hasCode(one, READ_ONLY_ERROR_CODE)).length,
    poolRecovered: hasPoolCommitted(entries, to),
  };
}
