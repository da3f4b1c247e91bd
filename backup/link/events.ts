/** Builds the binary log events that the link generates. Pure. */
import { crc32 } from "node:zlib";
import { EVENT, HEADER_BYTES, MAGIC } from "../../api/mysql/binlog";
import { CHECKSUM_BYTES } from "../../api/mysql/events";

/** The flag for an event that is not part of any log, and only announces where the next events come from. */
const ARTIFICIAL = 0x20;

interface Head {
  readonly type: number;
  readonly serverId: number;
  /** The position of the next event in the source's log. */
  readonly position: number;
  readonly flags?: number;
  readonly seconds?: number;
}

export function event({ type, serverId, position, flags = 0, seconds = 0 }: Head, body: Buffer): Buffer {
  const header = Buffer.alloc(HEADER_BYTES);
  header.writeUInt32LE(seconds, 0);
  header.writeUInt8(type, 4);
  header.writeUInt32LE(serverId, 5);
  header.writeUInt32LE(HEADER_BYTES + body.length + CHECKSUM_BYTES, 9);
  header.writeUInt32LE(position, 13);
  header.writeUInt16LE(flags, 17);
  const bytes = Buffer.concat([header, body]);
  const checksum = Buffer.alloc(CHECKSUM_BYTES);
  checksum.writeUInt32LE(crc32(bytes));
  return Buffer.concat([bytes, checksum]);
}

export const headOf = (of: Buffer): Head => ({
  seconds: of.readUInt32LE(0),
  type: of.readUInt8(4),
  serverId: of.readUInt32LE(5),
  position: of.readUInt32LE(13),
  flags: of.readUInt16LE(17),
});

/** Returns the event with everything from byte `from` replaced by `end`. */
export const withEnd = (original: Buffer, from: number, end: Buffer): Buffer =>
  event(headOf(original), Buffer.concat([original.subarray(HEADER_BYTES, from), end]));

/** Each source log gets its own name, because positions restart in every log. */
export const logName = (number: number): string => `site.${String(number).padStart(6, "0")}`;

/** Announces that the following events come from the start of `log`. */
export function rotation(serverId: number, log: string): Buffer {
  const position = Buffer.alloc(8);
  position.writeUInt32LE(MAGIC.length, 0);
  const head = { type: EVENT.rotate, serverId, position: 0, flags: ARTIFICIAL };
  return event(head, Buffer.concat([position, Buffer.from(log)]));
}

/**
 * A replica disconnects from a source that sends nothing. `position` must not precede that of the last event.
 */
export const heartbeat = (
  serverId: number,
  at: { readonly log: string; readonly position: number },
): Buffer => event({ type: EVENT.heartbeat, serverId, position: at.position }, Buffer.from(at.log));

/** The statement has no default database and uses default session settings. */
export function statement(head: Omit<Head, "type" | "flags">, sql: string): Buffer {
  // All zero: thread ID, execution time, database name length, error code, status variable length, name
  // terminator.
  return event(
    { ...head, type: EVENT.query, flags: 0 },
    Buffer.concat([Buffer.alloc(13 + 1), Buffer.from(sql)]),
  );
}
