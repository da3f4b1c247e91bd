/**
 * Diagnoses blocked writes on a healthy primary, where one large commit or one lock can hold up all writers.
 * It finds the responsible session for the status, and tracks whether the commit is making progress.
 */
import { resolveSessionUser } from "../../../api/mysql/binlogAccount";
import type { MysqldServer } from "../../mysqld/server";
import type { SqlRow } from "../../mysqld/connections/session";
import {
  updateCommitSendProgress,
  getMaxBytesSent,
  type CommitSendProgress,
  type BytesSentToReplica,
} from "./sendProgress";
import {
  selectClientSessions,
  parseProcesslistRow,
  countSessionsWaitingForAcks,
} from "../../mysqld/clients/processlist";
import { readAgentUsernames } from "../../mysqld/clients/gate";

export interface WriteBlocker {
  /** When writes became blocked, in Unix milliseconds. */
  readonly since: number;
  /** A noun phrase that can follow "waiting for". */
  readonly blocker: string;
}

export interface ObservedWriteWait {
  /** Since when commits or the agent's probe have been waiting, in monotonic milliseconds. */
  readonly since?: number;
  /**
   * A lock is blocking the probe, and no commit is waiting for replicas. A lock may itself wait for such a
   * commit.
   */
  readonly isBlockedByLock: boolean;
}

/** A wait of a second needs no explanation. */
const REPORT_AFTER_MS = 2_000;
/** An event for every nightly backup's short lock would teach users to ignore events. */
const EMIT_EVENT_AFTER_MS = 5_000;
const INSPECT_AFTER_MS = 500;
const INSPECT_INTERVAL_MS = 1_000;
const QUERY_TIMEOUT_MS = 2_000;

/**
 * Selects the bytes sent to each semi-sync replica. Without the Performance Schema it is empty, and no
 * progress is seen.
 */
export const BYTES_SENT_TO_REPLICAS_QUERY = `SELECT u.variable_value replica, u.thread_id connection, s.variable_value bytes
  FROM performance_schema.user_variables_by_thread u
  JOIN performance_schema.user_variables_by_thread a ON a.thread_id = u.thread_id
    AND a.variable_name = 'rpl_semi_sync_replica' AND a.variable_value = '1'
  JOIN performance_schema.status_by_thread s ON s.thread_id = u.thread_id AND s.variable_name = 'Bytes_sent'
  WHERE u.variable_name = 'replica_uuid'`;

/**
 * Selects the session that holds, or is first in line for, a lock that blocks the probe. That is usually
 * FLUSH TABLES WITH READ LOCK.
 */
export const WRITE_BLOCKING_LOCK_QUERY = `SELECT t.processlist_id id, t.processlist_user user, t.processlist_host host,
    IF(t.processlist_command = 'Sleep', t.processlist_time, 0) idleSeconds, l.object_type type
  FROM performance_schema.metadata_locks l JOIN performance_schema.threads t ON t.thread_id = l.owner_thread_id
  WHERE l.object_type IN ('GLOBAL', 'COMMIT') AND l.lock_type = 'SHARED'
    OR l.object_type = 'TABLE' AND l.object_schema = 'porpoise' AND l.object_name = 'nudge'
      AND l.lock_type IN ('SHARED_READ_ONLY', 'SHARED_NO_WRITE', 'SHARED_NO_READ_WRITE', 'EXCLUSIVE')
  ORDER BY l.lock_status = 'GRANTED' DESC, t.processlist_id LIMIT 1`;

export class BlockedWritesWatcher {
  private since: number | undefined;
  private sendProgress: CommitSendProgress | undefined;
  private blocked: WriteBlocker | undefined;
  private inspectedAt = -Infinity;
  private busy = false;
  private hasEmittedEvent = false;

  /** @param emitEvent called once for each long wait */
  constructor(
    private readonly server: MysqldServer,
    private readonly emitEvent: (by: string) => void,
  ) {}

  /** What is blocking writes, once the wait has exceeded REPORT_AFTER_MS. */
  get current(): WriteBlocker | undefined {
    return this.blocked;
  }

  /** When the blocking commit last made progress, in monotonic milliseconds, or -Infinity if it has not. */
  get lastProgressAt(): number {
    return this.sendProgress?.lastProgressAt ?? -Infinity;
  }

  /** The monitor calls this on every poll while the primary is open. */
  watch({ since, isBlockedByLock }: ObservedWriteWait): void {
    // A later start time means that the previous wait has ended and a new one has begun.
    if (since === undefined || (this.since !== undefined && since > this.since)) this.reset();
    this.since = since;
    const now = performance.now();
    if (
      since === undefined ||
      now - since < INSPECT_AFTER_MS ||
      now - this.inspectedAt < INSPECT_INTERVAL_MS ||
      this.busy
    )
      return;
    this.inspectedAt = now;
    this.busy = true;
    const inspection = isBlockedByLock ? this.inspectLock(since) : this.inspectCommits(since);
    // A failed inspection counts as no progress.
    void inspection.catch(() => undefined).finally(() => (this.busy = false));
  }

  /** Call this when no writer is waiting or this member is no longer the primary. */
  reset(): void {
    this.since = this.sendProgress = this.blocked = undefined;
    this.inspectedAt = -Infinity;
    this.hasEmittedEvent = false;
  }

  private async inspectCommits(since: number): Promise<void> {
    const session = this.server.session("look");
    const [sent = [], list = []] = await session.batch(
      [BYTES_SENT_TO_REPLICAS_QUERY, "SHOW PROCESSLIST"],
      QUERY_TIMEOUT_MS,
    );
    if (this.since !== since) return;
    this.sendProgress = updateCommitSendProgress(
      this.sendProgress,
      sent.map(parseSentRow),
      performance.now(),
    );
    this.report(
      since,
      describeBlockingCommit(list, await readAgentUsernames(this.server), getMaxBytesSent(this.sendProgress)),
    );
  }

  private async inspectLock(since: number): Promise<void> {
    const [row] = await this.server.session("look").query(WRITE_BLOCKING_LOCK_QUERY, QUERY_TIMEOUT_MS);
    if (this.since !== since) return;
    // A session that was idle before the wait was noticed has held the lock for as long.
    const earlier = performance.now() - Number(row?.["idleSeconds"] ?? 0) * 1_000;
    this.report(Math.min(since, earlier), describeBlockingLock(row));
  }

  private report(since: number, blocker: string): void {
    const ms = performance.now() - since;
    if (ms < REPORT_AFTER_MS) return;
    this.blocked = { since: this.blocked?.since ?? Date.now() - ms, blocker };
    if (this.hasEmittedEvent || ms < EMIT_EVENT_AFTER_MS) return;
    this.hasEmittedEvent = true;
    this.emitEvent(blocker);
  }
}

const parseSentRow = (row: SqlRow): BytesSentToReplica => ({
  replica: String(row["replica"]),
  connection: String(row["connection"]),
  bytes: Number(row["bytes"]),
});

const describeConnection = (id: unknown, user: unknown, host: unknown): string =>
  `connection ${String(id)} (${resolveSessionUser(String(user))} from ${String(host)})`;

/** Describes the commit that has waited longest, because the others are queued behind it. */
export function describeBlockingCommit(
  list: readonly SqlRow[],
  ownUsers: readonly string[],
  bytes: number,
): string {
  const waitingClients = list.filter((row) => {
    const one = parseProcesslistRow(row);
    return countSessionsWaitingForAcks([one]) > 0 && selectClientSessions([one], ownUsers).length > 0;
  });
  const [first] = [...waitingClients].sort((a, b) => Number(b["Time"]) - Number(a["Time"]));
  const sent = bytes < 1e6 ? "" : ` (${Math.round(bytes / 1e6)} MB sent so far)`;
  if (first === undefined) return `replicas to acknowledge a commit${sent}`;
  const { id, user, host } = parseProcesslistRow(first);
  return `the commit of ${describeConnection(id, user, host)} to reach replicas${sent}`;
}

export function describeBlockingLock(row: SqlRow | undefined): string {
  if (row === undefined) return "a lock held by an unknown session";
  const lock = row["type"] === "TABLE" ? "the lock on the table porpoise.nudge" : "the global read lock";
  return `${lock} of ${describeConnection(row["id"], row["user"], row["host"])}`;
}
