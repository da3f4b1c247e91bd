/**
 * Monitors an armed primary. It nudges commits whose acknowledgement was lost, and reports stalls. If anyone
 * but the agent turns semi-sync off it kills mysqld, which could otherwise confirm commits without a quorum
 * (I5).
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

/** The probe has its own row, so it never waits for a nudge's lock. */
const PROBE_SLOT = 101;
/**
 * FLUSH TABLES WITH READ LOCK can block the probe indefinitely, so the probe uses MySQL's shortest lock
 * timeout.
 */
const IMPATIENT = "SET SESSION lock_wait_timeout=1, innodb_lock_wait_timeout=1";
/** With less free space than this, the next commits will not fit. */
const ROOM_BYTES = 2 ** 20;
const LOOK_MS = 500;
const LIMIT_MS = 2_000;
/** The interval between repeated `stalled` events. */
const AGAIN_MS = 10_000;
/** A new primary defers its own work this long, so that waiting clients can log in and commit first. */
export const CLIENTS_MS = 150;

export class Monitor {
  private term: Term = 0;
  /** When the probe that has not committed yet was started. */
  private probeAt: number | undefined;
  private probedAt = -Infinity;
  /** Since when another session's lock has blocked the probe. */
  private lockedAt: number | undefined;
  private silentAt: number | undefined;
  private toldAt = -Infinity;
  /** The free bytes on the volume at the last check. */
  private free = Infinity;
  private lookedAt = -Infinity;
  private log: string | undefined;
  private growth: LogGrowth | undefined;
  /** Commits have completed since the binary log was last measured. */
  private passed = false;
  private readonly blocks: BlockedWritesWatch;
  /** The commit size limit that was last set, in bytes. */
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

  /** The number of waiting commits at the last poll. */
  get waiting(): number | undefined {
    return this.timer === undefined ? undefined : this.last?.waiting;
  }

  get waits(): SemiSyncStatus["waits"] {
    return this.timer === undefined ? undefined : this.last?.waits;
  }

  /** What is blocking all writes, if anything. */
  get blocked(): Blocked | undefined {
    return this.blocks.now;
  }

  /** The term in which clients may write here, if there is one. */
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

  /**
   * The limit is set in the batch that opens the primary, because a session keeps the limit of its first
   * write.
   */
  firstLimit(): string[] {
    this.limit = this.limitAfter(undefined);
    return this.limit === undefined ? [] : [setCommitLimit(this.limit)];
  }

  /** From here on, semi-sync must stay on and the probe must commit. */
  opened(): void {
    this.isOpen = true;
    this.openedAt = performance.now();
    // This many replicas have acknowledged the barrier, so they need no nudge.
    if (this.state === NO_NUDGE) this.state = { ...NO_NUDGE, clients: this.server.armedWith };
  }

  stop(): void {
    clearInterval(this.timer);
    this.timer = undefined;
    if (this.isOpen) this.server.ledUntil = performance.now();
    this.isOpen = false;
    this.blocks.forget();
    this.guard.reset();
    if (this.probeAt !== undefined)
      this.server.session("probe").abort(new Error("this member is no longer the primary"));
    this.probeAt = undefined;
    // The site session could reopen a mysqld that is being fenced.
    if (isOneOfTwo(this.server))
      this.server.session(SITE_SESSION).abort(new Error("this member is no longer the primary"));
    // On a replica the limit would stop the applier.
    if (this.limiting) this.server.session("limit").abort(new Error("this member is no longer the primary"));
    for (const slot of this.hanging)
      this.server.session(`nudge${slot}`).abort(new Error("this member is no longer the primary"));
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
   * A primary that refuses connections is shutting down and is killed. The shutdown would confirm
   * unacknowledged commits (mysql.md, Waiting commits) and keep clients out for several seconds. A primary
   * that stays unresponsive is reported as stalled.
   */
  private async onFailure(error: unknown): Promise<void> {
    this.server.options.log("failed to read the primary's semi-sync status", { error: errorText(error) });
    if (!this.isOpen) return;
    if (!isGone(error)) return this.tellStalled();
    this.stop();
    this.server.options.log(
      "mysqld is shutting down while it is the primary; killing it so that it cannot confirm unreplicated commits",
    );
    await this.server.kill();
  }

  /**
   * @param armedWithAtQuery k when the query was sent. A response from before semi-sync was enabled is stale.
   */
  private async onStatus(status: SemiSyncStatus, askedWith: number): Promise<void> {
    this.last = status;
    if (this.isOpen && askedWith > 0 && this.server.armedWith > 0 && !status.on) {
      this.stop();
      this.server.options.log(
        "semi-sync was turned off on the primary; killing mysqld so that it cannot confirm unreplicated commits",
      );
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
   * On a full disk mysqld waits for space indefinitely, so a stall is reported sooner than on a slow disk.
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

  /**
   * An idle primary keeps measuring the same file. A new one matters only after a commit or while the probe
   * waits.
   */
  private async lookAtLog(datadir: string): Promise<void> {
    const { passed } = this;
    this.passed = false;
    if (passed || this.probeAt !== undefined || this.log === undefined) this.log = await newestLog(datadir);
    const { size } = await stat(this.log);
    this.growth = growthAfter(this.growth, size, passed);
  }

  /** Without replicas, a transaction need not fit on any other volume, so only the user's limit applies. */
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
      this.limit = undefined; // The next disk check tries again.
    } finally {
      this.limiting = false;
    }
  }

  /**
   * A hung disk shows in no semi-sync counter, because a commit hangs before it waits for replicas. Only a
   * committed row proves that the disk works.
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
   * Never rejects. A client's lock that blocks the probe is not a stall. The disk is then tested with a file
   * instead, because the lock may itself be waiting for a commit that hangs on the disk.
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
   * Reports a stall if commits, the probe or all queries take too long without progress (docs/adr/0009). The
   * event is repeated until the core steps down, because the stall may outlast whatever the core was waiting
   * for.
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

  /**
   * Writes a nudge in the background. Never call this before the barrier, which must be the term's first
   * transaction.
   */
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
