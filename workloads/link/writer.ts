/**
 * Frames events as MySQL packets. Each event is a separate response, and one above 16 MB continues in the
 * next packet. Large events are forwarded as they arrive.
 */
import { once } from "node:events";
import type { Writable } from "node:stream";
import { parseBinlogEventHeader, EVENT_HEADER_BYTES } from "../../api/mysql/binlog";
import { buildPacketHeader, MAX_PACKET_BYTES } from "./packets";

const OK = Buffer.of(0);

export class BinlogPacketWriter {
  private number = 1;
  /** The part of an event header that has arrived so far. */
  private head: Buffer = Buffer.alloc(0);
  /** The bytes remaining in the current event and in its current packet. */
  private eventLeft = 0;
  private packetLeft = 0;

  constructor(private readonly to: Writable) {}

  /** Writes event bytes, which may be split at any point. Resolves when the replica can accept more. */
  async stream(bytes: Buffer): Promise<void> {
    const out: Buffer[] = [];
    for (let rest = bytes; rest.length > 0;) {
      if (this.eventLeft === 0) {
        rest = this.begin(rest, out);
        continue;
      }
      const part = rest.subarray(0, this.packetLeft);
      out.push(part);
      rest = rest.subarray(part.length);
      this.eventLeft -= part.length;
      this.packetLeft -= part.length;
      if (this.packetLeft === 0) this.endPacket(out);
    }
    if (out.length === 0) return;
    this.combineWrites();
    if (!this.to.write(Buffer.concat(out))) await once(this.to, "drain");
  }

  /** Holds the data until the caller waits for I/O, so that a backlog does not cost a system call per event. */
  private combineWrites(): void {
    if (this.to.writableCorked > 0) return;
    this.to.cork();
    process.nextTick(() => this.to.uncork());
  }

  private begin(bytes: Buffer, out: Buffer[]): Buffer {
    const taken = bytes.subarray(0, EVENT_HEADER_BYTES - this.head.length);
    this.head = Buffer.concat([this.head, taken]);
    const rest = bytes.subarray(taken.length);
    if (this.head.length < EVENT_HEADER_BYTES) return rest;
    this.eventLeft = parseBinlogEventHeader(this.head).length;
    this.open(this.eventLeft + OK.length, out);
    out.push(OK, this.head);
    this.eventLeft -= EVENT_HEADER_BYTES;
    this.packetLeft -= OK.length + EVENT_HEADER_BYTES;
    this.head = Buffer.alloc(0);
    if (this.packetLeft === 0) this.endPacket(out);
    return rest;
  }

  private open(bytes: number, out: Buffer[]): void {
    this.packetLeft = Math.min(bytes, MAX_PACKET_BYTES);
    out.push(buildPacketHeader(this.packetLeft, this.number));
    this.number = (this.number + 1) & 0xff;
    this.isFull = this.packetLeft === MAX_PACKET_BYTES;
  }

  private isFull = false;

  /** A full packet is never the last: an empty one may follow. */
  private endPacket(out: Buffer[]): void {
    while (this.isFull && this.packetLeft === 0) this.open(this.eventLeft, out);
  }
}
