/**
 * Watches an armed leader: nudges commits whose acknowledgement was lost, and kills a mysqld if anyone but
 * the agent switches semi-sync off, since it could then say OK without a quorum (I5).
 */
import { stat } from "node:fs/promises";
import { dirname, join } from "node:path";
import { errorText } from "../../api/kinds/errorText";
import type { Event, Term } from "../raft/types";
import { freeBytes, writeThrough } from "../store/diskFull";
import type { AcknowledgerGuard } from "./acknowledgers/guard";
import { BlockedWritesWatch, type Blocked } from "./blockedWrites";
import { commitLimit, setCommitLimit } from "./commitLimit";
import { graceMs, growthAfter, newestLog, type LogGrowth } from "./logGrowth";
import { NO_NUDGE, NUDGE_SLOTS, onStatus, type NudgeState, type SemiSyncStatus } from "./nudge";
import type { Server } from "../mysqld/server";
import { errorNumber, isGone, LOCK_WAIT_TIMEOUT, type Row } from "../mysqld/session";
import { nudge } from "../mysqld/sql";
import { isOneOfTwo } from "../site/rows";
import { SITE_SESSION } from "../site/sql";

/** A row of its own: a probe never waits for a nudge's lock. */
const PROBE_SLOT = 101;
/**
 * FLUSH TABLES WITH READ LOCK can keep the probe out for any time, so the probe must fail with a lock
 * timeout. MySQL's minimum is a second.
 */
const IMPATIENT = "SET SESSION lock_wait_timeout=1, innodb_lock_wait_timeout=1";
/** With less room than that the next commits will not fit. */
const ROOM_BYTES = 2 ** 20;
const LOOK_MS = 500;
const LIMIT_MS = 2_000;
/** Between two words that nothing goes on. */
const AGAIN_MS = 10_000;
/** For the logins and first commits of clients that have waited for a new primary, before work of its own. */
export const CLIENTS_MS = 150;

export class Monitor {
  private term: Term = 0;
  /** When the probe was written that has not committed yet. */
  private probeAt: number | undefined;
  private probedAt = -Infinity;
  /** Since when another session's lock has kept the probe out. */
  private lockedAt: number | undefined;
  /** Since when mysqld has answered no question of ours. */
  private silentAt: number | undefined;
  /** When it was told last that nothing goes on. */
  private toldAt = -Infinity;
  /** Bytes on the volume, as last seen. */
  private free = Infinity;
  private lookedAt = -Infinity;
  private log: string | undefined;
  private growth: LogGrowth | undefined;
  /** Commits have come through since the last look at the log. */
  private passed = false;
  private readonly blocks: BlockedWritesWatch;
  /** Bytes of one commit, as set last. */
  private limit: number | undefined;
  private limiting = false;
  private timer: NodeJS.Timeout | undefined;
  private state: NudgeState = NO_NUDGE;
  private isOpen = false;
  private openedAt = -Infinity;
  private busy = false;
  /** Nudges that have not committed yet, by slot. */
  private readonly hanging = new Set<number>();
  private last: SemiSyncStatus | undefined;

  constructor(
    private readonly server: Server,
    private readonly emit: (event: Event) => void,
    private readonly guard: Pick<AcknowledgerGuard, "check" | "reset">,
  ) {
    this.blocks = new BlockedWritesWatch(server, (by) => this.emit({ type: "blocked", term: this.term, by }));
  }

  /** Commits that wait, as last seen. */
  get waiting(): number | undefined {
    return this.timer === undefined ? undefined : this.last?.waiting;
  }

  get waits(): SemiSyncStatus["waits"] {
    return this.timer === undefined ? undefined : this.last?.waits;
  }

  /** Whom all writers wait for. */
  get blocked(): Blocked | undefined {
    return this.blocks.now;
  }

  /** The term in which clients may write here; undefined = in none. */
  get openTerm(): Term | undefined {
    return this.isOpen && !this.server.quiesced ? this.term : undefined;
  }

  private get isFull(): boolean {
    return this.free < ROOM_BYTES;
  }

  start(term: Term): void {
    this.term = term;
    this.toldAt = -Infinity;
    if (this.timer !== undefined) return;
    this.state = NO_NUDGE;
    this.probeAt = this.silentAt = this.lockedAt = this.log = this.growth = this.limit = undefined;
    this.timer = setInterval(() => void this.tick(), this.server.limits.monitorMs);
    this.free = Infinity;
    this.readFree().catch(() => undefined);
  }

  /** For the batch that opens: a session keeps the limit that it found at its first write. */
  firstLimit(): string[] {
    this.limit = this.limitAfter(undefined);
    return this.limit === undefined ? [] : [setCommitLimit(this.limit)];
  }

  /** From here on semi-sync must be on, and a row must commit. */
  opened(): void {
    this.isOpen = true;
    this.openedAt = performance.now();
    // So many have acknowledged the barrier: they are heard without a nudge.
    if (this.state === NO_NUDGE) this.state = { ...NO_NUDGE, clients: this.server.armedWith };
  }

  stop(): void {
    clearInterval(this.timer);
    this.timer = undefined;
    if (this.isOpen) this.server.ledUntil = performance.now();
    this.isOpen = false;
    this.blocks.forget();
    this.guard.reset();
    if (this.probeAt !== undefined) this.server.session("probe").abort(new Error("no longer leader"));
    this.probeAt = undefined;
    // It could open what is being closed.
    if (isOneOfTwo(this.server)) this.server.session(SITE_SESSION).abort(new Error("no longer leader"));
    // On a replica the limit would stop the applier.
    if (this.limiting) this.server.session("limit").abort(new Error("no longer leader"));
    for (const slot of this.hanging) this.server.session(`nudge${slot}`).abort(new Error("no longer leader"));
  }

  private async tick(): Promise<void> {
    if (this.busy) return;
    this.busy = true;
    const { armedWith } = this.server;
    const askedAt = performance.now();
    try {
      const [rows = [], replicas] = await this.server
        .session("monitor")
        .batch(["SHOW GLOBAL STATUS LIKE 'Rpl_semi_sync_source%'", "SHOW REPLICAS"], 1_000);
      this.silentAt = undefined;
      if (this.timer === undefined) return;
      const status = statusOf(rows);
      const fingerprint = JSON.stringify([status.clients, replicas]);
      void this.guard.check({ fingerprint, isEnforced: status.on });
      await this.onStatus(status, armedWith);
    } catch (error) {
      this.silentAt ??= askedAt;
      if (this.timer !== undefined) await this.onFailure(error);
    } finally {
      this.busy = false;
    }
  }

  /**
   * A leader that refuses connections is shutting down, whatever the reason. Clients would get OK for commits
   * that no replica acknowledged (mysql.md, Waiting commits), and none could connect for the seconds that it
   * takes. A leader that answers nothing for long hangs as a whole.
   */
  private async onFailure(error: unknown): Promise<void> {
    this.server.options.log("monitor", { error: errorText(error) });
    if (!this.isOpen) return;
    if (!isGone(error)) return this.tellStalled();
    this.stop();
    this.server.options.log("mysqld of an open leader is shutting down: killing it");
    await this.server.kill();
  }

  /**
   * @param askedWith k when it was asked: an answer from before semi-sync was switched on says nothing about
   * now
   */
  private async onStatus(status: SemiSyncStatus, askedWith: number): Promise<void> {
    this.last = status;
    if (this.isOpen && askedWith > 0 && this.server.armedWith > 0 && !status.on) {
      this.stop();
      this.server.options.log("semi-sync went off on an open leader: killing mysqld (I5)");
      return this.server.kill();
    }
    const [state, write] = onStatus(this.state, status, {
      now: performance.now(),
      nudgeMs: this.server.limits.nudgeMs,
    });
    this.passed ||= state.acknowledged !== this.state.acknowledged;
    this.state = state;
    if (write && this.server.barrierBegun) this.nudge();
    if (this.isOpen && performance.now() - this.openedAt >= CLIENTS_MS) {
      this.lookAtDisk();
      this.probe();
      const { probeAt, lockedAt } = this;
      this.blocks.watch({
        since: earliest(state.stalledAt, probeAt, lockedAt),
        isLock: lockedAt !== undefined && state.stalledAt === undefined,
      });
    }
    this.tellStalled();
  }

  /**
   * On a full disk mysqld waits for space forever, so a hanging write need not be waited for as on a slow
   * disk.
   */
  private lookAtDisk(): void {
    const now = performance.now();
    if (now - this.lookedAt < LOOK_MS) return;
    this.lookedAt = now;
    void this.readFree()
      .then(() => this.limitCommits())
      .catch(() => undefined);
    this.lookAtLog(this.server.options.paths.datadir).catch(() => undefined);
  }

  private async readFree(): Promise<void> {
    this.free = await freeBytes(this.server.options.paths.datadir);
  }

  /** At rest the same file is looked at: a new one matters only once the probe waits, or has passed. */
  private async lookAtLog(datadir: string): Promise<void> {
    const { passed } = this;
    this.passed = false;
    if (passed || this.probeAt !== undefined || this.log === undefined) this.log = await newestLog(datadir);
    const { size } = await stat(this.log);
    this.growth = growthAfter(this.growth, size, passed);
  }

  /**
   * Without replicas a transaction has to fit onto no other volume: then the user's own limit alone counts.
   */
  private limitAfter(last: number | undefined): number | undefined {
    const { armedWith, askedCommitLimit: asked } = this.server;
    return commitLimit(armedWith > 0 ? this.free : Infinity, { last, asked });
  }

  private async limitCommits(): Promise<void> {
    const limit = this.limitAfter(this.limit);
    if (limit === undefined || this.server.armedWith < 0 || !this.isOpen || this.limiting) return;
    this.limiting = true;
    this.limit = limit;
    try {
      await this.server.session("limit").query(setCommitLimit(limit), LIMIT_MS);
    } catch {
      this.limit = undefined; // The next look tries again.
    } finally {
      this.limiting = false;
    }
  }

  /**
   * A hung disk shows in no semi-sync counter: a commit hangs before it waits. Only a row that commits proves
   * that the disk works.
   */
  private probe(): void {
    const now = performance.now();
    const isUrgent = this.isFull || this.lockedAt !== undefined;
    if (this.probeAt !== undefined || now - this.probedAt < (isUrgent ? LOOK_MS : this.server.limits.probeMs))
      return;
    this.probedAt = this.probeAt = now;
    void this.writeProbe(now).finally(() => (this.probeAt = undefined));
  }

  /**
   * Never rejects. A lock that keeps the row out belongs to a client and is no stall. Then a file must reach
   * the disk instead: the lock itself may wait for a commit that hangs there.
   */
  private async writeProbe(at: number): Promise<void> {
    let isLocked = false;
    try {
      await this.server.session("probe").batch([IMPATIENT, nudge(PROBE_SLOT)]);
      this.passed = true;
    } catch (error) {
      isLocked = errorNumber(error) === LOCK_WAIT_TIMEOUT;
    }
    this.lockedAt = isLocked ? (this.lockedAt ?? at) : undefined;
    if (isLocked)
      await writeThrough(join(dirname(this.server.options.paths.datadir), "probe")).catch(() => undefined);
  }

  /**
   * Commits, the probe or all answers have taken long, without a sign of progress (docs/adr/0009). The core
   * hands over, or is told again: what it waited for may have come back, and nothing go on all the same.
   */
  private tellStalled(): void {
    const now = performance.now();
    if (!this.isStalled(now)) this.toldAt = -Infinity;
    else if (now - this.toldAt >= AGAIN_MS) {
      this.toldAt = now;
      this.emit({ type: "stalled", term: this.term });
    }
  }

  private isStalled(now: number): boolean {
    const { stalledMs, fullMs } = this.server.limits;
    const limitMs = this.isOpen && this.isFull ? fullMs : stalledMs;
    const { movedAt } = this.blocks;
    // A large commit that is sent to replicas holds up the probe, too.
    const isLate = (since = Infinity, moreMs = 0): boolean =>
      now - Math.max(since, movedAt) >= limitMs + moreMs;
    const diskMs = this.isFull ? 0 : graceMs(this.growth);
    return (
      isLate(this.state.stalledAt) ||
      isLate(this.probeAt, diskMs) ||
      now - (this.silentAt ?? Infinity) >= limitMs
    );
  }

  /** Not waited for. Never before the barrier: that is the first transaction of its term. */
  private nudge(): void {
    const slot = Array.from({ length: NUDGE_SLOTS }, (_, at) => at).find((at) => !this.hanging.has(at));
    if (slot === undefined) return;
    this.hanging.add(slot);
    void this.server
      .session(`nudge${slot}`)
      .query(nudge(slot))
      .catch(() => undefined)
      .finally(() => this.hanging.delete(slot));
  }
}

function earliest(...moments: readonly (number | undefined)[]): number | undefined {
  const known = moments.filter((at) => at !== undefined);
  return known.length === 0 ? undefined : Math.min(...known);
}

export function statusOf(rows: readonly Row[]): SemiSyncStatus {
  const values = new Map(
    rows.map((row) => [String(row["Variable_name"]).toLowerCase(), String(row["Value"])]),
  );
  const value = (name: string): string => values.get(`rpl_semi_sync_source_${name}`) ?? "";
  return {
    on: value("status") === "ON",
    clients: Number(value("clients")),
    waiting: Number(value("wait_sessions")),
    acknowledged: Number(value("yes_tx")),
    waits: { count: Number(value("tx_waits")), seconds: Number(value("tx_wait_time")) / 1e6 },
  };
}
