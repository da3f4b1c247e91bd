/** How far the leader is with what its link brings. Pure. */
import { containsGtid, countGtid, parseGtidSet, subtractGtid, type GtidSet } from "../../api/mysql/gtid";
import { clean, isPurged, withoutValues } from "../mysqld/server";
import type { Row } from "../mysqld/session";
import { SITE_CHANNEL } from "./sql";

export interface Channel {
  /** Connected, and what came a moment ago is executed. */
  readonly isCurrent: boolean;
  readonly lagMs?: number;
  /** A thread has ended, and does not try again by itself. */
  readonly isEnded: boolean;
  readonly problem?: string;
  /** A transaction has failed and is not executed yet (progress.ts). */
  readonly hasApplierError?: true;
  /** Transactions that the source is known to have and that are not executed here (progress.ts). */
  readonly missing?: GtidSet;
  /** The other's logs do not have what is missing here. */
  readonly isPurged?: true;
  /** What had come by this look. */
  readonly came: GtidSet;
  /** What had come by an earlier one, at that time (monotonic ms), and is not all executed yet. */
  readonly awaited?: GtidSet;
  readonly behindSince?: number;
  /** Of that, so many are not executed yet, and will be. */
  readonly backlog: number;
  readonly executed: GtidSet;
  readonly delayMs: number;
}

/** Between two looks something is always on its way. */
export const CURRENT_MS = 2_000;

/** The row of that channel among all; undefined = there is none. */
export const siteIn = (status: readonly Row[]): Row | undefined =>
  status.find((row) => row["Channel_Name"] === SITE_CHANNEL);

export function channelOf(
  status: readonly Row[],
  before: Channel | undefined,
  now: number,
): Channel | undefined {
  const row = siteIn(status);
  if (row === undefined) return undefined;
  const threads = [row["Replica_IO_Running"], row["Replica_SQL_Running"]];
  const isConnected = threads.every((thread) => thread === "Yes");
  const isEnded = threads.includes("No");
  const came = parseGtidSet(clean(row["Retrieved_Gtid_Set"]));
  const executed = parseGtidSet(clean(row["Executed_Gtid_Set"]));
  const backlog = row["Replica_SQL_Running"] === "Yes" ? countGtid(subtractGtid(came, executed)) : 0;
  const delayMs = 1_000 * Number(row["SQL_Delay"] ?? 0);
  const seen = { isEnded, came, executed, backlog, delayMs, ...behindAfter({ came, executed }, before, now) };
  if (!isConnected)
    return { ...seen, isCurrent: false, ...problemIn(row), ...(isPurged(row) && { isPurged: true }) };
  // Of a delayed one something waits at all times.
  const lagMs = lagOf(row, seen.behindSince && (delayMs > 0 ? now : seen.behindSince), now);
  return { ...seen, isCurrent: lagMs <= CURRENT_MS + delayMs, lagMs };
}

/** What a leader has heard of the other site, over all its channels. Times of commits: ms since 1970. */
export interface Heard {
  /** When something new came last, or it began to listen: monotonic ms. */
  readonly at: number;
  /** The newest commit that has come, and all that had with it. */
  readonly newest?: { readonly committedAt: number; readonly came: GtidSet };
  /** The newest commit up to which everything is executed. */
  readonly hasUntil?: number;
}

/** `committedAt`: of the last that has come, read before the channel; 0 = nothing has. */
export function heardAfter(
  before: Heard,
  { came, executed }: Channel,
  committedAt: number,
  now: number,
): Heard {
  const isNew = committedAt > (before.newest?.committedAt ?? 0);
  const heard = isNew ? { ...before, at: now, newest: { committedAt, came } } : before;
  const done = [heard.newest, before.newest].find((one) => one && containsGtid(executed, one.came));
  return done ? { ...heard, hasUntil: done.committedAt } : heard;
}

function behindAfter(
  { came, executed }: Readonly<Record<"came" | "executed", GtidSet>>,
  before: Channel | undefined,
  now: number,
): Pick<Channel, "awaited" | "behindSince"> {
  if (containsGtid(executed, came)) return {};
  const { awaited, behindSince } = before ?? {};
  // Once that is done, only what came since waits.
  return awaited === undefined || containsGtid(executed, awaited)
    ? { awaited: came, behindSince: now }
    : { awaited, behindSince };
}

function lagOf(row: Row, behindSince: number | undefined, now: number): number {
  if (behindSince === undefined) return 0;
  return Math.max(Number(row["Seconds_Behind_Source"] ?? 0) * 1_000, Math.round(now - behindSince));
}

/** The receiver's error. The applier's may contain data, and is described by applierError.ts. */
function problemIn({ Last_IO_Error: error }: Row): Pick<Channel, "problem"> {
  return typeof error === "string" && error !== "" ? { problem: withoutValues(error) } : {};
}
