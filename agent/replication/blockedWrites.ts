/**
 * Diagnoses blocked writes on a healthy primary, where one large commit or one lock can hold up all writers.
 * It finds the responsible session for the status, and tracks whether the commit is making progress.
 */
import type { Server } from "../mysqld/server";
import type { Row } from "../mysqld/session";
import { sendProgressAfter, sentBytes, type SendProgress, type Sent } from "./sendProgress";
import { clientsIn, processlistRow, countWaitingForAcks } from "../mysqld/processlist";
import { ownUsernames } from "../mysqld/gate";

export interface Blocked {
  /** When writes became blocked, in Unix milliseconds. */
  readonly since: number;
  /** A noun phrase that can follow "waiting for". */
  readonly by: string;
}

export interface Wait {
  /** Since when commits or the agent's probe have been waiting, in monotonic milliseconds. */
  readonly since?: number;
  /**
   * A lock is blocking the probe, and no commit is waiting for replicas. A lock may itself wait for such a
   * commit.
   */
  readonly isLock: boolean;
}

/** A wait of a second needs no explanation. */
const NAME_AFTER_MS = 2_000;
/** An event for every nightly backup's short lock would teach users to ignore events. */
const TELL_AFTER_MS = 5_000;
const LOOK_AFTER_MS = 500;
const LOOK_MS = 1_000;
const LIMIT_MS = 2_000;

/**
 * Selects the bytes sent to each semi-sync replica. Without the Performance Schema it is empty, and no
 * progress is seen.
 */
export const SENT = `SELECT u.variable_value replica, u.thread_id connection, s.variable_value bytes
  FROM performance_schema.user_variables_by_thread u
  JOIN performance_schema.user_variables_by_thread a ON a.thread_id = u.thread_id
    AND a.variable_name = 'rpl_semi_sync_replica' AND a.variable_value = '1'
  JOIN performance_schema.status_by_thread s ON s.thread_id = u.thread_id AND s.variable_name = 'Bytes_sent'
  WHERE u.variable_name = 'replica_uuid'`;

/**
 * Selects the session that holds, or is first in line for, a lock that blocks the probe. That is usually
 * FLUSH TABLES WITH READ LOCK.
 */
export const LOCKS = `SELECT t.processlist_id id, t.processlist_user user, t.processlist_host host,
    IF(t.processlist_command = 'Sleep', t.processlist_time, 0) idleSeconds, l.object_type type
  FROM performance_schema.metadata_locks l JOIN performance_schema.threads t ON t.thread_id = l.owner_thread_id
  WHERE l.object_type IN ('GLOBAL', 'COMMIT') AND l.lock_type = 'SHARED'
    OR l.object_type = 'TABLE' AND l.object_schema = 'porpoise' AND l.object_name = 'nudge'
      AND l.lock_type IN ('SHARED_READ_ONLY', 'SHARED_NO_WRITE', 'SHARED_NO_READ_WRITE', 'EXCLUSIVE')
  ORDER BY l.lock_status = 'GRANTED' DESC, t.processlist_id LIMIT 1`;

export class BlockedWritesWatch {
  private since: number | undefined;
  private sending: SendProgress | undefined;
  private blocked: Blocked | undefined;
  private lookedAt = -Infinity;
  private busy = false;
  private isTold = false;

  /** @param emitEvent called once for each long wait */
  constructor(
    private readonly server: Server,
    private readonly tell: (by: string) => void,
  ) {}

  /** What is blocking writes, once the wait has exceeded REPORT_AFTER_MS. */
  get now(): Blocked | undefined {
    return this.blocked;
  }

  /** When the blocking commit last made progress, in monotonic milliseconds, or -Infinity if it has not. */
  get movedAt(): number {
    return this.sending?.movedAt ?? -Infinity;
  }

  /** The monitor calls this on every poll while the primary is open. */
  watch({ since, isLock }: Wait): void {
    // A later start time means that the previous wait has ended and a new one has begun.
    if (since === undefined || (this.since !== undefined && since > this.since)) this.forget();
    this.since = since;
    const now = performance.now();
    if (since === undefined || now - since < LOOK_AFTER_MS || now - this.lookedAt < LOOK_MS || this.busy)
      return;
    this.lookedAt = now;
    this.busy = true;
    const look = isLock ? this.lookAtLock(since) : this.lookAtCommits(since);
    // A failed inspection counts as no progress.
    void look.catch(() => undefined).finally(() => (this.busy = false));
  }

  /** Call this when no writer is waiting or this member is no longer the primary. */
  forget(): void {
    this.since = this.sending = this.blocked = undefined;
    this.lookedAt = -Infinity;
    this.isTold = false;
  }

  private async lookAtCommits(since: number): Promise<void> {
    const session = this.server.session("look");
    const [sent = [], list = []] = await session.batch([SENT, "SHOW PROCESSLIST"], LIMIT_MS);
    if (this.since !== since) return;
    this.sending = sendProgressAfter(this.sending, sent.map(sentOf), performance.now());
    this.name(since, committing(list, await ownUsernames(this.server), sentBytes(this.sending)));
  }

  private async lookAtLock(since: number): Promise<void> {
    const [row] = await this.server.session("look").query(LOCKS, LIMIT_MS);
    if (this.since !== since) return;
    // A session that was idle before the wait was noticed has held the lock for as long.
    const earlier = performance.now() - Number(row?.["idleSeconds"] ?? 0) * 1_000;
    this.name(Math.min(since, earlier), locking(row));
  }

  private name(since: number, by: string): void {
    const ms = performance.now() - since;
    if (ms < NAME_AFTER_MS) return;
    this.blocked = { since: this.blocked?.since ?? Date.now() - ms, by };
    if (this.isTold || ms < TELL_AFTER_MS) return;
    this.isTold = true;
    this.tell(by);
  }
}

const sentOf = (row: Row): Sent => ({
  replica: String(row["replica"]),
  connection: String(row["connection"]),
  bytes: Number(row["bytes"]),
});

const whose = (id: unknown, user: unknown, host: unknown): string =>
  `connection ${String(id)} (${String(user)} from ${String(host)})`;

/** Describes the commit that has waited longest, because the others are queued behind it. */
export function committing(list: readonly Row[], own: readonly string[], bytes: number): string {
  const theirs = list.filter((row) => {
    const one = processlistRow(row);
    return countWaitingForAcks([one]) > 0 && clientsIn([one], own).length > 0;
  });
  const [first] = [...theirs].sort((a, b) => Number(b["Time"]) - Number(a["Time"]));
  const sent = bytes < 1e6 ? "" : ` (${Math.round(bytes / 1e6)} MB sent so far)`;
  if (first === undefined) return `replicas to acknowledge a commit${sent}`;
  const { id, user, host } = processlistRow(first);
  return `the commit of ${whose(id, user, host)} to reach replicas${sent}`;
}

export function locking(row: Row | undefined): string {
  if (row === undefined) return "a lock held by an unknown session";
  const what = row["type"] === "TABLE" ? "the lock on the table porpoise.nudge" : "the global read lock";
  return `${what} of ${whose(row["id"], row["user"], row["host"])}`;
}
