/**
 * Parses the packets of a binary log stream into events, without I/O. An event can be a gigabyte long (a
 * large row or a compressed transaction), so it is forwarded in chunks as they arrive.
 */
import { BINLOG_EVENT, parseBinlogEventHeader, EVENT_HEADER_BYTES } from "../../api/mysql/binlog";

export type BinlogEventChunk =
  /** A complete metadata event, with header, body and checksum. */
  | { readonly type: number; readonly event: Buffer }
  /** The next bytes of any other event. */
  | { readonly type?: undefined; readonly bytes: Buffer };

/** The server ended the binary log stream with an error packet. */
export class BinlogStreamError extends Error {
  constructor(
    readonly errno: number,
    message: string,
  ) {
    super(message);
  }
}

/** Events that belong to no transaction: stop, rotate, heartbeat and previous GTIDs. */
export const BINLOG_CONTROL_EVENT_TYPES: ReadonlySet<number> = new Set([
  BINLOG_EVENT.stop,
  BINLOG_EVENT.rotate,
  BINLOG_EVENT.heartbeat,
  BINLOG_EVENT.heartbeatV2,
  BINLOG_EVENT.previousGtids,
]);
const BUFFERED_EVENT_TYPES: ReadonlySet<number> = new Set([
  BINLOG_EVENT.formatDescription,
  BINLOG_EVENT.anonymous,
  BINLOG_EVENT.gtid,
  BINLOG_EVENT.taggedGtid,
]);

const isStreamed = (type: number): boolean =>
  !BINLOG_CONTROL_EVENT_TYPES.has(type) && !BUFFERED_EVENT_TYPES.has(type);

/** A longer payload continues in the next packet. */
const MAX_PACKET_BYTES = 0xffffff;
const [OK, ERROR] = [0x00, 0xff];

class ByteAccumulator {
  private parts: Buffer[] = [];
  private have = 0;

  /** Accumulates bytes up to a total of `wanted`. @returns them in `all` once the total is reached */
  take(from: Buffer, wanted: number): { readonly all?: Buffer; readonly rest: Buffer } {
    const taken = from.subarray(0, wanted - this.have);
    this.parts.push(taken);
    this.have += taken.length;
    const rest = from.subarray(taken.length);
    if (this.have < wanted) return { rest };
    const all = this.parts.length === 1 ? taken : Buffer.concat(this.parts);
    this.parts = [];
    this.have = 0;
    return { all, rest };
  }
}

export class BinlogEventReader {
  private readonly packetHead = new ByteAccumulator();
  private packetLeft = 0;
  private continues = false;
  /** The length of the payload's first packet. */
  private payloadBytes = 0;
  private readonly held = new ByteAccumulator();
  /** The payload's status byte, or undefined if that byte comes next. */
  private status: number | undefined;
  private event: { readonly header: Buffer; readonly type: number; left: number } | undefined;

  /** With `aboutFiles`, the reader also returns complete control events. */
  constructor(private readonly options: { readonly aboutFiles?: boolean } = {}) {}

  /** @throws BinlogStreamError for an error packet, or Error for any other unexpected packet */
  read(chunk: Buffer): BinlogEventChunk[] {
    const sent: BinlogEventChunk[] = [];
    for (let rest = chunk; rest.length > 0;) {
      if (this.packetLeft === 0) {
        const { all, rest: after } = this.packetHead.take(rest, 4);
        if (all) this.beginPacket(all.readUIntLE(0, 3));
        rest = after;
        continue;
      }
      const payload = rest.subarray(0, this.packetLeft);
      this.packetLeft -= payload.length;
      rest = rest.subarray(payload.length);
      this.readPayload(payload, sent);
    }
    return sent;
  }

  private beginPacket(length: number): void {
    if (!this.continues) {
      this.status = undefined;
      this.payloadBytes = length;
    }
    this.continues = length === MAX_PACKET_BYTES;
    this.packetLeft = length;
  }

  private readPayload(payload: Buffer, sent: BinlogEventChunk[]): void {
    let rest = payload;
    if (this.status === undefined) {
      this.status = rest.readUInt8(0);
      rest = rest.subarray(1);
    }
    if (this.status === ERROR) return this.readError(rest);
    if (this.status !== OK) throw new Error("the server ended the binary log stream unexpectedly");
    while (rest.length > 0)
      rest = this.event ? this.readBody(this.event, rest, sent) : this.readHeader(rest, sent);
  }

  private readHeader(bytes: Buffer, sent: BinlogEventChunk[]): Buffer {
    const { all, rest } = this.held.take(bytes, EVENT_HEADER_BYTES);
    if (all === undefined) return rest;
    const { type, length } = parseBinlogEventHeader(all);
    this.event = { header: all, type, left: length - EVENT_HEADER_BYTES };
    if (isStreamed(type)) sent.push({ bytes: all });
    return rest;
  }

  private readBody(event: NonNullable<typeof this.event>, bytes: Buffer, sent: BinlogEventChunk[]): Buffer {
    const { header, type } = event;
    if (
      BUFFERED_EVENT_TYPES.has(type) ||
      (this.options.aboutFiles === true && BINLOG_CONTROL_EVENT_TYPES.has(type))
    ) {
      const { all, rest } = this.held.take(bytes, event.left);
      if (all === undefined) return rest;
      sent.push({ type, event: Buffer.concat([header, all]) });
      this.event = undefined;
      return rest;
    }
    const body = bytes.subarray(0, event.left);
    if (isStreamed(type) && body.length > 0) sent.push({ bytes: body });
    event.left -= body.length;
    if (event.left === 0) this.event = undefined;
    return bytes.subarray(body.length);
  }

  /** An error packet holds the error number, `#`, a five-character SQLSTATE and the message. */
  private readError(bytes: Buffer): void {
    const { all } = this.held.take(bytes, this.payloadBytes - 1);
    if (all) throw new BinlogStreamError(all.readUInt16LE(0), all.subarray(8).toString("utf8"));
  }
}
