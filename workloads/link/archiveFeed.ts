/**
 * Streams the source cluster's archive to one replica: first the segments that it is missing, then each new
 * segment as it is stored. An archive contains only committed transactions.
 */
import { Readable } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";
import {
  BINLOG_EVENT,
  parseBinlogEventHeader,
  EVENT_HEADER_BYTES,
  GTID_EVENT_TYPES,
  BINLOG_MAGIC,
  parseTransactionHeader,
} from "../../api/mysql/binlog";
import type { InternalAccountNames } from "../../api/mysql/events";
import {
  containsGtidSet,
  countGtids,
  hasGtid,
  parseGtidSet,
  subtractGtidSet,
  unionGtidSets,
  type GtidSet,
} from "../../api/mysql/gtid";
import type { ArchiveSegment } from "../../api/wire/archive";
import type { ClusterLinkSource } from "../../api/wire/link";
import { getTimelineId } from "../../api/wire/timeline";
import { getGtidsAfterSegment } from "../repository/archive/startPoint";
import { ByteReader } from "../binlog/byteReader";
import { BinlogSegmentStore } from "../repository/archive/segments";
import { readBackupKeys } from "../repository/catalog/backupKeys";
import { findFirstSegmentIndex, type ArchiveHistory } from "../repository/archive/history";
import { openBinlogArchive, type StoredBinlogArchive } from "../repository/archive/storedArchive";
import { followsCurrentTimeline, splitArchiveIntoTimelines } from "../repository/archive/timelines";
import { openBackupStore } from "../store/open";
import { formatCount } from "../../utils/formatCount";
import { emptyIfClusterLocal, MAX_INSPECTED_TRANSACTION_BYTES } from "./localTransactions";
import { LINK_HEARTBEAT_INTERVAL_MS, type BinlogSender } from "./sender";

export interface ArchiveFeedOptions {
  readonly archive: NonNullable<ClusterLinkSource["archive"]>;
  /** The transactions that the replica already has. */
  readonly replicaGtids: GtidSet;
  readonly agentAccounts: InternalAccountNames;
  readonly sender: BinlogSender;
  readonly signal: AbortSignal;
  /** Returns true once a replica with these transactions can switch to the live source. */
  canSwitchToLive(known: GtidSet): boolean;
  /** Reports that everything committed up to this time has been sent. */
  reportProgress(at: string): void;
  /** Reports that the whole archive has been sent, and the transactions that the replica then has. */
  reportEnd(gtids: GtidSet): void;
  /** Throws if this segment must not be replicated. */
  checkSegment(segment: ArchiveSegment): void;
}

/** Each poll for the next segment is a request to the store. */
const POLL_INTERVAL_MS = 1_000;
/** The archive's checkpoint is read once per this many empty polls. */
const POLLS_PER_CHECKPOINT = 5;
/** A larger segment is fetched twice, because nothing is sent before its digest is verified. */
const MAX_BUFFERED_BYTES = 32 * 2 ** 20;
const CHUNK_BYTES = 2 ** 20;

const forkError = (timeline: number): Error =>
  new Error(
    `the source's history has forked, and this cluster is not known to follow timeline ${timeline} of its archive. Make a new backup of the source and restore this cluster from it`,
  );

export class ArchiveFeed {
  private replicaGtids: GtidSet;
  /** No heartbeat is sent during a transaction, whose own bytes keep the connection alive. */
  private isSending = false;

  private constructor(private readonly options: ArchiveFeedOptions) {
    this.replicaGtids = options.replicaGtids;
  }

  /**
   * @returns the replica's transactions when it can switch to the live source
   * @throws the store's error or the abort reason
   */
  static async run(options: ArchiveFeedOptions): Promise<GtidSet> {
    const feed = new ArchiveFeed(options);
    await options.sender.beginLog();
    // A store request can take longer than the replica's timeout.
    const sendHeartbeat = (): unknown =>
      feed.isSending || options.sender.sendHeartbeat().catch(() => undefined);
    const heartbeatTimer = setInterval(sendHeartbeat, LINK_HEARTBEAT_INTERVAL_MS / 2);
    await feed.forward().finally(() => clearInterval(heartbeatTimer));
    return feed.replicaGtids;
  }

  private async forward(): Promise<void> {
    const { archive: config, signal, canSwitchToLive, reportProgress } = this.options;
    const keys = await readBackupKeys(config);
    const store = await openBackupStore(config.store);
    const archive = await openBinlogArchive(store, config.clusterId, keys);
    const segments = new BinlogSegmentStore(store, config.clusterId, keys.key, keys.otherKeys);
    if (archive.segmentNumbers.length === 0 && archive.lastCheckpoint === undefined)
      throw new Error(`the store has no archive of cluster ${config.clusterId}`);
    const timelines = await splitArchiveIntoTimelines(archive);
    const [current] = timelines;
    if (!followsCurrentTimeline(timelines, this.replicaGtids)) throw forkError(current.id);
    let last = await this.findLastKnownSegment(current);
    let number = last?.number ?? (current.segmentNumbers[0] ?? 1) - 1;
    for (let emptyPolls = 0; !canSwitchToLive(this.replicaGtids);) {
      const segment = await segments.read(number + 1);
      if (segment) {
        if (getTimelineId(segment) !== current.id) throw forkError(getTimelineId(segment));
        this.options.checkSegment(segment);
        await this.sendSegment(archive, segment);
        [last, number, emptyPolls] = [segment, segment.number, 0];
        reportProgress(segment.lastCommit);
        continue;
      }
      if (emptyPolls++ % POLLS_PER_CHECKPOINT === 0) {
        await this.readCheckpoint(segments, last, number);
        // A hole in the archive is not its end.
        if (number >= (current.segmentNumbers.at(-1) ?? 0)) this.options.reportEnd(this.replicaGtids);
      }
      await sleep(POLL_INTERVAL_MS, undefined, { signal });
    }
  }

  /** Returns the last segment that the replica has in full, if any. */
  private async findLastKnownSegment(archive: ArchiveHistory): Promise<ArchiveSegment | undefined> {
    const isMissing = (segment: ArchiveSegment): boolean =>
      !containsGtidSet(this.replicaGtids, getGtidsAfterSegment(segment));
    const index = await findFirstSegmentIndex(archive, [0, archive.segmentNumbers.length], isMissing);
    return index === 0 ? undefined : archive.readSegment(index - 1);
  }

  /** While nothing is committed, only the checkpoint shows that archiving is still running. */
  private async readCheckpoint(
    segments: BinlogSegmentStore,
    last: ArchiveSegment | undefined,
    number: number,
  ): Promise<void> {
    const checkpoint = await segments.readCheckpoint(last);
    if (checkpoint === undefined) return;
    if (containsGtidSet(this.replicaGtids, parseGtidSet(checkpoint.gtids)))
      this.options.reportProgress(checkpoint.at);
    else if (checkpoint.number > number && (await segments.read(number + 1)) === undefined)
      throw new Error(`segment ${number + 1} is missing from the archive`);
  }

  private async sendSegment(archive: StoredBinlogArchive, segment: ArchiveSegment): Promise<void> {
    const gap = subtractGtidSet(parseGtidSet(`${segment.before},${segment.lost ?? ""}`), this.replicaGtids);
    if (gap.size > 0)
      throw new Error(
        `the archive is missing ${formatCount(countGtids(gap), "transaction")} before segment ${segment.number}`,
      );
    const bytes = new ByteReader(await openVerifiedSegment(archive, segment));
    try {
      await bytes.skipTo(BINLOG_MAGIC.length);
      while (await this.sendNext(bytes)) this.options.signal.throwIfAborted();
    } finally {
      await bytes.close();
    }
    this.replicaGtids = unionGtidSets(this.replicaGtids, getGtidsAfterSegment(segment));
  }

  /** Handles one transaction, or one event between transactions. @returns false at the end of the segment */
  private async sendNext(bytes: ByteReader): Promise<boolean> {
    const { sender } = this.options;
    const { offset } = bytes;
    const header = await bytes.take(EVENT_HEADER_BYTES);
    if (header === undefined) return false;
    const { type, length } = parseBinlogEventHeader(header);
    const body = await readExactly(bytes, length - EVENT_HEADER_BYTES);
    const event = Buffer.concat([header, body]);
    if (type === BINLOG_EVENT.formatDescription) {
      await sender.beginLog(event);
      sender.advancePosition(event.length, event.readUInt32LE(13));
    }
    if (!GTID_EVENT_TYPES.has(type)) return true;
    const { gtid, bytes: size } = parseTransactionHeader(type, body);
    if (hasGtid(this.replicaGtids, gtid)) await bytes.skipTo(offset + size);
    else await this.send(event, bytes, size);
    return true;
  }

  private async send(head: Buffer, bytes: ByteReader, size: number): Promise<void> {
    const { sender, agentAccounts } = this.options;
    const end = head.readUInt32LE(13) - head.length + size;
    if (size <= MAX_INSPECTED_TRANSACTION_BYTES) {
      const whole = emptyIfClusterLocal(
        Buffer.concat([head, await readExactly(bytes, size - head.length)]),
        agentAccounts,
      );
      sender.advancePosition(whole.length, end);
      return sender.stream(whole);
    }
    this.isSending = true;
    await sender.stream(head);
    for (let left = size - head.length; left > 0; left -= CHUNK_BYTES)
      await sender.stream(await readExactly(bytes, Math.min(left, CHUNK_BYTES)));
    sender.advancePosition(size, end);
    this.isSending = false;
  }
}

async function readExactly(bytes: ByteReader, count: number): Promise<Buffer> {
  const taken = await bytes.take(count);
  if (taken === undefined) throw new Error("an archive segment ends in the middle of a transaction");
  return taken;
}

/** @throws Error if the segment fails its integrity check. */
async function openVerifiedSegment(
  archive: StoredBinlogArchive,
  segment: ArchiveSegment,
): Promise<AsyncIterable<Buffer>> {
  const held: Buffer[] = [];
  let bytes = 0;
  try {
    for await (const chunk of archive.openSegment(segment) as AsyncIterable<Buffer>)
      if ((bytes += chunk.length) <= MAX_BUFFERED_BYTES) held.push(chunk);
  } catch (error) {
    throw await archive.explainReadError(segment, error);
  }
  return bytes <= MAX_BUFFERED_BYTES ? Readable.from(held) : archive.openSegment(segment);
}
