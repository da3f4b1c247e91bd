/**
 * Just enough of the binary-log format (version 4) to find where a transaction begins, how long it is, and
 * when it was committed. Pure.
 *
 * Sources: MySQL internals, "Binary Log Event" (header of 19 bytes, little endian), and files written by
 * MySQL 9.7.4: untagged GTIDs have type 33, tagged ones type 42 in the self-describing serialisation
 * (`libs/mysql/serialization`); PREVIOUS_GTIDS (35) has two shapes, which byte 7 tells apart.
 */
import { formatGtidSet, parseGtidSet, uuidText, type GtidSet } from "./gtid";

export const MAGIC = Buffer.from([0xfe, 0x62, 0x69, 0x6e]);
export const ENCRYPTED_MAGIC = Buffer.from([0xfd, 0x62, 0x69, 0x6e]);
export const HEADER_BYTES = 19;
/** All that is read of a GTID event: uuid, number and tag lie within (a tag has at most 32 characters). */
export const GTID_BYTES = 128;

export const EVENT = {
  rotate: 4,
  formatDescription: 15,
  gtid: 33,
  anonymous: 34,
  previousGtids: 35,
  taggedGtid: 42,
} as const;

/** The types of event with which a transaction that has a GTID begins. */
export const HEADS: ReadonlySet<number> = new Set([EVENT.gtid, EVENT.taggedGtid]);

export interface EventHeader {
  readonly type: number;
  /** Header, body and checksum. */
  readonly length: number;
}

/** What Buffer says of a place behind its end is no sentence about a log. */
const whole =
  <A extends unknown[], T>(read: (...from: A) => T) =>
  (...from: A): T => {
    try {
      return read(...from);
    } catch (cause) {
      throw cause instanceof RangeError ? new Error("event ends too early", { cause }) : cause;
    }
  };

/** @throws Error when the bytes cannot be a header. */
export function eventHeader(bytes: Buffer): EventHeader {
  const type = bytes.readUInt8(4);
  const length = bytes.readUInt32LE(9);
  if (type === 0 || length < HEADER_BYTES) throw new Error(`not an event: type ${type}, length ${length}`);
  return { type, length };
}

/**
 * `uuid:7` or `uuid:tag:7` of a GTID event; `body` begins behind the header. @throws Error when it is none
 */
export const gtidOf = whole((type: number, body: Buffer): string => {
  if (type === EVENT.taggedGtid) return taggedGtid(body);
  // One byte of flags, 16 of UUID, 8 of number.
  return `${uuidText(body.subarray(1, 17))}:${wholeNumber(body, 17)}`;
});

/**
 * Fields in order, each with its number before it: 0 flags, 1 UUID (16 numbers), 2 transaction number, 3 tag.
 */
function taggedGtid(body: Buffer): string {
  const read = reader(body);
  read.number(); // version
  read.number(); // length of the message
  read.number(); // last field that must be understood
  expectField(read.number(), 0);
  read.number();
  expectField(read.number(), 1);
  const uuid = Buffer.from(Array.from({ length: 16 }, () => Number(read.number())));
  expectField(read.number(), 2);
  const zigzag = read.number();
  const gno = (zigzag >> 1n) ^ -(zigzag & 1n);
  expectField(read.number(), 3);
  const tag = read.bytes(Number(read.number())).toString("latin1");
  return [uuidText(uuid), ...(tag === "" ? [] : [tag]), gno.toString()].join(":");
}

function expectField(got: bigint, wanted: number): void {
  if (got !== BigInt(wanted)) throw new Error(`GTID event has field ${got} where ${wanted} should be`);
}

/** The set of a PREVIOUS_GTIDS event; `body` without checksum. @throws Error when it is none */
export const previousGtids = whole((body: Buffer): GtidSet => {
  const tagged = body.readUInt8(7) === 1;
  const sources = tagged ? body.readUIntLE(1, 6) : wholeNumber(body, 0);
  const read = reader(body, 8);
  const parts: string[] = [];
  for (let source = 0; source < sources; source += 1) {
    const uuid = uuidText(read.bytes(16));
    const tag = tagged ? read.bytes(Number(read.number())).toString("latin1") : "";
    const name = tag === "" ? uuid : `${uuid}:${tag}`;
    const intervals = wholeNumber(read.bytes(8), 0);
    for (let interval = 0; interval < intervals; interval += 1) {
      const first = wholeNumber(read.bytes(8), 0);
      const end = wholeNumber(read.bytes(8), 0); // Exclusive.
      parts.push(`${name}:${first}-${end - 1}`);
    }
  }
  return parseGtidSet(parts.join(","));
});

export interface TransactionHead {
  readonly gtid: string;
  /** Of all its events, this one and their checksums included. */
  readonly bytes: number;
  /** Microseconds since 1970, by the clock of the server that committed it first. */
  readonly committed: number;
}

/**
 * What a GTID event says of its transaction; `body` begins behind the header. @throws Error when it is none
 */
export const transactionHead = whole((type: number, body: Buffer): TransactionHead => {
  const gtid = gtidOf(type, body);
  return { gtid, ...(type === EVENT.taggedGtid ? taggedTimes(body) : times(body)) };
});

/**
 * Behind flags, UUID, number, a byte, and two numbers of the group commit: times of 7 bytes, then the packed
 * length.
 */
const TIMES_AT = 42;
/** Set in the time of this server when that of the first one follows. */
const ORIGINAL_FOLLOWS = 0x80;

function times(body: Buffer): Omit<TransactionHead, "gtid"> {
  const hasOriginal = (body.readUInt8(TIMES_AT + 6) & ORIGINAL_FOLLOWS) !== 0;
  const at = hasOriginal ? TIMES_AT + 7 : TIMES_AT;
  const committed = body.readUIntLE(at, 4) + body.readUIntLE(at + 4, 3) * 2 ** 32;
  return { committed, bytes: packedNumber(body, at + 7) };
}

/** Up to 250 one byte; else the first byte says how many follow. */
function packedNumber(body: Buffer, at: number): number {
  const first = body.readUInt8(at);
  if (first <= 250) return first;
  return first === 254 ? wholeNumber(body, at + 1) : body.readUIntLE(at + 1, first - 250);
}

/** Fields 6 and 7 are the times, 8 is the length; one that equals the one before it is left out. */
function taggedTimes(body: Buffer): Omit<TransactionHead, "gtid"> {
  const read = reader(body);
  const found = new Map<number, number>();
  for (let skipped = 0; skipped < 3; skipped += 1) read.number();
  while (!found.has(8)) {
    const field = Number(read.number());
    if (field === 3) read.bytes(Number(read.number()));
    else
      for (let count = field === 1 ? 16 : 1; count > 0; count -= 1) found.set(field, Number(read.number()));
  }
  return { committed: found.get(7) ?? found.get(6) ?? 0, bytes: found.get(8) ?? 0 };
}

/**
 * Whether events end in a checksum of 4 bytes: the last byte before the description's own checksum says so.
 */
export const hasChecksum = whole(
  (formatDescriptionBody: Buffer): boolean =>
    formatDescriptionBody.readUInt8(formatDescriptionBody.length - 5) === 1,
);

interface Reader {
  number(): bigint;
  bytes(count: number): Buffer;
}

function reader(buffer: Buffer, start = 0): Reader {
  let at = start;
  const bytes = (count: number): Buffer => {
    if (count < 0 || at + count > buffer.length) throw new Error("event ends too early");
    at += count;
    return buffer.subarray(at - count, at);
  };
  return {
    bytes,
    /** As many bytes as the first one has trailing ones, plus one; the value lies above them. */
    number() {
      const first = bytes(1)[0] ?? 0;
      let extra = 0;
      while (extra < 8 && ((first >> extra) & 1) === 1) extra += 1;
      const rest = bytes(extra);
      if (extra === 8) return rest.readBigUInt64LE(0);
      const all = Buffer.concat([Buffer.from([first]), rest, Buffer.alloc(8 - rest.length - 1)]);
      return all.readBigUInt64LE(0) >> BigInt(extra + 1);
    },
  };
}

function wholeNumber(bytes: Buffer, offset: number): number {
  const value = bytes.readBigUInt64LE(offset);
  if (value > BigInt(Number.MAX_SAFE_INTEGER)) throw new Error(`number too large in a binary log: ${value}`);
  return Number(value);
}

/** Canonical text of many single GTIDs. */
export function gtidText(gtids: readonly string[]): string {
  return formatGtidSet(parseGtidSet(gtids.join(",")));
}
