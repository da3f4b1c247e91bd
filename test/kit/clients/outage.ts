/**
 * Measures write downtime from the clients' log alone. The outage is the longest gap between two acknowledged
 * commits.
 */
import { groupBy } from "../../../utils/groupBy";

/** One commit attempt. `at` is in epoch milliseconds. */
export interface WriteLogEntry {
  readonly writer: number;
  readonly seq: number;
  readonly at: number;
  /** `unknown` means that the connection was lost or timed out, so the row may or may not exist. */
  readonly outcome: "ok" | "unknown";
}

/** A writer completed the TCP connect ("reached"), logged in ("greeted") or got an error ("failed"). */
export interface WriterConnectionEvent {
  readonly writer: number;
  readonly at: number;
  readonly type: "reached" | "greeted" | "failed";
  /** For a failure, the error code and the elapsed time. */
  readonly failureReason?: string;
}

/** The code of MySQL's error 1290, with which a read-only server rejects a write. */
export const READ_ONLY_ERROR_CODE = "ER_OPTION_PREVENTS_STATEMENT";
/** The code of a failure in which the writer itself stopped waiting. */
export const CLIENT_TIMEOUT_CODE = "DEADLINE";

/** The period from a fault until the cluster was healthy again, in epoch milliseconds. */
export interface FaultTimeWindow {
  readonly from: number;
  readonly to: number;
}

export interface WriteGap {
  readonly lastOkAt: number;
  readonly firstOkAt: number;
  readonly durationMs: number;
}

/**
 * Finds the longest gap between acknowledged commits, from the last commit before the window onwards. After a
 * graceful fault such as SIGTERM, the old primary keeps committing for a while, so the gap starts later.
 * Returns undefined if nothing was acknowledged before the fault or after it, which is a failure rather than
 * a measurable outage.
 */
export function findLongestWriteGap(
  entries: readonly WriteLogEntry[],
  window: FaultTimeWindow,
): WriteGap | undefined {
  const times = entries.filter(({ outcome, at }) => outcome === "ok" && at <= window.to).map(({ at }) => at);
  return times.some((at) => at <= window.from) ? findLongestGap(times, window.from) : undefined;
}

/** Returns the longest gap between commits in whole milliseconds, from the last commit before `since` onwards. */
export function measureLongestGapMs(
  commits: readonly { readonly finishedAtMs: number }[],
  since = -Infinity,
): number | undefined {
  const gap = findLongestGap(
    commits.map(({ finishedAtMs }) => finishedAtMs),
    since,
  );
  return gap && Math.round(gap.durationMs);
}

function findLongestGap(unsortedTimes: readonly number[], since: number): WriteGap | undefined {
  const times = [...unsortedTimes].sort((a, b) => a - b);
  const before = times.filter((at) => at <= since).length - 1;
  let longest: WriteGap | undefined;
  for (let i = Math.max(before, 0); i + 1 < times.length; i++) {
    const [lastOkAt = 0, firstOkAt = 0] = [times[i], times[i + 1]];
    const durationMs = firstOkAt - lastOkAt;
    if (durationMs > (longest?.durationMs ?? -1)) longest = { lastOkAt, firstOkAt, durationMs };
  }
  return longest;
}

/** Returns each writer's longest gap in milliseconds. Writers that never recovered are omitted. */
export function measureWriteGapPerWriter(
  entries: readonly WriteLogEntry[],
  window: FaultTimeWindow,
): number[] {
  return groupBy(entries, ({ writer }) => writer)
    .map((own) => findLongestWriteGap(own, window)?.durationMs)
    .filter((ms) => ms !== undefined);
}

interface Line {
  readonly w: number;
  readonly t: number;
  readonly s?: number;
  readonly r?: WriteLogEntry["outcome"];
  readonly c?: WriterConnectionEvent["type"];
  readonly e?: string;
}

/**
 * Parses the commits in a write log. An incomplete last line is ignored, because the writers may still be
 * running.
 */
export function parseWriteLog(text: string): WriteLogEntry[] {
  return parseLines(text).flatMap(({ w, s, t, r }) =>
    s === undefined || r === undefined ? [] : [{ writer: w, seq: s, at: t, outcome: r }],
  );
}

export function parseConnectionEvents(text: string): WriterConnectionEvent[] {
  return parseLines(text).flatMap(({ w, t, c, e }) =>
    c === undefined ? [] : [{ writer: w, at: t, type: c, failureReason: e }],
  );
}

function parseLines(text: string): Line[] {
  const lines = text.split("\n");
  lines.pop(); // This is empty if the last line is complete.
  return lines.map((line) => JSON.parse(line) as Line);
}

export function formatWriteLogLine({ writer, seq, at, outcome }: WriteLogEntry): string {
  return `${JSON.stringify({ w: writer, s: seq, t: at, r: outcome })}\n`;
}

export function formatConnectionLogLine({ writer, at, type, failureReason }: WriterConnectionEvent): string {
  return `${JSON.stringify({ w: writer, t: at, c: type, e: failureReason })}\n`;
}
