/**
 * Frames events as MySQL packets. Each event is a separate response, and one above 16 MB continues in the
 * next packet. Large events are forwarded as they arrive.
 */
import { once } from "node:events";
import type { Writable } from "node:stream";
import { parseBinlogEventHeader, EVENT_HEADER_BYTES } from "../../api/mysql/binlog";
import { MAX_PACKET_BYTES, buildPacketHeader, RESPONSE } from "../../lib/mysqlProtocol/packets";

const OK = Buffer.of(RESPONSE.ok);

export class BinlogPacketWriter {
  private sequenceId = 1;
  /** The part of an event header that has arrived so far. */
  private partialHeader: Buffer = Buffer.alloc(0);
  /** The bytes remaining in the current event and in its current packet. */
  private eventBytesLeft = 0;
  private packetBytesLeft = 0;
  private isPacketFull = false;

  constructor(private readonly output: Writable) {}

  /** Writes event bytes, which may be split at any point. Resolves when the replica can accept more. */
  async stream(bytes: Buffer): Promise<void> {
    const out: Buffer[] = [];
    for (let rest = bytes; rest.length > 0;) {
      if (this.eventBytesLeft === 0) {
        rest = this.beginEvent(rest, out);
        continue;
      }
      const part = rest.subarray(0, this.packetBytesLeft);
      out.push(part);
      rest = rest.subarray(part.length);
      this.eventBytesLeft -= part.length;
      this.packetBytesLeft -= part.length;
      if (this.packetBytesLeft === 0) this.endPacket(out);
    }
    if (out.length === 0) return;
    this.combineWrites();
    if (!this.output.write(Buffer.concat(out))) await once(this.output, "drain");
  }

  /** Holds the data until the caller waits for I/O, so that a backlog does not cost a system call per event. */
  private combineWrites(): void {
    if (this.output.writableCorked > 0) return;
    this.output.cork();
    process.nextTick(() => this.output.uncork());
  }

  private beginEvent(bytes: Buffer, out: Buffer[]): Buffer {
    const taken = bytes.subarray(0, EVENT_HEADER_BYTES - this.partialHeader.length);
    this.partialHeader = Buffer.concat([this.partialHeader, taken]);
    const rest = bytes.subarray(taken.length);
    if (this.partialHeader.length < EVENT_HEADER_BYTES) return rest;
    this.eventBytesLeft = parseBinlogEventHeader(this.partialHeader).length;
    this.beginPacket(this.eventBytesLeft + OK.length, out);
    out.push(OK, this.partialHeader);
    this.eventBytesLeft -= EVENT_HEADER_BYTES;
    this.packetBytesLeft -= OK.length + EVENT_HEADER_BYTES;
    this.partialHeader = Buffer.alloc(0);
    if (this.packetBytesLeft === 0) this.endPacket(out);
    return rest;
  }

  private beginPacket(bytes: number, out: Buffer[]): void {
    this.packetBytesLeft = Math.min(bytes, MAX_PACKET_BYTES);
    out.push(buildPacketHeader(this.packetBytesLeft, this.sequenceId));
    this.sequenceId = (this.sequenceId + 1) & 0xff;
    this.isPacketFull = this.packetBytesLeft === MAX_PACKET_BYTES;
  }

  /** A full packet is never the last: an empty one may follow. */
  private endPacket(out: Buffer[]): void {
    while (this.isPacketFull && this.packetBytesLeft === 0) this.beginPacket(this.eventBytesLeft, out);
  }
}
