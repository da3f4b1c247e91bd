/**
 * Abandoned statements must not take effect later: a late `START REPLICA` from an old term would break I8,
 * and a late `read_only=OFF` would break I5. Their connections are therefore killed, with unlimited retries,
 * until mysqld shows that they are gone.
 */
import { computeBackoffMs } from "../../lib/backoff";
import { sleep } from "../sleep";
import { killOther, type Session } from "./session";
import { processlistRow, countWaitingForAcks, type ProcesslistRow } from "./processlist";
import { withTimeout } from "../timeout";

const ANSWER_MS = 2_000;
/**
 * Most connections are gone at the first poll. One that is stuck on I/O must not add load to a busy mysqld.
 */
const POLL_MS = 5;
const POLL_MAX_MS = 50;
/** Shorter than the time for a fence, which must not fail because of this pause. */
const AGAIN_MS = 20;
/** This equals the time for which a drain may make no progress. */
const SETTLE_MS = 10_000;

export interface Mysqld {
  /** Returns undefined if mysqld is not running. */
  pid(): number | undefined;
  /** The session that sends the KILL statements. */
  control(): Pick<Session, "query">;
}

export class KilledConnections {
  private readonly running = new Set<Promise<void>>();
  /** Connection ids only grow, so a lower id predates this agent. */
  private firstOwn = Infinity;

  constructor(
    private readonly mysqld: Mysqld,
    private readonly settleMs = SETTLE_MS,
  ) {}

  /** Call this for each connection that this agent opens. */
  onOpened(id: number): void {
    this.firstOwn = Math.min(this.firstOwn, id);
  }

  /** Kills a connection in the background. `settled` resolves when it is gone. */
  end(id: number): void {
    void this.insist((pid) => this.killAndSee(id, pid));
  }

  /**
   * Kills the sessions that a previous agent left under this account. Resolves when they are gone or mysqld
   * exits.
   */
  endPreviousAgent(username: string): Promise<void> {
    return this.insist(async (pid) => {
      const list = await this.list();
      const theirs = list.filter(({ user, id }) => user === username && id < this.firstOwn);
      await Promise.all(theirs.map(({ id }) => this.killAndSee(id, pid)));
    });
  }

  /**
   * Resolves when nothing that was killed can still take effect.
   * @throws Error on a timeout. mysqld may only be busy and need not be killed, but the caller must not
   * continue.
   */
  async settled(): Promise<void> {
    const late = (): Error =>
      new Error("cancelled statements may still run: mysqld has not confirmed that they were killed");
    await withTimeout(Promise.all(this.running), this.settleMs, late);
  }

  /** Stops when this mysqld exits, because the next one reuses the connection ids. */
  private insist(work: (pid: number) => Promise<void>): Promise<void> {
    const tries = async (pid = this.mysqld.pid()): Promise<void> => {
      while (pid !== undefined && this.mysqld.pid() === pid) {
        const isDone = await work(pid).then(
          () => true,
          () => false,
        );
        if (isDone) return;
        await sleep(AGAIN_MS);
      }
    };
    const done = tries();
    this.running.add(done);
    return done.finally(() => this.running.delete(done));
  }

  /** A commit that waits for its acknowledgement outlives its KILL, but has nothing left to do. */
  private async killAndSee(id: number, pid: number): Promise<void> {
    const control = this.mysqld.control();
    await killOther((sql) => control.query(sql, ANSWER_MS), id);
    for (let polls = 0; ; polls += 1) {
      const found = (await this.list()).find((session) => session.id === id);
      if (found === undefined || countWaitingForAcks([found]) > 0 || this.mysqld.pid() !== pid) return;
      await sleep(computeBackoffMs({ initialMs: POLL_MS, maxMs: POLL_MAX_MS }, polls));
    }
  }

  private async list(): Promise<ProcesslistRow[]> {
    return (await this.mysqld.control().query("SHOW PROCESSLIST", ANSWER_MS)).map(processlistRow);
  }
}
