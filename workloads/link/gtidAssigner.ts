/**
 * Assigns synthetic GTIDs (migration/positions.ts) to the transactions of a log, starting from an anchor
 * position. Pure.
 */
import { BINLOG_EVENT, EVENT_HEADER_BYTES, BINLOG_MAGIC } from "../../api/mysql/binlog";
import { EVENT_CHECKSUM_BYTES } from "../../api/mysql/events";
import { containsGtidSet, type GtidSet } from "../../api/mysql/gtid";
import {
  isBinlogPositionBefore,
  parseBinlogFileName,
  buildAnchorGtidSet,
  encodeBinlogAnchorUuid,
  type ExternalBinlogPosition,
} from "../migration/positions";
import { buildBinlogEvent, readEventHeaderFields, buildQueryEvent } from "./events";

/** A GTID event's body starts with the flags, the UUID and the number. */
const NUMBER_OFFSET = 1 + 16;
const REST_OFFSET = NUMBER_OFFSET + 8;
/** A logical clock of (0, 0) prevents parallel application. */
const SERIAL_CLOCK = Buffer.concat([Buffer.of(2), Buffer.alloc(16)]);

export class SyntheticGtidAssigner {
  /** Whether the replica already has the current transaction. */
  isOnReplica = false;
  private lastGtidNumber = 1;
  private position: number;

  constructor(
    private anchor: ExternalBinlogPosition,
    private readonly replicaGtids: GtidSet,
  ) {
    this.position = anchor.position;
  }

  /**
   * Returns the GTIDs that represent the log up to a position, or undefined if it has not been read that far.
   */
  getGtidsUpTo(target: ExternalBinlogPosition): GtidSet | undefined {
    const isRead = !isBinlogPositionBefore({ ...this.anchor, position: this.position }, target);
    return isRead && target.serverHash === this.anchor.serverHash
      ? buildAnchorGtidSet(this.anchor, this.lastGtidNumber)
      : undefined;
  }

  /** Must be called for every event in the file. */
  advancePosition(header: Buffer): void {
    this.position = Math.max(this.position, readEventHeaderFields(header).position);
  }

  /**
   * A server sends each rotation twice, and also sends one for the requested file. @throws Error if the log
   * has changed.
   */
  rotate(original: Buffer): void {
    const { fileNumber } = parseBinlogFileName(
      original.toString("utf8", EVENT_HEADER_BYTES + 8, original.length - EVENT_CHECKSUM_BYTES),
    );
    if (fileNumber === this.anchor.fileNumber) return;
    if (
      fileNumber < this.anchor.fileNumber ||
      containsGtidSet(this.replicaGtids, buildAnchorGtidSet(this.anchor, this.lastGtidNumber + 1))
    )
      throw new Error("the source's binary log has been reset or truncated since it was replicated");
    this.anchor = { serverHash: this.anchor.serverHash, fileNumber, position: BINLOG_MAGIC.length };
    [this.lastGtidNumber, this.position] = [1, BINLOG_MAGIC.length];
  }

  /**
   * Emits an empty transaction number 1, so that the replica resumes from this file even if it has no
   * transactions.
   */
  beginFile(description: Buffer): readonly Buffer[] {
    if (containsGtidSet(this.replicaGtids, buildAnchorGtidSet(this.anchor))) return [];
    const head = readEventHeaderFields(description);
    const gtid = buildBinlogEvent(
      { ...head, type: BINLOG_EVENT.gtid, flags: 0 },
      this.buildGtidBody(1, SERIAL_CLOCK),
    );
    return [gtid, buildQueryEvent(head, "BEGIN"), buildQueryEvent(head, "COMMIT")];
  }

  /** Returns the replacement for a transaction's first event. @throws Error for a tagged GTID. */
  assignNext(original: Buffer): readonly Buffer[] {
    if (original.readUInt8(4) === BINLOG_EVENT.taggedGtid)
      throw new Error("cannot replicate a tagged GTID from a server that was copied without GTIDs");
    this.lastGtidNumber += 1;
    // A replica that is missing one transaction is also missing all later ones.
    if (this.isOnReplica || this.lastGtidNumber === 2)
      this.isOnReplica = containsGtidSet(
        this.replicaGtids,
        buildAnchorGtidSet(this.anchor, this.lastGtidNumber),
      );
    if (this.isOnReplica) return [];
    const rest = original.subarray(EVENT_HEADER_BYTES + REST_OFFSET, -EVENT_CHECKSUM_BYTES);
    return [
      buildBinlogEvent(
        { ...readEventHeaderFields(original), type: BINLOG_EVENT.gtid },
        this.buildGtidBody(original.readUInt8(EVENT_HEADER_BYTES), rest),
      ),
    ];
  }

  private buildGtidBody(flags: number, rest: Buffer): Buffer {
    const number = Buffer.alloc(8);
    number.writeBigUInt64LE(BigInt(this.lastGtidNumber));
    return Buffer.concat([Buffer.of(flags), encodeBinlogAnchorUuid(this.anchor), number, rest]);
  }
}
