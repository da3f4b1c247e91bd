/**
 * Parses the packets of a binary log stream into events, without I/O. An event can be a gigabyte long (a
 * large row or a compressed transaction), so it is forwarded in chunks as they arrive.
 */
import { BINLOG_EVENT, parseBinlogEventHeader, EVENT_HEADER_BYTES } from "../../api/mysql/binlog";
import { parseErrorPacket } from "../../lib/mysqlProtocol/messages";
import {
  MAX_PACKET_BYTES,
  PACKET_HEADER_BYTES,
  readPayloadLength,
  RESPONSE,
} from "../../lib/mysqlProtocol/packets";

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

class ByteAccumulator {
  private parts: Buffer[] = [];
  private bufferedBytes = 0;

  /** Accumulates bytes up to `totalBytes`. @returns them in `complete` once the total is reached */
  take(from: Buffer, totalBytes: number): { readonly complete?: Buffer; readonly rest: Buffer } {
    const taken = from.subarray(0, totalBytes - this.bufferedBytes);
    this.parts.push(taken);
    this.bufferedBytes += taken.length;
    const rest = from.subarray(taken.length);
    if (this.bufferedBytes < totalBytes) return { rest };
    const complete = this.parts.length === 1 ? taken : Buffer.concat(this.parts);
    this.parts = [];
    this.bufferedBytes = 0;
    return { complete, rest };
  }
}

export class BinlogEventReader {
  private readonly packetHeader = new ByteAccumulator();
  private packetBytesLeft = 0;
  private payloadContinues = false;
  /** The length of the payload's first packet. */
  private payloadBytes = 0;
  private readonly partialData = new ByteAccumulator();
  /** The payload's status byte, or undefined if that byte comes next. */
  private statusByte: number | undefined;
  private event: { readonly header: Buffer; readonly type: number; bytesLeft: number } | undefined;

  /** With `includeControlEvents`, the reader also returns complete control events. */
  constructor(private readonly options: { readonly includeControlEvents?: boolean } = {}) {}

  /** @throws BinlogStreamError for an error packet, or Error for any other unexpected packet */
  read(chunk: Buffer): BinlogEventChunk[] {
    const chunks: BinlogEventChunk[] = [];
    for (let rest = chunk; rest.length > 0;) {
      if (this.packetBytesLeft === 0) {
        const { complete, rest: after } = this.packetHeader.take(rest, PACKET_HEADER_BYTES);
        if (complete) this.beginPacket(readPayloadLength(complete));
        rest = after;
        continue;
      }
      const payload = rest.subarray(0, this.packetBytesLeft);
      this.packetBytesLeft -= payload.length;
      rest = rest.subarray(payload.length);
      this.readPayload(payload, chunks);
    }
    return chunks;
  }

  private beginPacket(length: number): void {
    if (!this.payloadContinues) {
      this.statusByte = undefined;
      this.payloadBytes = length;
    }
    this.payloadContinues = length === MAX_PACKET_BYTES;
    this.packetBytesLeft = length;
  }

  private readPayload(payload: Buffer, chunks: BinlogEventChunk[]): void {
    let rest = payload;
    if (this.statusByte === undefined) {
      this.statusByte = rest.readUInt8(0);
      rest = rest.subarray(1);
    }
    if (this.statusByte === RESPONSE.error) return this.readError(payload);
    if (this.statusByte !== RESPONSE.ok)
      throw new Error("the server ended the binary log stream unexpectedly");
    while (rest.length > 0)
      rest = this.event ? this.readBody(this.event, rest, chunks) : this.readHeader(rest, chunks);
  }

  private readHeader(bytes: Buffer, chunks: BinlogEventChunk[]): Buffer {
    const { complete, rest } = this.partialData.take(bytes, EVENT_HEADER_BYTES);
    if (complete === undefined) return rest;
    const { type, length } = parseBinlogEventHeader(complete);
    this.event = { header: complete, type, bytesLeft: length - EVENT_HEADER_BYTES };
    if (isStreamed(type)) chunks.push({ bytes: complete });
    return rest;
  }

  private readBody(event: NonNullable<typeof this.event>, bytes: Buffer, chunks: BinlogEventChunk[]): Buffer {
    const { header, type } = event;
    if (
      BUFFERED_EVENT_TYPES.has(type) ||
      (this.options.includeControlEvents === true && BINLOG_CONTROL_EVENT_TYPES.has(type))
    ) {
      const { complete, rest } = this.partialData.take(bytes, event.bytesLeft);
      if (complete === undefined) return rest;
      chunks.push({ type, event: Buffer.concat([header, complete]) });
      this.event = undefined;
      return rest;
    }
    const body = bytes.subarray(0, event.bytesLeft);
    if (isStreamed(type) && body.length > 0) chunks.push({ bytes: body });
    event.bytesLeft -= body.length;
    if (event.bytesLeft === 0) this.event = undefined;
    return bytes.subarray(body.length);
  }

  private readError(bytes: Buffer): void {
    const { complete } = this.partialData.take(bytes, this.payloadBytes);
    if (complete === undefined) return;
    const { errno, message } = parseErrorPacket(complete);
    throw new BinlogStreamError(errno, message);
  }
}
