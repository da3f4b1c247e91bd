/**
 * Continuously streams to one replica the committed transactions that it is missing, in log order. A
 * transaction is held back until a majority of the source's members has it, because the source could still
 * discard it and it could not be undone here (docs/design/protocol.md, Standby clusters).
 *
 * The feed stores nothing. After a failure on either side, the replica reconnects with its current GTID set.
 */
import { EVENT, HEADER_BYTES, transactionHead } from "../../api/mysql/binlog";
import type { OwnAccounts } from "../../api/mysql/events";
import type { GtidSet } from "../../api/mysql/gtid";
import type { Sent } from "../binlogs/events";
import { Committed } from "../binlogs/committed";
import { Dump, type Where } from "../binlogs/source";
import { forOthers, LOOKED_AT_BYTES } from "./ownRows";
import { HEARTBEAT_MS, untilCommitted, type Sender } from "./sender";

export interface FeedOptions {
  readonly where: Where;
  /** The transactions that the replica already has. */
  readonly known: GtidSet;
  readonly agents: OwnAccounts;
  readonly out: Sender;
  /** Aborted when the replica disconnects. */
  readonly signal: AbortSignal;
}

interface Coming {
  /** The number of bytes still to arrive. */
  left: number;
  /** The bytes received so far. Only small transactions are buffered. */
  readonly gathered?: Buffer[];
}

export class Feed {
  private coming: Coming | undefined;
  private readonly out: Sender;

  private constructor(
    private readonly options: FeedOptions,
    private readonly dump: Dump,
    private readonly committed: Committed,
  ) {
    this.out = options.out;
  }

  /** Runs until the source fails or the signal is aborted, and then rejects. */
  static async run(options: FeedOptions): Promise<never> {
    const committed = await Committed.open(options.where);
    try {
      const dump = await Dump.begin(options.where, options.known);
      try {
        committed.assertSame(dump.uuid);
        return await new Feed(options, dump, committed).pass();
      } finally {
        dump.close();
      }
    } finally {
      committed.close();
    }
  }

  private async pass(): Promise<never> {
    const { signal } = this.options;
    for (;;) {
      signal.throwIfAborted();
      for (const sent of await this.dump.read(HEARTBEAT_MS / 2)) await this.take(sent);
      await this.beat();
    }
  }

  /** No heartbeat is sent during a transaction, whose own bytes keep the connection alive. */
  private async beat(): Promise<void> {
    if (this.coming === undefined) await this.out.beat();
  }

  private async take(sent: Sent): Promise<void> {
    if (sent.type === EVENT.formatDescription) return this.out.beginLog(sent.event);
    if (sent.type !== undefined) return this.begin(sent.type, sent.event);
    await this.goOn(sent.bytes);
  }

  private async begin(type: number, event: Buffer): Promise<void> {
    if (type === EVENT.anonymous || this.coming !== undefined)
      throw new Error("the source sent a transaction that has no GTID or starts inside another transaction");
    const { gtid, bytes } = transactionHead(type, event.subarray(HEADER_BYTES));
    await untilCommitted(this.committed, gtid, { signal: this.options.signal, beat: () => this.beat() });
    // The position field has four bytes, but a log can be longer than 4 GiB.
    this.out.position = (event.readUInt32LE(13) - event.length + bytes) % 2 ** 32;
    this.coming = { left: bytes, ...(bytes <= LOOKED_AT_BYTES && { gathered: [] }) };
    await this.goOn(event);
  }

  private async goOn(bytes: Buffer): Promise<void> {
    const { coming } = this;
    if (coming === undefined || bytes.length > coming.left)
      throw new Error("the source sent events outside a transaction");
    coming.left -= bytes.length;
    if (coming.gathered === undefined) await this.out.stream(bytes);
    else coming.gathered.push(bytes);
    if (coming.left > 0) return;
    this.coming = undefined;
    if (coming.gathered)
      await this.out.stream(forOthers(Buffer.concat(coming.gathered), this.options.agents));
  }
}
