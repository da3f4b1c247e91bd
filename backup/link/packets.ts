/**
 * As much of MySQL's protocol as a server needs that only passes on a binary log: packets, the login of a
 * replica, and tables of one row. Pure.
 *
 * Sources: MySQL internals, "Client/Server Protocol", and what the receiver of MySQL 9.7.4 sends.
 */
import { randomBytes } from "node:crypto";

/** One that is longer continues in the next. */
export const PACKET_MAX = 0xffffff;
const HEAD_BYTES = 4;

const CAPABILITIES = {
  longPassword: 0x1,
  longFlag: 0x4,
  connectWithDatabase: 0x8,
  protocol41: 0x200,
  tls: 0x800,
  transactions: 0x2000,
  secureConnection: 0x8000,
  multipleResults: 0x20000,
  plugin: 0x80000,
  attributes: 0x100000,
  longAnswer: 0x200000,
} as const;
const OFFERED = Object.values(CAPABILITIES).reduce<number>((all, one) => all | one, 0);

const PLUGIN = "caching_sha2_password";
const UTF8 = 255;
const AUTOCOMMIT = 2;
const SCRAMBLE_BYTES = 20;

export const COMMAND = {
  quit: 0x01,
  query: 0x03,
  ping: 0x0e,
  registerReplica: 0x15,
  dumpGtid: 0x1e,
} as const;

const text0 = (text: string): Buffer => Buffer.from(`${text}\0`, "utf8");
const short = (value: number): Buffer => Buffer.of(value & 0xff, (value >> 8) & 0xff);

/** Packets of one answer; `first`: the number of the first. */
export function packets(first: number, payloads: readonly Buffer[]): Buffer {
  return Buffer.concat(payloads.flatMap((payload, at) => [packetHead(payload.length, first + at), payload]));
}

export function packetHead(length: number, number: number): Buffer {
  const head = Buffer.alloc(HEAD_BYTES);
  head.writeUIntLE(length, 0, 3);
  head.writeUInt8(number & 0xff, 3);
  return head;
}

/** The first word of the server. */
export function greeting(version: string): Buffer {
  // No byte of it may be 0.
  const scramble = Buffer.from(randomBytes(SCRAMBLE_BYTES).map((byte) => (byte % 127) + 1));
  return Buffer.concat([
    Buffer.of(10),
    text0(version),
    Buffer.from([1, 0, 0, 0]), // The connection's number.
    scramble.subarray(0, 8),
    Buffer.of(0),
    short(OFFERED & 0xffff),
    Buffer.of(UTF8),
    short(AUTOCOMMIT),
    short(OFFERED >>> 16),
    Buffer.of(SCRAMBLE_BYTES + 1),
    Buffer.alloc(10),
    scramble.subarray(8),
    Buffer.of(0),
    text0(PLUGIN),
  ]);
}

/** The first word of a client: whether it goes on in TLS. */
export const wantsTls = (payload: Buffer): boolean =>
  payload.length >= 4 && (payload.readUInt32LE(0) & CAPABILITIES.tls) !== 0;

/** Behind capabilities, size, character set and 23 empty bytes. */
const NAME_AT = 32;

/** Who logs in. @throws Error when it is no login */
export function userOf(payload: Buffer): string {
  const end = payload.indexOf(0, NAME_AT);
  if (end < 0) throw new Error("the client does not say who it is");
  return payload.toString("utf8", NAME_AT, end);
}

/** "Send the password itself": in TLS, which hides it. */
export const ASK_PASSWORD = Buffer.of(0x01, 0x04);

export const passwordOf = (payload: Buffer): string => payload.toString("utf8", 0, payload.length - 1);

export const OK = Buffer.concat([Buffer.of(0, 0, 0), short(AUTOCOMMIT), short(0)]);
const END = Buffer.concat([Buffer.of(0xfe), short(0), short(AUTOCOMMIT)]);

export const refusal = (errno: number, reason: string): Buffer =>
  Buffer.concat([Buffer.of(0xff), short(errno), Buffer.from(`#HY000${reason}`, "utf8")]);

/** Up to 16 MB. */
const counted = (text: string): Buffer => {
  const bytes = Buffer.from(text, "utf8");
  const { length } = bytes;
  const head = length <= 250 ? Buffer.of(length) : Buffer.of(0xfd, length, length >> 8, length >> 16);
  return Buffer.concat([head, bytes]);
};

const TEXT_TYPE = 0xfd;

/** One row with one value, as packets without their heads. */
export function oneValue(name: string, value: string): readonly Buffer[] {
  const column = Buffer.concat([
    ...["def", "", "", "", name, ""].map(counted),
    Buffer.of(0x0c),
    short(UTF8),
    Buffer.from([0, 1, 0, 0]),
    Buffer.of(TEXT_TYPE),
    short(0),
    Buffer.of(0),
    short(0),
  ]);
  return [Buffer.of(1), column, END, counted(value), END];
}

/** MySQL's own number for a source that is not there: a receiver comes again. */
export const GONE = 2013;
