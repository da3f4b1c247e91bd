/**
 * Streams an external server's binary log to one replica, event by event, because MySQL 5.7 does not record
 * transaction lengths. As in liveFeed.ts, only committed transactions are sent, although MariaDB and MySQL
 * without GTIDs do not distinguish committed from logged. migrationFilter.ts removes what is not migrated.
 */
import { randomInt, randomUUID } from "node:crypto";
import {
  BINLOG_EVENT,
  parseBinlogEventHeader,
  parseGtidEvent,
  hasEventChecksums,
  EVENT_HEADER_BYTES,
  BINLOG_MAGIC,
} from "../../api/mysql/binlog";
import { EMPTY_GTID_SET, type GtidSet } from "../../api/mysql/gtid";
import type { ExternalLinkSource } from "../../api/wire/link";
import { BINLOG_CONTROL_EVENT_TYPES, type BinlogEventChunk } from "../binlog/events";
import { encodeBinlogDumpGtidCommand, encodeBinlogDumpCommand } from "../binlog/encode";
import { BinlogStream } from "../binlog/source";
import { formatMariadbGtid, findMariadbResumePosition } from "../migration/mariadb";
import { findLastBinlogAnchor, type ExternalBinlogPosition } from "../migration/positions";
import { ExternalServerSession } from "../migration/server";
import { readSystemTimeZone } from "../migration/settings";
import { getConnectionSocket } from "../../lib/mysqlProtocol/mysql2Client";
import type { LiveBinlogFeedOptions } from "./liveFeed";
import { MariadbBinlogTranslator, type TranslatedEvent } from "./mariadb";
import { MigrationEventFilter } from "./migrationFilter";
import { SyntheticGtidAssigner } from "./gtidAssigner";
import type { ExternalCommitTracker } from "./externalCommits";
import { LINK_HEARTBEAT_INTERVAL_MS, waitUntilCommitted, type BinlogSender } from "./sender";

type ExternalFeedOptions = Pick<LiveBinlogFeedOptions, "replicaGtids" | "sender" | "signal"> &
  ExternalLinkSource & {
    readonly commitTracker: ExternalCommitTracker;
    /** Called for each change to migrated data. `serverId` identifies the server on which a client made it. */
    readonly onChange?: (change: { readonly serverId: number; readonly object: string | undefined }) => void;
  };

const QUERY_TIMEOUT_MS = 15_000;
/** The link inspects statements and all MariaDB events, and holds several copies of each in memory. */
const MAX_INSPECTED_EVENT_BYTES = 32 * 2 ** 20;
/** Uses the variable names from before MySQL 8.0.26. The period is in nanoseconds. */
const LEGACY_DUMP_SETTINGS =
  "SET @master_binlog_checksum = 'CRC32', @master_heartbeat_period = 5000000000, @slave_uuid = UUID()";
/** MariaDB disconnects any other reader with the same server ID, so each connection has its own. */
const pickReaderServerId = (): number => randomInt(2 ** 31, 2 ** 32 - 2);

/**
 * An event that is being received. `remainingBytes` counts the bytes still to arrive, and `chunks` buffers an
 * inspected event.
 */
interface PendingEvent {
  remainingBytes: number;
  readonly chunks?: Buffer[];
  /** Whether the replica already has the event, or receives a substitute. */
  readonly isDropped?: boolean;
  readonly substitute?: readonly TranslatedEvent[];
}

export class ExternalBinlogFeed {
  committedGtids: GtidSet = EMPTY_GTID_SET;
  private readonly sender: BinlogSender;
  private readonly mariadbTranslator: MariadbBinlogTranslator | undefined;
  private readonly filter: MigrationEventFilter;
  private gtidAssigner: SyntheticGtidAssigner | undefined;
  private pending: PendingEvent | undefined;
  private eventServerId = 0;

  private constructor(
    private readonly options: ExternalFeedOptions,
    private readonly sourceServer: ExternalServerSession,
    private readonly sourceIdentity: string,
    systemTimeZone: string,
  ) {
    this.sender = options.sender;
    this.filter = new MigrationEventFilter(options.destination, randomUUID(), systemTimeZone);
    this.filter.onChange = (object) => options.onChange?.({ serverId: this.eventServerId, object });
    if (sourceServer.isMariadb) this.mariadbTranslator = new MariadbBinlogTranslator(options.replicaGtids);
  }

  /** Runs until the source fails or the signal is aborted, and then rejects. */
  static async run(options: ExternalFeedOptions): Promise<never> {
    const sourceServer = await ExternalServerSession.connectToAny(options.outside, QUERY_TIMEOUT_MS);
    try {
      const zone = await readSystemTimeZone(sourceServer, options.destination);
      const feed = new ExternalBinlogFeed(options, sourceServer, await sourceServer.readIdentity(), zone);
      const dump = await feed.beginDump();
      options.commitTracker.filter = feed.filter;
      return await feed.forward(dump).finally(() => {
        dump.close();
        if (options.commitTracker.filter === feed.filter) options.commitTracker.filter = undefined;
      });
    } finally {
      sourceServer.close();
    }
  }

  async refresh(): Promise<void> {
    this.committedGtids = await this.sourceServer.readCommittedGtids();
  }

  private async beginDump(): Promise<BinlogStream> {
    const { endpoint, identitySql } = this.sourceServer;
    const { settings, command } = await this.buildDumpRequest();
    const server = await ExternalServerSession.connect(this.options.outside, endpoint, QUERY_TIMEOUT_MS);
    const queryRow = (sql: string) => server.queryRow(settings).then(() => server.queryRow(sql));
    const connection = { queryRow, socket: getConnectionSocket(server.connection) };
    const streamOptions = { identity: identitySql, includeControlEvents: true };
    const dump = await BinlogStream.fromConnection(connection, command, streamOptions);
    if (dump.serverUuid === this.sourceIdentity) return dump;
    dump.close();
    throw new Error("the source address reaches more than one server: use the address of a single server");
  }

  /** Builds the request for everything that the replica is missing. */
  private async buildDumpRequest(): Promise<{ readonly settings: string; readonly command: Buffer }> {
    const { replicaGtids } = this.options;
    const anchor = findLastBinlogAnchor(replicaGtids);
    if (anchor) return { settings: LEGACY_DUMP_SETTINGS, command: await this.assignGtidsFrom(anchor) };
    await this.refresh();
    if (this.mariadbTranslator) {
      const position = findMariadbResumePosition(replicaGtids).map(formatMariadbGtid).join(",");
      const settings = `${LEGACY_DUMP_SETTINGS}, @mariadb_slave_capability = 4, @slave_connect_state = '${position}'`;
      // MariaDB uses COM_BINLOG_DUMP without a file name, and takes the position from the session.
      return { settings, command: encodeBinlogDumpCommand("", BINLOG_MAGIC.length, pickReaderServerId()) };
    }
    // A server without GTID tag support cannot parse a set that contains tags.
    const plain = new Map(
      [...replicaGtids].filter(([source]) => !source.includes(":") || this.committedGtids.has(source)),
    );
    const command = encodeBinlogDumpGtidCommand(plain, pickReaderServerId());
    return { settings: LEGACY_DUMP_SETTINGS, command };
  }

  /** @returns the command that requests the log from the anchor onwards */
  private async assignGtidsFrom(anchor: ExternalBinlogPosition): Promise<Buffer> {
    const { baseName, serverHash } = await this.sourceServer.readBinlogEnd();
    if (serverHash !== anchor.serverHash)
      throw new Error(
        "the source is not the server that was copied, and replication cannot switch servers without GTIDs",
      );
    const { commitTracker, replicaGtids } = this.options;
    commitTracker.gtidAssigner = this.gtidAssigner = new SyntheticGtidAssigner(anchor, replicaGtids);
    const file = `${baseName}.${String(anchor.fileNumber).padStart(6, "0")}`;
    return encodeBinlogDumpCommand(file, anchor.position, pickReaderServerId());
  }

  private async forward(dump: BinlogStream): Promise<never> {
    for (;;) {
      this.options.signal.throwIfAborted();
      for (const chunk of await dump.read(LINK_HEARTBEAT_INTERVAL_MS / 2)) await this.handleEvent(chunk);
      if (this.pending === undefined || this.pending.isDropped === true) await this.sender.sendHeartbeat();
    }
  }

  private async handleEvent(chunk: BinlogEventChunk): Promise<void> {
    if (chunk.type === undefined) return this.continueEvent(chunk.bytes);
    const { gtidAssigner } = this;
    const { type, event } = chunk;
    if (type === BINLOG_EVENT.rotate) return gtidAssigner?.rotate(event);
    if (type === BINLOG_EVENT.formatDescription) await this.beginLog(event);
    else if (!BINLOG_CONTROL_EVENT_TYPES.has(type)) await this.beginTransaction(type, event);
    gtidAssigner?.advancePosition(event);
  }

  private async beginLog(original: Buffer): Promise<void> {
    if (!hasEventChecksums(original.subarray(EVENT_HEADER_BYTES)))
      throw new Error("the source's log has no checksums: binlog_checksum must stay CRC32");
    const description = this.mariadbTranslator?.translateFormatDescription(original) ?? original;
    await this.sender.beginLog(description);
    this.advancePosition(description);
    for (const event of this.gtidAssigner?.beginFile(original) ?? []) await this.send(event);
  }

  private async beginTransaction(type: number, original: Buffer): Promise<void> {
    this.filter.beginTransaction();
    if (this.gtidAssigner) {
      for (const event of this.gtidAssigner.assignNext(original)) await this.send(event);
      return;
    }
    if (type === BINLOG_EVENT.anonymous)
      throw new Error("the source committed a transaction without a GTID: gtid_mode must stay ON");
    const waiting = { signal: this.options.signal, sendHeartbeat: () => this.sender.sendHeartbeat() };
    await waitUntilCommitted(this, parseGtidEvent(type, original.subarray(EVENT_HEADER_BYTES)), waiting);
    await this.send(original);
  }

  private advancePosition(header: Buffer): void {
    this.sender.advancePosition(parseBinlogEventHeader(header).length, header.readUInt32LE(13));
  }

  private beginEvent(header: Buffer): PendingEvent {
    const { type, length } = parseBinlogEventHeader(header);
    this.eventServerId = header.readUInt32LE(5);
    this.gtidAssigner?.advancePosition(header);
    const dropped = { remainingBytes: length, isDropped: true };
    if (this.gtidAssigner?.isOnReplica === true) return dropped;
    const isInspected =
      (this.filter.needsEvent(type) || this.mariadbTranslator !== undefined) &&
      length <= MAX_INSPECTED_EVENT_BYTES;
    if (isInspected) return { remainingBytes: length, chunks: [] };
    if (this.mariadbTranslator)
      return { ...dropped, substitute: this.mariadbTranslator.translateOversized(header) };
    if (this.filter.isHoldingEvents) {
      const reason = "it is an XA transaction with a statement larger than 32 MiB";
      return { ...dropped, substitute: [{ header, reason }] };
    }
    this.filter.noteUnreadEvent(type);
    this.advancePosition(header);
    return { remainingBytes: length };
  }

  /** An event's header always arrives as a separate chunk. */
  private async continueEvent(bytes: Buffer): Promise<void> {
    const pending = (this.pending ??= this.beginEvent(bytes));
    pending.remainingBytes -= bytes.length;
    if (pending.chunks) pending.chunks.push(bytes);
    else if (pending.isDropped !== true) await this.sender.stream(bytes);
    if (pending.remainingBytes > 0) return;
    this.pending = undefined;
    const whole = pending.chunks && Buffer.concat(pending.chunks);
    const events = whole ? (this.mariadbTranslator?.translate(whole) ?? [whole]) : pending.substitute;
    for (const event of events ?? [])
      for (const filtered of this.filter.filter(event)) await this.send(filtered);
  }

  private async send(event: Buffer): Promise<void> {
    await this.sender.stream(event);
    this.advancePosition(event);
  }
}
