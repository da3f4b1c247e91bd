/**
 * Streams an external server's binary log to one replica, event by event, because MySQL 5.7 does not record
 * transaction lengths. As in liveFeed.ts, only committed transactions are sent, although MariaDB and MySQL
 * without GTIDs do not distinguish committed from logged. The replica's own filter excludes the source's
 * accounts (agent/site/sql.ts).
 */
import { EVENT, eventHeader, gtidOf, hasChecksum, HEADER_BYTES, MAGIC } from "../../api/mysql/binlog";
import { CHECKSUM_BYTES, databaseOf, textAt } from "../../api/mysql/events";
import { EMPTY, type GtidSet } from "../../api/mysql/gtid";
import type { FromOutside } from "../../api/wire/link";
import { ABOUT_FILES, type Sent } from "../binlogs/events";
import { dumpCommand, dumpCommandAt } from "../binlogs/encode";
import { Dump, SERVER_ID, socketOf } from "../binlogs/source";
import { withDefiner } from "../outside/definer";
import { gtidText, positionOf } from "../outside/mariadb";
import { isOfOtherDatabase } from "../outside/otherDatabases";
import { lastAnchor, type Place } from "../outside/positions";
import { OutsideServer } from "../outside/server";
import { headOf, statement, withEnd } from "./events";
import type { FeedOptions } from "./feed";
import { FromMariadb } from "./mariadb";
import { Numbering } from "./numbering";
import type { OutsideLog } from "./outsideLog";
import { HEARTBEAT_MS, untilCommitted, type Sender } from "./sender";

type Options = Pick<FeedOptions, "known" | "out" | "signal"> & FromOutside & { readonly log: OutsideLog };

const ANSWER_MS = 15_000;
/** The link inspects statements and all MariaDB events, and holds several copies of each in memory. */
const READ_MAX = 32 * 2 ** 20;
/** Uses the variable names from before MySQL 8.0.26. The period is in nanoseconds. */
const OLD_NAMES = "SET @master_binlog_checksum = 'CRC32', @master_heartbeat_period = 5000000000";

/**
 * An event that is being received. `left` counts the bytes still to arrive, and `gathered` buffers an
 * inspected event.
 */
interface Coming {
  left: number;
  readonly gathered?: Buffer[];
  /** Whether the replica already has the event. */
  readonly isDropped?: boolean;
}

export class OutsideFeed {
  known: GtidSet = EMPTY;
  private readonly out: Sender;
  private readonly mariadb: FromMariadb | undefined;
  private numbering: Numbering | undefined;
  private coming: Coming | undefined;

  private constructor(
    private readonly options: Options,
    private readonly asked: OutsideServer,
    private readonly identity: string,
  ) {
    this.out = options.out;
    if (asked.isMariadb) this.mariadb = new FromMariadb(positionOf(options.known));
  }

  /** Runs until the source fails or the signal is aborted, and then rejects. */
  static async run(options: Options): Promise<never> {
    const asked = await OutsideServer.first(options.outside, ANSWER_MS);
    try {
      const feed = new OutsideFeed(options, asked, await asked.identify());
      const dump = await feed.beginDump();
      return await feed.pass(dump).finally(() => dump.close());
    } finally {
      asked.close();
    }
  }

  async ask(): Promise<void> {
    this.known = await this.asked.committed();
  }

  private async beginDump(): Promise<Dump> {
    const { options, asked } = this;
    const { settings, command } = await this.request();
    const server = await OutsideServer.at(options.outside, asked.endpoint, ANSWER_MS);
    const ask = (sql: string) => server.row(settings).then(() => server.row(sql));
    const wanted = { identity: asked.identity, aboutFiles: true };
    const dump = await Dump.over({ ask, socket: socketOf(server.connection) }, command, wanted);
    if (dump.uuid === this.identity) return dump;
    dump.close();
    throw new Error("the source address reaches more than one server: use the address of a single server");
  }

  /** Builds the request for everything that the replica is missing. */
  private async request(): Promise<{ readonly settings: string; readonly command: Buffer }> {
    const { known } = this.options;
    const anchor = lastAnchor(known);
    if (anchor) return { settings: OLD_NAMES, command: await this.numberFrom(anchor) };
    await this.ask();
    if (this.mariadb) {
      const position = positionOf(known).map(gtidText).join(",");
      const settings = `${OLD_NAMES}, @mariadb_slave_capability = 4, @slave_connect_state = '${position}'`;
      // MariaDB uses COM_BINLOG_DUMP without a file name, and takes the position from the session.
      return { settings, command: dumpCommandAt("", MAGIC.length, SERVER_ID) };
    }
    // A server without GTID tag support cannot parse a set that contains tags.
    const plain = new Map([...known].filter(([source]) => !source.includes(":") || this.known.has(source)));
    return { settings: OLD_NAMES, command: dumpCommand(plain, SERVER_ID) };
  }

  /** @returns the command that requests the log from the anchor onwards */
  private async numberFrom(anchor: Place): Promise<Buffer> {
    const { base, server } = await this.asked.logEnd();
    if (server !== anchor.server)
      throw new Error(
        "the source is not the server that was copied, and replication cannot switch servers without GTIDs",
      );
    this.options.log.numbering = this.numbering = new Numbering(anchor, this.options.known);
    return dumpCommandAt(`${base}.${String(anchor.file).padStart(6, "0")}`, anchor.position, SERVER_ID);
  }

  private async pass(dump: Dump): Promise<never> {
    for (;;) {
      this.options.signal.throwIfAborted();
      for (const sent of await dump.read(HEARTBEAT_MS / 2)) await this.take(sent);
      if (this.coming === undefined || this.coming.isDropped === true) await this.out.beat();
    }
  }

  private async take(sent: Sent): Promise<void> {
    if (sent.type === undefined) return this.goOn(sent.bytes);
    const { numbering } = this;
    const { type, event } = sent;
    if (type === EVENT.rotate) return numbering?.rotate(event);
    if (type === EVENT.formatDescription) await this.beginLog(event);
    else if (!ABOUT_FILES.has(type)) await this.beginTransaction(type, event);
    numbering?.passed(event);
  }

  private async beginLog(own: Buffer): Promise<void> {
    if (!hasChecksum(own.subarray(HEADER_BYTES)))
      throw new Error("the source's log has no checksums: binlog_checksum must stay CRC32");
    const description = this.mariadb?.description(own) ?? own;
    await this.out.beginLog(description);
    this.count(description);
    for (const event of this.numbering?.begin(own) ?? []) await this.send(event);
  }

  private async beginTransaction(type: number, own: Buffer): Promise<void> {
    if (this.numbering) {
      for (const event of this.numbering.next(own)) await this.send(event);
      return;
    }
    if (type === EVENT.anonymous)
      throw new Error("the source committed a transaction without a GTID: gtid_mode must stay ON");
    const waiting = { signal: this.options.signal, beat: () => this.out.beat() };
    await untilCommitted(this, gtidOf(type, own.subarray(HEADER_BYTES)), waiting);
    await this.send(own);
  }

  private count(header: Buffer): void {
    this.out.count(eventHeader(header).length, header.readUInt32LE(13));
  }

  private begin(header: Buffer): Coming {
    const { type, length } = eventHeader(header);
    this.numbering?.passed(header);
    if (this.numbering?.isKnown === true) return { left: length, isDropped: true };
    const isRead = (type === EVENT.query || this.mariadb !== undefined) && length <= READ_MAX;
    if (isRead) return { left: length, gathered: [] };
    if (this.mariadb) throw new Error("MariaDB sent a row larger than 32 MiB, which cannot be replicated");
    this.count(header);
    return { left: length };
  }

  /** An event's header always arrives as a separate chunk. */
  private async goOn(bytes: Buffer): Promise<void> {
    const coming = (this.coming ??= this.begin(bytes));
    coming.left -= bytes.length;
    if (coming.gathered) coming.gathered.push(bytes);
    else if (coming.isDropped !== true) await this.out.stream(bytes);
    if (coming.left > 0) return;
    this.coming = undefined;
    if (coming.gathered === undefined) return;
    const whole = Buffer.concat(coming.gathered);
    for (const event of this.mariadb?.take(whole) ?? [whole])
      for (const ours of event.readUInt8(4) === EVENT.query ? this.owned(event) : [event])
        await this.send(ours);
  }

  private owned(event: Buffer): readonly Buffer[] {
    const { destination } = this.options;
    const text = event.subarray(textAt(event), -CHECKSUM_BYTES);
    if (isOfOtherDatabase(text.toString("utf8", 0, 4_096), databaseOf(event), destination))
      return ["BEGIN", "COMMIT"].map((sql) => statement(headOf(event), sql));
    const ours = withDefiner(text, destination);
    return [ours === text ? event : withEnd(event, textAt(event), ours)];
  }

  private async send(event: Buffer): Promise<void> {
    await this.out.stream(event);
    this.count(event);
  }
}
