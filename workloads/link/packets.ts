/**
 * The part of the MySQL protocol that a binary log relay needs: packets, a replica's login, and single-row
 * results. Pure.
 *
 * Sources: MySQL internals, "Client/Server Protocol", and the traffic of a MySQL 9.7.4 replica.
 */
import { randomBytes } from "node:crypto";

/** A longer payload continues in the next packet. */
export const MAX_PACKET_BYTES = 0xffffff;
const PACKET_HEADER_BYTES = 4;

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

export const MYSQL_COMMAND = {
  quit: 0x01,
  query: 0x03,
  ping: 0x0e,
  registerReplica: 0x15,
  dumpGtid: 0x1e,
} as const;

const encodeNullTerminated = (text: string): Buffer => Buffer.from(`${text}\0`, "utf8");
const encodeUint16 = (value: number): Buffer => Buffer.of(value & 0xff, (value >> 8) & 0xff);

/** Frames the payloads of one response. `first` is the first sequence number. */
export function framePackets(first: number, payloads: readonly Buffer[]): Buffer {
  return Buffer.concat(
    payloads.flatMap((payload, at) => [buildPacketHeader(payload.length, first + at), payload]),
  );
}

export function buildPacketHeader(length: number, number: number): Buffer {
  const head = Buffer.alloc(PACKET_HEADER_BYTES);
  head.writeUIntLE(length, 0, 3);
  head.writeUInt8(number & 0xff, 3);
  return head;
}

export function buildServerGreeting(version: string): Buffer {
  // The scramble must not contain a zero byte.
  const scramble = Buffer.from(randomBytes(SCRAMBLE_BYTES).map((byte) => (byte % 127) + 1));
  return Buffer.concat([
    Buffer.of(10),
    encodeNullTerminated(version),
    Buffer.from([1, 0, 0, 0]), // The connection ID.
    scramble.subarray(0, 8),
    Buffer.of(0),
    encodeUint16(OFFERED & 0xffff),
    Buffer.of(UTF8),
    encodeUint16(AUTOCOMMIT),
    encodeUint16(OFFERED >>> 16),
    Buffer.of(SCRAMBLE_BYTES + 1),
    Buffer.alloc(10),
    scramble.subarray(8),
    Buffer.of(0),
    encodeNullTerminated(PLUGIN),
  ]);
}

/** Inspects the client's first packet. */
export const isTlsRequest = (payload: Buffer): boolean =>
  payload.length >= 4 && (payload.readUInt32LE(0) & CAPABILITIES.tls) !== 0;

/**
 * The username follows the capabilities, the maximum packet size, the character set and 23 reserved bytes.
 */
const USERNAME_OFFSET = 32;

/** @throws Error if the payload is not a login packet. */
export function parseLoginUsername(payload: Buffer): string {
  const end = payload.indexOf(0, USERNAME_OFFSET);
  if (end < 0) throw new Error("the client's login packet has no username");
  return payload.toString("utf8", USERNAME_OFFSET, end);
}

/** Asks the client for its cleartext password, which TLS protects. */
export const FULL_AUTHENTICATION_REQUEST = Buffer.of(0x01, 0x04);

export const parseLoginPassword = (payload: Buffer): string =>
  payload.toString("utf8", 0, payload.length - 1);

export const OK_PACKET = Buffer.concat([Buffer.of(0, 0, 0), encodeUint16(AUTOCOMMIT), encodeUint16(0)]);
const EOF_PACKET = Buffer.concat([Buffer.of(0xfe), encodeUint16(0), encodeUint16(AUTOCOMMIT)]);

export const buildErrorPacket = (errno: number, reason: string): Buffer =>
  Buffer.concat([Buffer.of(0xff), encodeUint16(errno), Buffer.from(`#HY000${reason}`, "utf8")]);

/** Supports strings of up to 16 MB. */
const encodeLengthPrefixed = (text: string): Buffer => {
  const bytes = Buffer.from(text, "utf8");
  const { length } = bytes;
  const head = length <= 250 ? Buffer.of(length) : Buffer.of(0xfd, length, length >> 8, length >> 16);
  return Buffer.concat([head, bytes]);
};

const TEXT_TYPE = 0xfd;

/** Returns the packet payloads of a result with one row and one column. */
export function buildSingleValueResult(name: string, value: string): readonly Buffer[] {
  const column = Buffer.concat([
    ...["def", "", "", "", name, ""].map(encodeLengthPrefixed),
    Buffer.of(0x0c),
    encodeUint16(UTF8),
    Buffer.from([0, 1, 0, 0]),
    Buffer.of(TEXT_TYPE),
    encodeUint16(0),
    Buffer.of(0),
    encodeUint16(0),
  ]);
  return [Buffer.of(1), column, EOF_PACKET, encodeLengthPrefixed(value), EOF_PACKET];
}

/** MySQL's error number for a lost connection, after which a replica reconnects. */
export const SERVER_LOST_ERRNO = 2013;
