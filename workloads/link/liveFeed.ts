/**
 * Continuously streams to one replica the committed transactions that it is missing, in log order. A
 * transaction is held back until a majority of the source's members has it, because the source could still
 * discard it and it could not be undone here (docs/design/protocol.md, Standby clusters).
 *
 * The feed stores nothing. After a failure on either side, the replica reconnects with its current GTID set.
 */
import { BINLOG_EVENT, EVENT_HEADER_BYTES, parseTransactionHeader } from "../../api/mysql/binlog";
import type { InternalAccountNames } from "../../api/mysql/events";
import type { GtidSet, GtidText } from "../../api/mysql/gtid";
import type { ReplicaClusterAnnouncement } from "../../api/wire/replicaClusters";
import type { BinlogEventChunk } from "../binlog/events";
import { CommittedGtidPoller } from "../archiver/committedGtidPoller";
import {
  announceReplicaCluster,
  BinlogStream,
  type BinlogSourceConnection,
  type BinlogSourceEndpoint,
} from "../binlog/source";
import { emptyIfClusterLocal, MAX_INSPECTED_TRANSACTION_BYTES } from "./localTransactions";
import { LINK_HEARTBEAT_INTERVAL_MS, waitUntilCommitted, type BinlogSender } from "./sender";

export interface LiveBinlogFeedOptions {
  readonly endpoint: BinlogSourceEndpoint;
  /** The transactions that the replica already has. */
  readonly replicaGtids: GtidSet;
  readonly agentAccounts: InternalAccountNames;
  readonly announcement?: ReplicaClusterAnnouncement | undefined;
  readonly getAppliedGtids?: () => GtidText | undefined;
  /** Rejects if this server must not be replicated. */
  readonly checkSource?: (session: BinlogSourceConnection) => Promise<void>;
  readonly sender: BinlogSender;
  /** Aborted when the replica disconnects. */
  readonly signal: AbortSignal;
}

interface PendingTransaction {
  /** The number of bytes still to arrive. */
  remainingBytes: number;
  /** The bytes received so far. Only small transactions are buffered. */
  readonly chunks?: Buffer[];
}

export class LiveBinlogFeed {
  private pending: PendingTransaction | undefined;
  private announcedGtids: GtidText | undefined;
  private readonly sender: BinlogSender;

  private constructor(
    private readonly options: LiveBinlogFeedOptions,
    private readonly dump: BinlogStream,
    private readonly commitPoller: CommittedGtidPoller,
  ) {
    this.sender = options.sender;
  }

  /** Runs until the source fails or the signal is aborted, and then rejects. */
  static async run(options: LiveBinlogFeedOptions): Promise<never> {
    const committed = await CommittedGtidPoller.open(options.endpoint);
    try {
      await options.checkSource?.(committed.session);
      const dump = await BinlogStream.begin(options.endpoint, options.replicaGtids, options.announcement);
      try {
        committed.assertSameServer(dump.serverUuid);
        return await new LiveBinlogFeed(options, dump, committed).forward();
      } finally {
        dump.close();
      }
    } finally {
      committed.close();
    }
  }

  private async forward(): Promise<never> {
    const { signal } = this.options;
    for (;;) {
      signal.throwIfAborted();
      for (const chunk of await this.dump.read(LINK_HEARTBEAT_INTERVAL_MS / 2)) await this.handleEvent(chunk);
      await this.sendHeartbeat();
      await this.announcePosition();
    }
  }

  /** Lets the source purge the binary logs that the replica has applied. */
  private async announcePosition(): Promise<void> {
    const { announcement, getAppliedGtids } = this.options;
    const applied = getAppliedGtids?.();
    if (announcement === undefined || applied === this.announcedGtids) return;
    this.announcedGtids = applied;
    await announceReplicaCluster(this.commitPoller.session, { ...announcement, applied });
  }

  /** No heartbeat is sent during a transaction, whose own bytes keep the connection alive. */
  private async sendHeartbeat(): Promise<void> {
    if (this.pending === undefined) await this.sender.sendHeartbeat();
  }

  private async handleEvent(chunk: BinlogEventChunk): Promise<void> {
    if (chunk.type === BINLOG_EVENT.formatDescription) return this.sender.beginLog(chunk.event);
    if (chunk.type !== undefined) return this.beginTransaction(chunk.type, chunk.event);
    await this.continueTransaction(chunk.bytes);
  }

  private async beginTransaction(type: number, event: Buffer): Promise<void> {
    if (type === BINLOG_EVENT.anonymous || this.pending !== undefined)
      throw new Error("the source sent a transaction that has no GTID or starts inside another transaction");
    const { gtid, bytes } = parseTransactionHeader(type, event.subarray(EVENT_HEADER_BYTES));
    await waitUntilCommitted(this.commitPoller, gtid, {
      signal: this.options.signal,
      sendHeartbeat: () => this.sendHeartbeat(),
    });
    // The position field has four bytes, but a log can be longer than 4 GiB.
    this.sender.position = (event.readUInt32LE(13) - event.length + bytes) % 2 ** 32;
    this.pending = { remainingBytes: bytes, ...(bytes <= MAX_INSPECTED_TRANSACTION_BYTES && { chunks: [] }) };
    await this.continueTransaction(event);
  }

  private async continueTransaction(bytes: Buffer): Promise<void> {
    const { pending } = this;
    if (pending === undefined || bytes.length > pending.remainingBytes)
      throw new Error("the source sent events outside a transaction");
    pending.remainingBytes -= bytes.length;
    if (pending.chunks === undefined) await this.sender.stream(bytes);
    else pending.chunks.push(bytes);
    if (pending.remainingBytes > 0) return;
    this.pending = undefined;
    if (pending.chunks)
      await this.sender.stream(
        emptyIfClusterLocal(Buffer.concat(pending.chunks), this.options.agentAccounts),
      );
  }
}
