/** The logic that all feeds share: log rotation, heartbeats, and holding back uncommitted transactions. */
import type { Writable } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";
import { BINLOG_MAGIC, EVENT_HEADER_BYTES } from "../../api/mysql/binlog";
import { hasGtid, type GtidSet } from "../../api/mysql/gtid";
import { extractPatchVersion } from "../../api/mysql/versions";
import { computeBackoffMs } from "../../utils/backoff";
import { buildHeartbeatEvent, formatLinkLogName, buildRotateEvent } from "./events";
import { EncryptingEventFilter } from "./forceEncryption";
import { BinlogPacketWriter } from "./writer";

/**
 * The replica's heartbeat period is one second, and it disconnects after four periods
 * (`buildChangeSourceSql`).
 */
export const LINK_HEARTBEAT_INTERVAL_MS = 1_000;
/** The delay between polls for a commit. It starts at about the duration of a typical commit. */
const COMMIT_POLL_BACKOFF = { initialMs: 5, maxMs: 50 };
/** In a format description event, the server's version follows the two bytes of the format's. */
const SERVER_VERSION_OFFSET = EVENT_HEADER_BYTES + 2;

export class BinlogSender {
  /** A position at or after the end of what has been sent from the current log. */
  position: number = BINLOG_MAGIC.length;
  /** The MySQL version that wrote the current log. */
  sourceVersion: string | undefined;
  private logNumber = 0;
  private lastSentAtMs = performance.now();
  private readonly writer: BinlogPacketWriter;
  private readonly encryption: EncryptingEventFilter | undefined;

  constructor(
    private readonly options: {
      readonly output: Writable;
      readonly serverId: number;
      /** Whether the replica's cluster has `spec.encryption`. */
      readonly isEncrypted?: boolean | undefined;
    },
  ) {
    this.writer = new BinlogPacketWriter(options.output);
    this.encryption = options.isEncrypted ? new EncryptingEventFilter() : undefined;
  }

  /** Sends event bytes, which may be split at any point. */
  async stream(bytes: Buffer): Promise<void> {
    await this.writer.stream(this.encryption?.filter(bytes) ?? bytes);
    this.lastSentAtMs = performance.now();
  }

  /** Starts a new log, in which positions restart. */
  async beginLog(description?: Buffer): Promise<void> {
    this.logNumber += 1;
    this.position = BINLOG_MAGIC.length;
    if (this.encryption) this.encryption.addedBytes = 0;
    await this.stream(buildRotateEvent(this.options.serverId, formatLinkLogName(this.logNumber)));
    if (!description) return;
    this.sourceVersion = extractPatchVersion(description.toString("latin1", SERVER_VERSION_OFFSET));
    await this.stream(description);
  }

  /**
   * Records that `bytes` were sent, ending at `end` in the source's log. The replica sums event lengths, and
   * stops if a heartbeat's position is lower than that sum.
   */
  advancePosition(bytes: number, end: number): void {
    this.position = Math.max(this.position + bytes, end) % 2 ** 32;
  }

  /** Sends a heartbeat if the connection has been idle. It must not be called in the middle of an event. */
  async sendHeartbeat(): Promise<void> {
    if (this.logNumber === 0 || performance.now() - this.lastSentAtMs < LINK_HEARTBEAT_INTERVAL_MS) return;
    await this.stream(
      buildHeartbeatEvent(this.options.serverId, {
        logName: formatLinkLogName(this.logNumber),
        position: (this.position + (this.encryption?.addedBytes ?? 0)) % 2 ** 32,
      }),
    );
  }
}

export interface CommittedGtidSource {
  readonly committedGtids: GtidSet;
  refresh(): Promise<void>;
}

export async function waitUntilCommitted(
  commits: CommittedGtidSource,
  gtid: string,
  { signal, sendHeartbeat }: { readonly signal: AbortSignal; readonly sendHeartbeat: () => Promise<void> },
): Promise<void> {
  for (let retries = 0; !hasGtid(commits.committedGtids, gtid); retries += 1) {
    await commits.refresh();
    if (hasGtid(commits.committedGtids, gtid)) return;
    await sleep(computeBackoffMs(COMMIT_POLL_BACKOFF, retries), undefined, { signal });
    await sendHeartbeat();
  }
}
