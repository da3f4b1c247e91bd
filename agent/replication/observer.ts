/**
 * Polls mysqld to give the core hints (`observed`) and to fill the status (`snapshot`). Safety never depends
 * on it.
 */
import { countGtid, parseGtidSet } from "../../api/mysql/gtid";
import { glance } from "../glance";
import type { Event, Term } from "../raft/types";
import { NO_RESTARTS, onApplier, type ApplierRestarts } from "./applierRestart";
import { Counts } from "./counts";
import { afterLook, UNKNOWN_LAG, type Look } from "./lag";
import { LagCause } from "./lagCause";
import { ARE_HELD } from "../mysqld/heldLogins";
import type { MysqldSnapshot } from "../mysqld/snapshot";
import { onExecutedCount, SHORT_LOG, type LogFile } from "./rotation";
import { clean, isPurged, ofMembers, runs, withoutValues, type Server } from "../mysqld/server";
import { ACCESS_DENIED, type Row } from "../mysqld/session";
import { receivedOf } from "./gtidSets";
import { replicationAccount } from "../mysqld/sql";

const SEEN = `SELECT @@global.gtid_executed executed, @@global.gtid_purged purged, @@global.super_read_only readOnly, @@global.offline_mode OR ${ARE_HELD} offline, @@global.server_uuid uuid, @@version version`;
const LIMIT_MS = 2_000;

export class Observer {
  snapshot: MysqldSnapshot = {};
  private lag = UNKNOWN_LAG;
  private endLooks: (() => void) | undefined;
  private busy = false;
  /** The member is healthy and nothing was written since the previous poll, so the next poll is skipped. */
  private isCalm = false;
  private care: ApplierRestarts = NO_RESTARTS;
  private file: LogFile | undefined;
  private rotating = false;
  private readonly counts: Counts;
  private readonly cause: LagCause;

  /** @param restart queues a restart of the applier, which stopped with the given error */
  constructor(
    private readonly server: Server,
    private readonly emit: (event: Event) => void,
    private readonly restart: (error: string) => void,
  ) {
    this.cause = new LagCause(server);
    this.counts = new Counts(server);
  }

  /**
   * The term whose leader the receiver is connected to. Undefined while an action is changing the receiver,
   * or if it should stay stopped.
   */
  following: Term | undefined;

  /** The GTIDs that the leader last reported, and when, in monotonic milliseconds. */
  heard: { readonly term: Term; readonly held: string; readonly at: number } | undefined;

  start(): void {
    this.endLooks ??= glance(() => void this.tick(), this.server.limits.observeMs);
  }

  stop(): void {
    this.endLooks?.();
    this.endLooks = undefined;
    this.following = undefined;
    this.lag = UNKNOWN_LAG;
    this.snapshot = {};
    this.file = undefined;
    this.counts.forget();
  }

  /** Ensures that the next poll is not skipped. */
  changed(): void {
    this.isCalm = false;
  }

  /** Call this when other members are about to replicate from this one. */
  shortenLog(): void {
    if (this.following !== undefined) this.lookAfterLog(SHORT_LOG);
  }

  private async tick(): Promise<void> {
    const { isCalm } = this;
    this.isCalm = false;
    if (this.busy || isCalm) return;
    this.busy = true;
    try {
      const session = this.server.session("observe");
      const { following } = this;
      const [channels = [], [seen] = []] = await session.batch(["SHOW REPLICA STATUS", SEEN], LIMIT_MS);
      const status = ofMembers(channels);
      if (this.endLooks === undefined || seen === undefined) return;
      this.onSeen(status, seen);
      const lost = await this.isLost(status);
      // The loss is reported once. A receiver that shows "Connecting" retries automatically.
      if (following !== undefined && following === this.following && lost) {
        this.following = undefined;
        this.emit({ type: "receiverLost", term: following, purged: isPurged(status) });
      }
      if (following !== undefined && following === this.following) {
        this.lookAfterApplier(status);
        this.lookAfterLog(this.server.limits.logTransactions);
      }
      await this.counts.look();
    } catch {
      // mysqld is starting, stopping or busy. The next poll tries again.
    } finally {
      this.busy = false;
    }
  }

  private async isLost(status: Row | undefined): Promise<boolean> {
    if (status?.["Replica_IO_Running"] === "No" || this.isElsewhere(status)) return true;
    return this.isLockedOut(status);
  }

  /**
   * Whether the primary now accepts members on a different port. The old port may soon present a certificate
   * from another CA.
   */
  private isElsewhere(status: Row | undefined): boolean {
    const { source, options } = this.server;
    if (source === undefined || status === undefined) return false;
    return Number(status["Source_Port"]) !== options.locate(source).port;
  }

  /** MySQL retries indefinitely, even with a password that has been rotated twice since. */
  private async isLockedOut(status: Row | undefined): Promise<boolean> {
    if (Number(status?.["Last_IO_Errno"]) !== ACCESS_DENIED) return false;
    const { password } = replicationAccount(await this.server.options.secrets());
    return password !== this.server.receiverPassword;
  }

  private onSeen(status: Row | undefined, seen: Row): void {
    const executed = clean(seen["executed"]);
    const received = receivedOf({ retrieved: clean(status?.["Retrieved_Gtid_Set"]), executed });
    const readOnly = Number(seen["readOnly"]) === 1;
    const offline = Number(seen["offline"]) === 1;
    // After a clone, the lag samples of the old data no longer apply.
    if (String(seen["uuid"]) !== this.snapshot.serverUuid) this.lag = UNKNOWN_LAG;
    this.lag = afterLook(this.lag, {
      at: performance.now(),
      connected: status?.["Replica_IO_Running"] === "Yes",
      writable: !readOnly,
      received: parseGtidSet(received),
      executed: parseGtidSet(executed),
      behindSeconds: Number(status?.["Seconds_Behind_Source"] ?? 0),
      source: this.sourceHolds(),
    });
    const { ms, caughtUp } = this.lag;
    const lagMs = readOnly ? ms : undefined;
    // A delayed replica accepts direct queries, but is in no Service and is never a donor.
    const serving = !offline && (!readOnly || runs(status)) && this.server.delayMs === 0;
    this.isCalm = serving && received === this.snapshot.executed;
    this.snapshot = {
      version: String(seen["version"]),
      serverUuid: String(seen["uuid"]),
      executed,
      received,
      purged: clean(seen["purged"]),
      lagMs,
      lagsFor: this.cause.of(lagMs, this.server.delayMs),
      caughtUp,
      readOnly,
      offline,
      ...this.counts.last,
      sourcePort: status && Number(status["Source_Port"]),
      replication: replicationOf(status),
    };
    const { address } = this.server.options;
    this.emit({ type: "observed", received, health: { serving, lagMs: lagMs ?? 0, address } });
  }

  private sourceHolds(): Look["source"] {
    const { heard, lag } = this;
    if (lag.connection?.caughtUp === true) return undefined; // The report is needed only to catch up.
    return heard !== undefined && heard.term === this.following
      ? { at: heard.at, held: parseGtidSet(heard.held) }
      : undefined;
  }

  private lookAfterApplier(status: Row | undefined): void {
    const failed = status?.["Replica_SQL_Running"] === "No" && Number(status["Last_SQL_Errno"]) !== 0;
    const [care, start] = onApplier(this.care, { now: performance.now(), failed });
    this.care = care;
    if (start) this.restart(withoutValues(status?.["Last_SQL_Error"]));
  }

  /**
   * Runs only while the member is following and no action is running. The statement has its own session and
   * no timeout: it first flushes to disk, which a KILL would not shorten, and actions wait for killed
   * statements.
   */
  private lookAfterLog(transactions: number): void {
    const executed = countGtid(parseGtidSet(this.snapshot.executed ?? ""));
    const [file, rotate] = onExecutedCount(this.file, executed, transactions);
    this.file = file;
    if (!rotate || this.rotating) return;
    this.rotating = true;
    void this.server
      .session("rotate")
      .query("FLUSH BINARY LOGS")
      .catch(() => undefined) // The next try comes after as many transactions again.
      .finally(() => (this.rotating = false));
  }
}

function replicationOf(status: Row | undefined): MysqldSnapshot["replication"] {
  if (status === undefined) return undefined;
  const errors = [status["Last_IO_Error"], status["Last_SQL_Error"]].filter(
    (text) => text !== "" && text !== undefined,
  );
  return {
    receiver: String(status["Replica_IO_Running"]),
    applier: String(status["Replica_SQL_Running"]),
    error: errors.length === 0 ? undefined : errors.map(withoutValues).join("; "),
  };
}
