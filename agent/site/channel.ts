/** Derives the state of the replication channel from the leader to its replication link. */
import { containsGtid, countGtid, parseGtidSet, subtractGtid, type GtidSet } from "../../api/mysql/gtid";
import { clean, isPurged, withoutValues } from "../mysqld/server";
import type { Row } from "../mysqld/session";
import { SITE_CHANNEL } from "./sql";

export interface Channel {
  /** True if the channel is connected and recently received transactions have been applied. */
  readonly isCurrent: boolean;
  readonly lagMs?: number;
  /** True if a replication thread has stopped and will not restart automatically. */
  readonly isEnded: boolean;
  readonly problem?: string;
  /** A transaction has failed and is not executed yet (progress.ts). */
  readonly hasApplierError?: true;
  /** Transactions that the source is known to have and that are not executed here (progress.ts). */
  readonly missing?: GtidSet;
  /** The source has purged binary logs that this cluster needs. */
  readonly isPurged?: true;
  /** Retrieved_Gtid_Set at this poll. */
  readonly came: GtidSet;
  /**
   * Retrieved_Gtid_Set at an earlier poll (at `behindSince`, in monotonic ms) that is not yet fully applied.
   */
  readonly awaited?: GtidSet;
  readonly behindSince?: number;
  /** The number of received transactions that the running applier has yet to apply. */
  readonly backlog: number;
  readonly executed: GtidSet;
  readonly delayMs: number;
}

/** Some lag is tolerated because transactions are always in flight between two polls. */
export const CURRENT_MS = 2_000;

/** Finds the site channel in the result of SHOW REPLICA STATUS. */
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
  // A delayed replica always has a backlog.
  const lagMs = lagOf(row, seen.behindSince && (delayMs > 0 ? now : seen.behindSince), now);
  return { ...seen, isCurrent: lagMs <= CURRENT_MS + delayMs, lagMs };
}

/** What a leader has received from the source, across channel resets. Commit times are Unix milliseconds. */
export interface Heard {
  /** When a new transaction last arrived, or when replication started, in monotonic milliseconds. */
  readonly at: number;
  /** The time of the newest received commit, and the GTIDs received up to it. */
  readonly newest?: { readonly committedAt: number; readonly came: GtidSet };
  /** The commit time up to which everything has been applied. */
  readonly hasUntil?: number;
}

/**
 * `committedAt` is the time of the last received commit, or 0 if there is none. Read it before the channel.
 */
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
  // Once the awaited set is applied, only later transactions are waiting.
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
