/**
 * Abandoned statements must not take effect later: a late `START REPLICA` from an old term would break I8,
 * and a late `read_only=OFF` would break I5. Their connections are therefore killed, with unlimited retries,
 * until mysqld shows that they are gone.
 */
import { computeBackoffMs } from "../../../utils/backoff";
import { sleep } from "../../runtime/sleep";
import { killMysqlConnection, type MysqlSession } from "./session";
import {
  parseProcesslistRow,
  countSessionsWaitingForAcks,
  type ProcesslistRow,
} from "../clients/processlist";
import { withTimeout } from "../../runtime/timeout";

const QUERY_TIMEOUT_MS = 2_000;
/**
 * Most connections are gone at the first poll. One that is stuck on I/O must not add load to a busy mysqld.
 */
const POLL_MS = 5;
const MAX_POLL_MS = 50;
/** Shorter than the time for a fence, which must not fail because of this pause. */
const RETRY_MS = 20;
/** This equals the time for which a drain may make no progress. */
const SETTLE_TIMEOUT_MS = 10_000;
/** KILL and SHOW PROCESSLIST need no disk, so a mysqld that answers neither for this long is deadlocked. */
const DEADLOCKED_AFTER_MS = 30_000;

export interface ConnectionKillerDependencies {
  /** Returns undefined if mysqld is not running. */
  pid(): number | undefined;
  controlSession(): Pick<MysqlSession, "query">;
  /** Must end mysqld, because nothing else can show that the statements are gone. */
  onDeadlocked(): void;
}

export class MysqlConnectionKiller {
  private readonly pendingKills = new Set<Promise<void>>();
  /** Connection ids only grow, so a lower id predates this agent. */
  private firstOwnId = Infinity;
  /** The first timeout since mysqld last responded. */
  private firstTimeout: { readonly pid: number; readonly at: number } | undefined;

  constructor(private readonly mysqld: ConnectionKillerDependencies) {}

  /** Call this for each connection that this agent opens. */
  onOpened(id: number): void {
    this.firstOwnId = Math.min(this.firstOwnId, id);
  }

  /** Kills a connection in the background. `waitUntilSettled` resolves when it is gone. */
  kill(id: number): void {
    void this.retryUntilDone((pid) => this.killAndConfirm(id, pid));
  }

  /**
   * Kills the sessions that a previous agent left under this account. Resolves when they are gone or mysqld
   * exits.
   */
  killPreviousAgentSessions(username: string): Promise<void> {
    return this.retryUntilDone(async (pid) => {
      const list = await this.list();
      const previousSessions = list.filter(({ user, id }) => user === username && id < this.firstOwnId);
      await Promise.all(previousSessions.map(({ id }) => this.killAndConfirm(id, pid)));
    });
  }

  /**
   * Resolves when nothing that was killed can still take effect.
   * @throws Error on a timeout. mysqld may only be busy and need not be killed, but the caller must not
   * continue.
   */
  async waitUntilSettled(): Promise<void> {
    const createTimeoutError = (): Error =>
      new Error("cancelled statements may still run: mysqld has not confirmed that they were killed");
    await withTimeout(Promise.all(this.pendingKills), SETTLE_TIMEOUT_MS, createTimeoutError);
  }

  /** Stops when this mysqld exits, because the next one reuses the connection ids. */
  private retryUntilDone(work: (pid: number) => Promise<void>): Promise<void> {
    const retry = async (pid = this.mysqld.pid()): Promise<void> => {
      while (pid !== undefined && this.mysqld.pid() === pid) {
        const startedAt = performance.now();
        const isDone = await work(pid).then(
          () => true,
          () => false,
        );
        if (isDone) return;
        // A server that is shutting down refuses connections at once, and may take as long as it needs.
        if (performance.now() - startedAt > QUERY_TIMEOUT_MS / 2) this.onTimeout(pid);
        await sleep(RETRY_MS);
      }
    };
    const done = retry();
    this.pendingKills.add(done);
    return done.finally(() => this.pendingKills.delete(done));
  }

  private onTimeout(pid: number): void {
    const now = performance.now();
    if (this.firstTimeout?.pid !== pid) this.firstTimeout = { pid, at: now };
    if (now - this.firstTimeout.at < DEADLOCKED_AFTER_MS || this.mysqld.pid() !== pid) return;
    this.firstTimeout = undefined;
    this.mysqld.onDeadlocked();
  }

  /** A commit that waits for its acknowledgement outlives its KILL, but has nothing left to do. */
  private async killAndConfirm(id: number, pid: number): Promise<void> {
    const control = this.mysqld.controlSession();
    await killMysqlConnection((sql) => control.query(sql, QUERY_TIMEOUT_MS), id);
    this.firstTimeout = undefined;
    for (let polls = 0; ; polls += 1) {
      const found = (await this.list()).find((session) => session.id === id);
      if (found === undefined || countSessionsWaitingForAcks([found]) > 0 || this.mysqld.pid() !== pid)
        return;
      await sleep(computeBackoffMs({ initialMs: POLL_MS, maxMs: MAX_POLL_MS }, polls));
    }
  }

  private async list(): Promise<ProcesslistRow[]> {
    const rows = await this.mysqld.controlSession().query("SHOW PROCESSLIST", QUERY_TIMEOUT_MS);
    this.firstTimeout = undefined;
    return rows.map(parseProcesslistRow);
  }
}
