/**
 * Polls mysqld to give the core hints (`observed`) and to fill the status (`snapshot`). Safety never depends
 * on it.
 */
import { countGtids, parseGtidSet } from "../../../api/mysql/gtid";
import { pollOnSharedTimer } from "../../runtime/pollTimer";
import type { RaftEvent, RaftTerm } from "../core/types";
import { NO_APPLIER_RESTARTS, planApplierRestart, type ApplierRestartState } from "./applierRestart";
import { MysqldUsageSampler } from "../../member/usageSampler";
import {
  updateReplicationLag,
  UNKNOWN_REPLICATION_LAG,
  type ReplicationLagObservation,
} from "../../member/lag";
import { LagCauseDetector } from "../../member/lagCause";
import { LOGINS_HELD_SQL_CONDITION } from "../../mysqld/clients/heldLogins";
import type { MysqldSnapshot } from "../../mysqld/snapshot";
import { planBinlogRotation, MIN_TRANSACTIONS_FOR_ROTATION, type BinlogRotationState } from "./rotation";
import {
  stripGtidWhitespace,
  hasSourcePurgedBinlogs,
  findDefaultChannel,
  isChannelRunning,
  redactMysqlError,
  type MysqldServer,
} from "../../mysqld/server";
import { ER_ACCESS_DENIED, type SqlRow } from "../../mysqld/connections/session";
import { computeReceivedGtids } from "./gtidSets";
import { getReplicationAccount } from "../../mysqld/sql";

const STATE_QUERY = `SELECT @@global.gtid_executed executed, @@global.gtid_purged purged, @@global.super_read_only readOnly, @@global.offline_mode OR ${LOGINS_HELD_SQL_CONDITION} offline, @@global.server_uuid uuid, @@version version`;
const QUERY_TIMEOUT_MS = 2_000;

export class ReplicationObserver {
  snapshot: MysqldSnapshot = {};
  private lag = UNKNOWN_REPLICATION_LAG;
  private stopPolling: (() => void) | undefined;
  private busy = false;
  /** The member is healthy and nothing was written since the previous poll, so the next poll is skipped. */
  private isCalm = false;
  private restarts: ApplierRestartState = NO_APPLIER_RESTARTS;
  private file: BinlogRotationState | undefined;
  private rotating = false;
  private readonly usage: MysqldUsageSampler;
  private readonly lagCause: LagCauseDetector;

  /** @param restart queues a restart of the applier, which stopped with the given error */
  constructor(
    private readonly server: MysqldServer,
    private readonly emit: (event: RaftEvent) => void,
    private readonly restart: (error: string) => void,
  ) {
    this.lagCause = new LagCauseDetector(server);
    this.usage = new MysqldUsageSampler(server);
  }

  /**
   * The term whose leader the receiver is connected to. Undefined while an action is changing the receiver,
   * or if it should stay stopped.
   */
  following: RaftTerm | undefined;

  /** The GTIDs that the leader last reported, and when, in monotonic milliseconds. */
  heard: { readonly term: RaftTerm; readonly held: string; readonly at: number } | undefined;

  start(): void {
    this.stopPolling ??= pollOnSharedTimer(() => void this.tick(), this.server.limits.observeMs);
  }

  stop(): void {
    this.stopPolling?.();
    this.stopPolling = undefined;
    this.following = undefined;
    this.lag = UNKNOWN_REPLICATION_LAG;
    this.snapshot = {};
    this.file = undefined;
    this.usage.reset();
  }

  /** Ensures that the next poll is not skipped. */
  markChanged(): void {
    this.isCalm = false;
  }

  /** Call this when other members are about to replicate from this one. */
  rotateLongBinlog(): void {
    if (this.following !== undefined) this.rotateBinlogIfDue(MIN_TRANSACTIONS_FOR_ROTATION);
  }

  private async tick(): Promise<void> {
    const { isCalm } = this;
    this.isCalm = false;
    if (this.busy || isCalm) return;
    this.busy = true;
    try {
      const session = this.server.session("observe");
      const { following } = this;
      const [channels = [], [seen] = []] = await session.batch(
        ["SHOW REPLICA STATUS", STATE_QUERY],
        QUERY_TIMEOUT_MS,
      );
      const status = findDefaultChannel(channels);
      if (this.stopPolling === undefined || seen === undefined) return;
      this.updateSnapshot(status, seen);
      const lost = await this.isReceiverLost(status);
      // The loss is reported once. A receiver that shows "Connecting" retries automatically.
      if (following !== undefined && following === this.following && lost) {
        this.following = undefined;
        this.emit({ type: "receiverLost", term: following, purged: hasSourcePurgedBinlogs(status) });
      }
      if (following !== undefined && following === this.following) {
        this.restartApplierIfDue(status);
        this.rotateBinlogIfDue(this.server.limits.logTransactions);
      }
      await this.usage.sampleIfDue();
    } catch {
      // mysqld is starting, stopping or busy. The next poll tries again.
    } finally {
      this.busy = false;
    }
  }

  private async isReceiverLost(status: SqlRow | undefined): Promise<boolean> {
    if (status?.["Replica_IO_Running"] === "No" || this.hasSourcePortChanged(status)) return true;
    return this.isLockedOut(status);
  }

  /**
   * Whether the primary now accepts members on a different port. The old port may soon present a certificate
   * from another CA.
   */
  private hasSourcePortChanged(status: SqlRow | undefined): boolean {
    const { source, options } = this.server;
    if (source === undefined || status === undefined) return false;
    return Number(status["Source_Port"]) !== options.locate(source).port;
  }

  /** MySQL retries indefinitely, even with a password that has been rotated twice since. */
  private async isLockedOut(status: SqlRow | undefined): Promise<boolean> {
    if (Number(status?.["Last_IO_Errno"]) !== ER_ACCESS_DENIED) return false;
    const { password } = getReplicationAccount(await this.server.options.secrets());
    return password !== this.server.receiverPassword;
  }

  private updateSnapshot(status: SqlRow | undefined, seen: SqlRow): void {
    const executed = stripGtidWhitespace(seen["executed"]);
    const received = computeReceivedGtids({
      retrieved: stripGtidWhitespace(status?.["Retrieved_Gtid_Set"]),
      executed,
    });
    const readOnly = Number(seen["readOnly"]) === 1;
    const offline = Number(seen["offline"]) === 1;
    // After a clone, the lag samples of the old data no longer apply.
    if (String(seen["uuid"]) !== this.snapshot.serverUuid) this.lag = UNKNOWN_REPLICATION_LAG;
    this.lag = updateReplicationLag(this.lag, {
      at: performance.now(),
      connected: status?.["Replica_IO_Running"] === "Yes",
      writable: !readOnly,
      received: parseGtidSet(received),
      executed: parseGtidSet(executed),
      behindSeconds: Number(status?.["Seconds_Behind_Source"] ?? 0),
      source: this.getSourceReport(),
    });
    const { ms, caughtUp } = this.lag;
    const lagMs = readOnly ? ms : undefined;
    // A delayed replica accepts direct queries, but is in no Service and is never a donor.
    const serving = !offline && (!readOnly || isChannelRunning(status)) && this.server.delayMs === 0;
    this.isCalm = serving && received === this.snapshot.executed;
    this.snapshot = {
      version: String(seen["version"]),
      serverUuid: String(seen["uuid"]),
      executed,
      received,
      purged: stripGtidWhitespace(seen["purged"]),
      lagMs,
      lagsFor: this.lagCause.getCause(lagMs, this.server.delayMs),
      caughtUp,
      readOnly,
      offline,
      ...this.usage.last,
      sourcePort: status && Number(status["Source_Port"]),
      replication: summariseReplication(status),
    };
    const { address, node } = this.server.options;
    const health = { serving, lagMs: lagMs ?? 0, address, node };
    this.emit({ type: "observed", received, executed, health });
  }

  private getSourceReport(): ReplicationLagObservation["source"] {
    const { heard, lag } = this;
    if (lag.connection?.caughtUp === true) return undefined; // The report is needed only to catch up.
    return heard !== undefined && heard.term === this.following
      ? { at: heard.at, held: parseGtidSet(heard.held) }
      : undefined;
  }

  private restartApplierIfDue(status: SqlRow | undefined): void {
    const failed = status?.["Replica_SQL_Running"] === "No" && Number(status["Last_SQL_Errno"]) !== 0;
    const [restarts, start] = planApplierRestart(this.restarts, { now: performance.now(), failed });
    this.restarts = restarts;
    if (start) this.restart(redactMysqlError(status?.["Last_SQL_Error"]));
  }

  /**
   * Runs only while the member is following and no action is running. The statement has its own session and
   * no timeout: it first flushes to disk, which a KILL would not shorten, and actions wait for killed
   * statements.
   */
  private rotateBinlogIfDue(transactions: number): void {
    const executed = countGtids(parseGtidSet(this.snapshot.executed ?? ""));
    const [file, rotate] = planBinlogRotation(this.file, executed, transactions);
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

function summariseReplication(status: SqlRow | undefined): MysqldSnapshot["replication"] {
  if (status === undefined) return undefined;
  const errors = [status["Last_IO_Error"], status["Last_SQL_Error"]].filter(
    (text) => text !== "" && text !== undefined,
  );
  return {
    receiver: String(status["Replica_IO_Running"]),
    applier: String(status["Replica_SQL_Running"]),
    error: errors.length === 0 ? undefined : errors.map(redactMysqlError).join("; "),
  };
}
