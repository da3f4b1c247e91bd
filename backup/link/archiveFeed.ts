/**
 * Streams the source cluster's archive to one replica: first the segments that it is missing, then each new
 * segment as it is stored. An archive contains only committed transactions.
 */
import { Readable } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";
import { EVENT, eventHeader, HEADER_BYTES, HEADS, MAGIC, transactionHead } from "../../api/mysql/binlog";
import type { OwnAccounts } from "../../api/mysql/events";
import {
  containsGtid,
  countGtid,
  hasGtid,
  parseGtidSet,
  subtractGtid,
  unionGtid,
  type GtidSet,
} from "../../api/mysql/gtid";
import type { ArchivedPiece } from "../../api/wire/archive";
import type { FromCluster } from "../../api/wire/link";
import { timelineIdOf } from "../../api/wire/timeline";
import { knownAfter } from "../binlogs/beginning";
import { ByteReader } from "../binlogs/byteReader";
import { Pieces } from "../binlogs/pieces";
import { readKey } from "../catalog/encryption";
import { firstPlace, type History } from "../replay/history";
import { openArchive, type Archive } from "../replay/stored";
import { followsCurrentTimeline, timelinesOf } from "../replay/timelines";
import { openStore } from "../store/open";
import { formatCount } from "../../lib/formatCount";
import { forOthers, LOOKED_AT_BYTES } from "./ownRows";
import { HEARTBEAT_MS, type Sender } from "./sender";

export interface ArchiveFeedOptions {
  readonly archive: NonNullable<FromCluster["archive"]>;
  /** The transactions that the replica already has. */
  readonly known: GtidSet;
  readonly agents: OwnAccounts;
  readonly out: Sender;
  readonly signal: AbortSignal;
  /** Returns true once a replica with these transactions can switch to the live source. */
  isOver(known: GtidSet): boolean;
  /** Reports that everything committed up to this time has been sent. */
  reached(at: string): void;
}

/** Each poll for the next segment is a request to the store. */
const LOOK_MS = 1_000;
/** The archive's checkpoint is read once per this many empty polls. */
const QUIET_LOOKS = 5;
/** A larger segment is fetched twice, because nothing is sent before its digest is verified. */
const HELD_BYTES = 32 * 2 ** 20;
const CHUNK_BYTES = 2 ** 20;

const forkError = (timeline: number): Error =>
  new Error(
    `the source's history has forked, and this cluster is not known to follow timeline ${timeline} of its archive. Make a new backup of the source and restore this cluster from it`,
  );

export class ArchiveFeed {
  private known: GtidSet;
  /** No heartbeat is sent during a transaction, whose own bytes keep the connection alive. */
  private isSending = false;

  private constructor(private readonly options: ArchiveFeedOptions) {
    this.known = options.known;
  }

  /**
   * @returns the replica's transactions when it can switch to the live source
   * @throws the store's error or the abort reason
   */
  static async run(options: ArchiveFeedOptions): Promise<GtidSet> {
    const feed = new ArchiveFeed(options);
    await options.out.beginLog();
    // A store request can take longer than the replica's timeout.
    const beat = (): unknown => feed.isSending || options.out.beat().catch(() => undefined);
    const beating = setInterval(beat, HEARTBEAT_MS / 2);
    await feed.pass().finally(() => clearInterval(beating));
    return feed.known;
  }

  private async pass(): Promise<void> {
    const { archive: config, signal, isOver, reached } = this.options;
    const key = await readKey(config.key);
    const store = await openStore(config.store);
    const archive = await openArchive(store, config.clusterId, key);
    const pieces = new Pieces(store, config.clusterId, key);
    if (archive.numbers.length === 0 && archive.reached === undefined)
      throw new Error(`the store has no archive of cluster ${config.clusterId}`);
    const timelines = await timelinesOf(archive);
    const [current] = timelines;
    if (!followsCurrentTimeline(timelines, this.known)) throw forkError(current.id);
    let last = await this.lastKnown(current);
    let number = last?.number ?? (current.numbers[0] ?? 1) - 1;
    for (let quiet = 0; !isOver(this.known);) {
      const piece = await pieces.read(number + 1);
      if (piece) {
        if (timelineIdOf(piece) !== current.id) throw forkError(timelineIdOf(piece));
        await this.take(archive, piece);
        [last, number, quiet] = [piece, piece.number, 0];
        reached(piece.lastCommit);
        continue;
      }
      if (quiet++ % QUIET_LOOKS === 0) await this.lookAtMark(pieces, last, number);
      await sleep(LOOK_MS, undefined, { signal });
    }
  }

  /** Returns the last segment that the replica has in full, if any. */
  private async lastKnown(archive: History): Promise<ArchivedPiece | undefined> {
    const lacks = (piece: ArchivedPiece): boolean => !containsGtid(this.known, knownAfter(piece));
    const place = await firstPlace(archive, [0, archive.numbers.length], lacks);
    return place === 0 ? undefined : archive.piece(place - 1);
  }

  /** While nothing is committed, only the checkpoint shows that archiving is still running. */
  private async lookAtMark(pieces: Pieces, last: ArchivedPiece | undefined, number: number): Promise<void> {
    const mark = await pieces.reached(last);
    if (mark === undefined) return;
    if (containsGtid(this.known, parseGtidSet(mark.gtids))) this.options.reached(mark.at);
    else if (mark.number > number && (await pieces.read(number + 1)) === undefined)
      throw new Error(`segment ${number + 1} is missing from the archive`);
  }

  private async take(archive: Archive, piece: ArchivedPiece): Promise<void> {
    const hole = subtractGtid(parseGtidSet(`${piece.before},${piece.lost ?? ""}`), this.known);
    if (hole.size > 0)
      throw new Error(
        `the archive is missing ${formatCount(countGtid(hole), "transaction")} before segment ${piece.number}`,
      );
    const bytes = new ByteReader(await checked(archive, piece));
    try {
      await bytes.skipTo(MAGIC.length);
      while (await this.next(bytes)) this.options.signal.throwIfAborted();
    } finally {
      await bytes.close();
    }
    this.known = unionGtid(this.known, knownAfter(piece));
  }

  /** Handles one transaction, or one event between transactions. @returns false at the end of the segment */
  private async next(bytes: ByteReader): Promise<boolean> {
    const { out } = this.options;
    const { offset } = bytes;
    const header = await bytes.take(HEADER_BYTES);
    if (header === undefined) return false;
    const { type, length } = eventHeader(header);
    const body = await needed(bytes, length - HEADER_BYTES);
    const event = Buffer.concat([header, body]);
    if (type === EVENT.formatDescription) {
      await out.beginLog(event);
      out.count(event.length, event.readUInt32LE(13));
    }
    if (!HEADS.has(type)) return true;
    const { gtid, bytes: size } = transactionHead(type, body);
    if (hasGtid(this.known, gtid)) await bytes.skipTo(offset + size);
    else await this.send(event, bytes, size);
    return true;
  }

  private async send(head: Buffer, bytes: ByteReader, size: number): Promise<void> {
    const { out, agents } = this.options;
    const end = head.readUInt32LE(13) - head.length + size;
    if (size <= LOOKED_AT_BYTES) {
      const whole = forOthers(Buffer.concat([head, await needed(bytes, size - head.length)]), agents);
      out.count(whole.length, end);
      return out.stream(whole);
    }
    this.isSending = true;
    await out.stream(head);
    for (let left = size - head.length; left > 0; left -= CHUNK_BYTES)
      await out.stream(await needed(bytes, Math.min(left, CHUNK_BYTES)));
    out.count(size, end);
    this.isSending = false;
  }
}

async function needed(bytes: ByteReader, count: number): Promise<Buffer> {
  const taken = await bytes.take(count);
  if (taken === undefined) throw new Error("an archive segment ends in the middle of a transaction");
  return taken;
}

/** @throws Error if the segment fails its integrity check. */
async function checked(archive: Archive, piece: ArchivedPiece): Promise<AsyncIterable<Buffer>> {
  const held: Buffer[] = [];
  let bytes = 0;
  try {
    for await (const chunk of archive.open(piece) as AsyncIterable<Buffer>)
      if ((bytes += chunk.length) <= HELD_BYTES) held.push(chunk);
  } catch (error) {
    throw await archive.explain(piece, error);
  }
  return bytes <= HELD_BYTES ? Readable.from(held) : archive.open(piece);
}
