/**
 * What one receiver gets of a server that Porpoise does not run: its events one by one, since MySQL 5.7 does
 * not say how long a transaction is. As in feed.ts, only what is committed. Its accounts are kept out by the
 * receiver's own filter (agent/site/sql.ts).
 */
import { EVENT, eventHeader, gtidOf, hasChecksum, HEADER_BYTES } from "../../api/mysql/binlog";
import { CHECKSUM_BYTES, textAt, TYPE } from "../../api/mysql/events";
import { EMPTY, type GtidSet } from "../../api/mysql/gtid";
import type { FromOutside } from "../../api/wire/link";
import type { Sent } from "../binlogs/events";
import { Dump, socketOf } from "../binlogs/source";
import { withDefiner } from "../outside/definer";
import { OutsideServer } from "../outside/server";
import { withEnd } from "./events";
import type { FeedOptions } from "./feed";
import { HEARTBEAT_MS, Sender, untilCommitted } from "./sender";

type Options = Omit<FeedOptions, "where" | "agents"> & FromOutside;

const ANSWER_MS = 15_000;
/** Of a statement that is looked at; no definition is longer. */
const STATEMENT_MAX = 16 * 2 ** 20;
/** By the names that they had until MySQL 8.0.26; the period is in nanoseconds. */
const OLD_NAMES = "SET @master_binlog_checksum = 'CRC32', @master_heartbeat_period = 5000000000";

export class OutsideFeed {
  known: GtidSet = EMPTY;
  private readonly out: Sender;
  /** The event that is on its way: bytes that have not come yet, and of a statement those that have. */
  private coming: { left: number; readonly gathered?: Buffer[] } | undefined;

  private constructor(
    private readonly options: Options,
    private readonly asked: OutsideServer,
  ) {
    this.out = new Sender(options);
  }

  /** Ends only with an error: the source's, or the signal's. */
  static async run(options: Options): Promise<never> {
    const asked = await OutsideServer.first(options.outside, ANSWER_MS);
    try {
      const feed = new OutsideFeed(options, asked);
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
    const { uuid } = await asked.row("SELECT @@server_uuid uuid");
    await this.ask();
    // A server that has no tags does not understand a set with them.
    const known = new Map(
      [...options.known].filter(([source]) => !source.includes(":") || this.known.has(source)),
    );
    const server = await OutsideServer.at(options.outside, asked.endpoint, ANSWER_MS);
    const ask = async (sql: string) => server.row(OLD_NAMES).then(() => server.row(sql));
    const dump = await Dump.over({ ask, socket: socketOf(server.connection) }, known);
    if (dump.uuid === String(uuid)) return dump;
    dump.close();
    throw new Error("its address leads to several servers: name one of them");
  }

  private async pass(dump: Dump): Promise<never> {
    for (;;) {
      this.options.signal.throwIfAborted();
      for (const sent of await dump.read(HEARTBEAT_MS / 2)) await this.take(sent);
      if (this.coming === undefined) await this.out.beat();
    }
  }

  private async take(sent: Sent): Promise<void> {
    if (sent.type === undefined) return this.goOn(sent.bytes);
    const body = sent.event.subarray(HEADER_BYTES);
    if (sent.type === EVENT.anonymous)
      throw new Error("the source has committed without a GTID: gtid_mode must stay ON");
    if (sent.type === EVENT.formatDescription) {
      if (!hasChecksum(body))
        throw new Error("the source's log has no checksums: binlog_checksum must stay CRC32");
      await this.out.beginLog(sent.event);
    } else {
      await untilCommitted(this, gtidOf(sent.type, body), {
        signal: this.options.signal,
        beat: () => this.out.beat(),
      });
      await this.out.stream(sent.event);
    }
    this.count(sent.event);
  }

  /** The receiver adds up lengths, and ends at a sign of life that is behind its sum. */
  private count(header: Buffer): void {
    const { out } = this;
    out.position = Math.max(out.position + eventHeader(header).length, header.readUInt32LE(13)) % 2 ** 32;
  }

  /** An event's header comes by itself. */
  private async goOn(bytes: Buffer): Promise<void> {
    if (this.coming === undefined) {
      const { type, length } = eventHeader(bytes);
      const isRead = type === TYPE.query && length <= STATEMENT_MAX;
      this.coming = { left: length, ...(isRead && { gathered: [] }) };
      if (!isRead) this.count(bytes);
    }
    const { coming } = this;
    coming.left -= bytes.length;
    if (coming.gathered) coming.gathered.push(bytes);
    else await this.out.stream(bytes);
    if (coming.left > 0) return;
    this.coming = undefined;
    if (coming.gathered) await this.sendStatement(Buffer.concat(coming.gathered));
  }

  private async sendStatement(event: Buffer): Promise<void> {
    const text = event.subarray(textAt(event), -CHECKSUM_BYTES);
    const ours = withDefiner(text, this.options.destination.owner);
    const sent = ours === text ? event : withEnd(event, textAt(event), ours);
    await this.out.stream(sent);
    this.count(sent);
  }
}
