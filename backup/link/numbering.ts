/** Gives the transactions of a log the GTIDs of outside/positions.ts, as it is read from an anchor on. Pure. */
import { EVENT, HEADER_BYTES, MAGIC } from "../../api/mysql/binlog";
import { CHECKSUM_BYTES } from "../../api/mysql/events";
import { containsGtid, type GtidSet } from "../../api/mysql/gtid";
import { isBefore, logNameParts, numberedFrom, uuidAt, type Place } from "../outside/positions";
import { event, headOf, statement } from "./events";

/** In a GTID event's body: flags, UUID, number. */
const NUMBER_AT = 1 + 16;
const REST_AT = NUMBER_AT + 8;
/** A logical clock of 0 and 0: nothing is applied beside it. */
const ALONE = Buffer.concat([Buffer.of(2), Buffer.alloc(16)]);

export class Numbering {
  /** The receiver has the transaction that is being read. */
  isKnown = false;
  private last = 1;
  private position: number;

  constructor(
    private anchor: Place,
    private readonly known: GtidSet,
  ) {
    this.position = anchor.position;
  }

  /** What stands for the log up to there; undefined = it has not been read so far. */
  upTo(place: Place): GtidSet | undefined {
    const isRead = !isBefore({ ...this.anchor, position: this.position }, place);
    return isRead && place.server === this.anchor.server ? numberedFrom(this.anchor, this.last) : undefined;
  }

  /** Of every event that is in the file. */
  passed(header: Buffer): void {
    this.position = Math.max(this.position, headOf(header).position);
  }

  /** A server says it twice, and also of the file that was asked for. @throws Error */
  rotate(own: Buffer): void {
    const { file } = logNameParts(own.toString("utf8", HEADER_BYTES + 8, own.length - CHECKSUM_BYTES));
    if (file === this.anchor.file) return;
    if (file < this.anchor.file || containsGtid(this.known, numberedFrom(this.anchor, this.last + 1)))
      throw new Error("its binary log is not the one that was followed: it was reset, or has lost its end");
    this.anchor = { server: this.anchor.server, file, position: MAGIC.length };
    [this.last, this.position] = [1, MAGIC.length];
  }

  /** Number 1, empty: so the receiver goes on from this file, also where that has no transaction. */
  begin(description: Buffer): readonly Buffer[] {
    if (containsGtid(this.known, numberedFrom(this.anchor))) return [];
    const head = headOf(description);
    const gtid = event({ ...head, type: EVENT.gtid, flags: 0 }, this.body(1, ALONE));
    return [gtid, statement(head, "BEGIN"), statement(head, "COMMIT")];
  }

  /** In place of the event with which a transaction begins. @throws Error */
  next(own: Buffer): readonly Buffer[] {
    if (own.readUInt8(4) === EVENT.taggedGtid)
      throw new Error("a GTID with a tag cannot be followed in a server that was copied without GTIDs");
    this.last += 1;
    // Who lacks one lacks all after it.
    if (this.isKnown || this.last === 2)
      this.isKnown = containsGtid(this.known, numberedFrom(this.anchor, this.last));
    if (this.isKnown) return [];
    const rest = own.subarray(HEADER_BYTES + REST_AT, -CHECKSUM_BYTES);
    return [event({ ...headOf(own), type: EVENT.gtid }, this.body(own.readUInt8(HEADER_BYTES), rest))];
  }

  private body(flags: number, rest: Buffer): Buffer {
    const number = Buffer.alloc(8);
    number.writeBigUInt64LE(BigInt(this.last));
    return Buffer.concat([Buffer.of(flags), uuidAt(this.anchor), number, rest]);
  }
}
