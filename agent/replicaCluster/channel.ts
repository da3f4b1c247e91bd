/** Derives the state of the replication channel from the leader to its replication link. */
import {
  containsGtidSet,
  countGtids,
  parseGtidSet,
  subtractGtidSet,
  type GtidSet,
} from "../../api/mysql/gtid";
import { stripGtidWhitespace, hasSourcePurgedBinlogs, redactMysqlError } from "../mysqld/server";
import type { SqlRow } from "../mysqld/connections/session";
import { SITE_CHANNEL_NAME } from "./sql";

export interface SiteChannelState {
  /** True if the channel is connected and recently received transactions have been applied. */
  readonly isCaughtUp: boolean;
  readonly lagMs?: number;
  /** As in the site status (progress.ts). */
  readonly isLagUnverified?: true;
  /** True if a replication thread has stopped and will not restart automatically. */
  readonly isThreadStopped: boolean;
  readonly isApplierStopped: boolean;
  readonly problem?: string;
  /** A transaction has failed and is not executed yet (progress.ts). */
  readonly hasApplierError?: true;
  readonly failedGtid?: string;
  /** Transactions that the source is known to have and that are not executed here (progress.ts). */
  readonly missingGtids?: GtidSet;
  readonly isSourcePurged?: true;
  /** Retrieved_Gtid_Set at this poll. */
  readonly retrievedGtids: GtidSet;
  /**
   * Retrieved_Gtid_Set at an earlier poll (at `behindSince`, in monotonic ms) that is not yet fully applied.
   */
  readonly awaitedGtids?: GtidSet;
  readonly behindSince?: number;
  readonly backlog: number;
  readonly executedGtids: GtidSet;
  readonly delayMs: number;
}

/** Some lag is tolerated because transactions are always in flight between two polls. */
export const MAX_CAUGHT_UP_LAG_MS = 2_000;

export const findSiteChannelRow = (status: readonly SqlRow[]): SqlRow | undefined =>
  status.find((row) => row["Channel_Name"] === SITE_CHANNEL_NAME);

export function parseSiteChannelState(
  status: readonly SqlRow[],
  before: SiteChannelState | undefined,
  now: number,
): SiteChannelState | undefined {
  const row = findSiteChannelRow(status);
  if (row === undefined) return undefined;
  const threads = [row["Replica_IO_Running"], row["Replica_SQL_Running"]];
  const isConnected = threads.every((thread) => thread === "Yes");
  const isThreadStopped = threads.includes("No");
  const retrievedGtids = parseGtidSet(stripGtidWhitespace(row["Retrieved_Gtid_Set"]));
  const executedGtids = parseGtidSet(stripGtidWhitespace(row["Executed_Gtid_Set"]));
  const backlog =
    row["Replica_SQL_Running"] === "Yes" ? countGtids(subtractGtidSet(retrievedGtids, executedGtids)) : 0;
  const delayMs = 1_000 * Number(row["SQL_Delay"] ?? 0);
  const seen = {
    isThreadStopped,
    isApplierStopped: row["Replica_SQL_Running"] === "No",
    retrievedGtids,
    executedGtids,
    backlog,
    delayMs,
    ...trackBacklogAge({ came: retrievedGtids, executed: executedGtids }, before, now),
  };
  if (!isConnected)
    return {
      ...seen,
      isCaughtUp: false,
      ...readReceiverError(row),
      ...(hasSourcePurgedBinlogs(row) && { isSourcePurged: true }),
    };
  // A delayed replica always has a backlog.
  const lagMs = computeLagMs(row, seen.behindSince && (delayMs > 0 ? now : seen.behindSince), now);
  return { ...seen, isCaughtUp: lagMs <= MAX_CAUGHT_UP_LAG_MS + delayMs, lagMs };
}

/** What a leader has received from the source, across channel resets. Commit times are Unix milliseconds. */
export interface SourceCommitTimes {
  /** When a new transaction last arrived, or when replication started, in monotonic milliseconds. */
  readonly lastArrivalAt: number;
  /** The time of the newest received commit, and the GTIDs received up to it. */
  readonly newestCommit?: { readonly committedAt: number; readonly retrievedGtids: GtidSet };
  /** The commit time up to which everything has been applied. */
  readonly appliedUntil?: number;
}

/**
 * `committedAt` is the time of the last received commit, or 0 if there is none. Read it before the channel.
 */
export function updateSourceCommitTimes(
  before: SourceCommitTimes,
  { retrievedGtids, executedGtids }: SiteChannelState,
  committedAt: number,
  now: number,
): SourceCommitTimes {
  const isNew = committedAt > (before.newestCommit?.committedAt ?? 0);
  const times = isNew
    ? { ...before, lastArrivalAt: now, newestCommit: { committedAt, retrievedGtids } }
    : before;
  const done = [times.newestCommit, before.newestCommit].find(
    (one) => one && containsGtidSet(executedGtids, one.retrievedGtids),
  );
  return done ? { ...times, appliedUntil: done.committedAt } : times;
}

function trackBacklogAge(
  { came, executed }: Readonly<Record<"came" | "executed", GtidSet>>,
  before: SiteChannelState | undefined,
  now: number,
): Pick<SiteChannelState, "awaitedGtids" | "behindSince"> {
  if (containsGtidSet(executed, came)) return {};
  const { awaitedGtids, behindSince } = before ?? {};
  // Once the awaited set is applied, only later transactions are waiting.
  return awaitedGtids === undefined || containsGtidSet(executed, awaitedGtids)
    ? { awaitedGtids: came, behindSince: now }
    : { awaitedGtids, behindSince };
}

function computeLagMs(row: SqlRow, behindSince: number | undefined, now: number): number {
  if (behindSince === undefined) return 0;
  return Math.max(Number(row["Seconds_Behind_Source"] ?? 0) * 1_000, Math.round(now - behindSince));
}

/** The receiver's error. The applier's may contain data, and is described by applierError.ts. */
function readReceiverError({ Last_IO_Error: error }: SqlRow): Pick<SiteChannelState, "problem"> {
  return typeof error === "string" && error !== "" ? { problem: redactMysqlError(error) } : {};
}
