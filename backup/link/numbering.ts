/**
 * Assigns synthetic GTIDs (outside/positions.ts) to the transactions of a log, starting from an anchor
 * position. Pure.
 */
import { EVENT, HEADER_BYTES, MAGIC } from "../../api/mysql/binlog";
import { CHECKSUM_BYTES } from "../../api/mysql/events";
import { containsGtid, type GtidSet } from "../../api/mysql/gtid";
import { isBefore, logNameParts, numberedFrom, uuidAt, type Place } from "../outside/positions";
import { event, headOf, statement } from "./events";

/** A GTID event's body starts with the flags, the UUID and the number. */
const NUMBER_AT = 1 + 16;
const REST_AT = NUMBER_AT + 8;
/** A logical clock of (0, 0) prevents parallel application. */
const ALONE = Buffer.concat([Buffer.of(2), Buffer.alloc(16)]);

export class Numbering {
  /** Whether the replica already has the current transaction. */
  isKnown = false;
  private last = 1;
  private position: number;

  constructor(
    private anchor: Place,
    private readonly known: GtidSet,
  ) {
    this.position = anchor.position;
  }

  /**
   * Returns the GTIDs that represent the log up to a position, or undefined if it has not been read that far.
   */
  upTo(place: Place): GtidSet | undefined {
    const isRead = !isBefore({ ...this.anchor, position: this.position }, place);
    return isRead && place.server === this.anchor.server ? numberedFrom(this.anchor, this.last) : undefined;
  }

  /** Must be called for every event in the file. */
  passed(header: Buffer): void {
    this.position = Math.max(this.position, headOf(header).position);
  }

  /**
   * A server sends each rotation twice, and also sends one for the requested file. @throws Error if the log
   * has changed.
   */
  rotate(own: Buffer): void {
    const { file } = logNameParts(own.toString("utf8", HEADER_BYTES + 8, own.length - CHECKSUM_BYTES));
    if (file === this.anchor.file) return;
    if (file < this.anchor.file || containsGtid(this.known, numberedFrom(this.anchor, this.last + 1)))
      throw new Error("the source's binary log has been reset or truncated since it was replicated");
    this.anchor = { server: this.anchor.server, file, position: MAGIC.length };
    [this.last, this.position] = [1, MAGIC.length];
  }

  /**
   * Emits an empty transaction number 1, so that the replica resumes from this file even if it has no
   * transactions.
   */
  begin(description: Buffer): readonly Buffer[] {
    if (containsGtid(this.known, numberedFrom(this.anchor))) return [];
    const head = headOf(description);
    const gtid = event({ ...head, type: EVENT.gtid, flags: 0 }, this.body(1, ALONE));
    return [gtid, statement(head, "BEGIN"), statement(head, "COMMIT")];
  }

  /** Returns the replacement for a transaction's first event. @throws Error for a tagged GTID. */
  next(own: Buffer): readonly Buffer[] {
    if (own.readUInt8(4) === EVENT.taggedGtid)
      throw new Error("cannot replicate a tagged GTID from a server that was copied without GTIDs");
    this.last += 1;
    // A replica that is missing one transaction is also missing all later ones.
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
