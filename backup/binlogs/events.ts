/**
 * What a server sends after a request for its binary log: events in MySQL's packets. An event may have a
 * gigabyte (a large row, a compressed transaction): it is passed on in the pieces in which it comes. Pure.
 */
import { EVENT, eventHeader, HEADER_BYTES } from "../../api/mysql/binlog";

export type Sent =
  /** One that says something about others, as a whole: header, body, checksum. */
  | { readonly type: number; readonly event: Buffer }
  /** The next bytes of any other event. */
  | { readonly type?: undefined; readonly bytes: Buffer };

/** The server ends the log with an error. */
export class ReplicationRefused extends Error {
  constructor(
    readonly errno: number,
    message: string,
  ) {
    super(message);
  }
}

/** About files and connections: they belong to no transaction. Rotation, end of a server, heartbeats. */
export const ABOUT_FILES: ReadonlySet<number> = new Set([3, EVENT.rotate, 27, 41, EVENT.previousGtids]);
const KEPT_WHOLE: ReadonlySet<number> = new Set([
  EVENT.formatDescription,
  EVENT.anonymous,
  EVENT.gtid,
  EVENT.taggedGtid,
]);

const isPassedOn = (type: number): boolean => !ABOUT_FILES.has(type) && !KEPT_WHOLE.has(type);

/** One that is longer continues in the next. */
const PACKET_MAX = 0xffffff;
const [OK, ERROR] = [0x00, 0xff];

/** Bytes until there are enough of them. */
class Gathered {
  private parts: Buffer[] = [];
  private have = 0;

  /** Takes what is missing to `wanted`. @returns all of them, once they are there */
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

export class EventReader {
  private readonly packetHead = new Gathered();
  private packetLeft = 0;
  private continues = false;
  /** Of the payload's first packet. */
  private payloadBytes = 0;
  private readonly held = new Gathered();
  /** Undefined = the first byte of a payload comes next. */
  private status: number | undefined;
  private event: { readonly header: Buffer; readonly type: number; left: number } | undefined;

  /** `aboutFiles`: those come too, each as a whole. */
  constructor(private readonly wanted: { readonly aboutFiles?: boolean } = {}) {}

  /** @throws Refused; Error when the bytes make no sense */
  read(chunk: Buffer): Sent[] {
    const sent: Sent[] = [];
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
    this.continues = length === PACKET_MAX;
    this.packetLeft = length;
  }

  private readPayload(payload: Buffer, sent: Sent[]): void {
    let rest = payload;
    if (this.status === undefined) {
      this.status = rest.readUInt8(0);
      rest = rest.subarray(1);
    }
    if (this.status === ERROR) return this.readError(rest);
    if (this.status !== OK) throw new Error("the server has ended its binary log");
    while (rest.length > 0)
      rest = this.event ? this.readBody(this.event, rest, sent) : this.readHeader(rest, sent);
  }

  private readHeader(bytes: Buffer, sent: Sent[]): Buffer {
    const { all, rest } = this.held.take(bytes, HEADER_BYTES);
    if (all === undefined) return rest;
    const { type, length } = eventHeader(all);
    this.event = { header: all, type, left: length - HEADER_BYTES };
    if (isPassedOn(type)) sent.push({ bytes: all });
    return rest;
  }

  private readBody(event: NonNullable<typeof this.event>, bytes: Buffer, sent: Sent[]): Buffer {
    const { header, type } = event;
    if (KEPT_WHOLE.has(type) || (this.wanted.aboutFiles === true && ABOUT_FILES.has(type))) {
      const { all, rest } = this.held.take(bytes, event.left);
      if (all === undefined) return rest;
      sent.push({ type, event: Buffer.concat([header, all]) });
      this.event = undefined;
      return rest;
    }
    const body = bytes.subarray(0, event.left);
    if (isPassedOn(type) && body.length > 0) sent.push({ bytes: body });
    event.left -= body.length;
    if (event.left === 0) this.event = undefined;
    return bytes.subarray(body.length);
  }

  /** Number, `#` and five characters of a state, then the text. */
  private readError(bytes: Buffer): void {
    const { all } = this.held.take(bytes, this.payloadBytes - 1);
    if (all) throw new ReplicationRefused(all.readUInt16LE(0), all.subarray(8).toString("utf8"));
  }
}
