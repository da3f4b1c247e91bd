/**
 * The part of the MySQL protocol that a binary log relay needs: packets, a replica's login, and single-row
 * results. Pure.
 *
 * Sources: MySQL internals, "Client/Server Protocol", and the traffic of a MySQL 9.7.4 replica.
 */
import { randomBytes } from "node:crypto";

/** A longer payload continues in the next packet. */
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

/** Frames the payloads of one response. `first` is the first sequence number. */
export function packets(first: number, payloads: readonly Buffer[]): Buffer {
  return Buffer.concat(payloads.flatMap((payload, at) => [packetHead(payload.length, first + at), payload]));
}

export function packetHead(length: number, number: number): Buffer {
  const head = Buffer.alloc(HEAD_BYTES);
  head.writeUIntLE(length, 0, 3);
  head.writeUInt8(number & 0xff, 3);
  return head;
}

export function greeting(version: string): Buffer {
  // The scramble must not contain a zero byte.
  const scramble = Buffer.from(randomBytes(SCRAMBLE_BYTES).map((byte) => (byte % 127) + 1));
  return Buffer.concat([
    Buffer.of(10),
    text0(version),
    Buffer.from([1, 0, 0, 0]), // The connection ID.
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

/** Inspects the client's first packet. */
export const wantsTls = (payload: Buffer): boolean =>
  payload.length >= 4 && (payload.readUInt32LE(0) & CAPABILITIES.tls) !== 0;

/**
 * The username follows the capabilities, the maximum packet size, the character set and 23 reserved bytes.
 */
const NAME_AT = 32;

/** @throws Error if the payload is not a login packet. */
export function userOf(payload: Buffer): string {
  const end = payload.indexOf(0, NAME_AT);
  if (end < 0) throw new Error("the client's login packet has no username");
  return payload.toString("utf8", NAME_AT, end);
}

/** Asks the client for its cleartext password, which TLS protects. */
export const ASK_PASSWORD = Buffer.of(0x01, 0x04);

export const passwordOf = (payload: Buffer): string => payload.toString("utf8", 0, payload.length - 1);

export const OK = Buffer.concat([Buffer.of(0, 0, 0), short(AUTOCOMMIT), short(0)]);
const END = Buffer.concat([Buffer.of(0xfe), short(0), short(AUTOCOMMIT)]);

export const refusal = (errno: number, reason: string): Buffer =>
  Buffer.concat([Buffer.of(0xff), short(errno), Buffer.from(`#HY000${reason}`, "utf8")]);

/** Supports strings of up to 16 MB. */
const counted = (text: string): Buffer => {
  const bytes = Buffer.from(text, "utf8");
  const { length } = bytes;
  const head = length <= 250 ? Buffer.of(length) : Buffer.of(0xfd, length, length >> 8, length >> 16);
  return Buffer.concat([head, bytes]);
};

const TEXT_TYPE = 0xfd;

/** Returns the packet payloads of a result with one row and one column. */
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

/** MySQL's error number for a lost connection, after which a replica reconnects. */
export const GONE = 2013;
