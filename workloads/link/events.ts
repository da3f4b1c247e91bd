/** Builds the binary log events that the link generates. Pure. */
import { crc32 } from "node:zlib";
import { BINLOG_EVENT, EVENT_HEADER_BYTES, BINLOG_MAGIC } from "../../api/mysql/binlog";
import { EVENT_CHECKSUM_BYTES } from "../../api/mysql/events";

/** The flag for an event that is not part of any log, and only announces where the next events come from. */
const ARTIFICIAL = 0x20;

interface EventHeaderFields {
  readonly type: number;
  readonly serverId: number;
  /** The position of the next event in the source's log. */
  readonly position: number;
  readonly flags?: number;
  readonly timestampSeconds?: number;
}

export function buildBinlogEvent(
  { type, serverId, position, flags = 0, timestampSeconds = 0 }: EventHeaderFields,
  body: Buffer,
): Buffer {
  const header = Buffer.alloc(EVENT_HEADER_BYTES);
  header.writeUInt32LE(timestampSeconds, 0);
  header.writeUInt8(type, 4);
  header.writeUInt32LE(serverId, 5);
  header.writeUInt32LE(EVENT_HEADER_BYTES + body.length + EVENT_CHECKSUM_BYTES, 9);
  header.writeUInt32LE(position, 13);
  header.writeUInt16LE(flags, 17);
  const bytes = Buffer.concat([header, body]);
  const checksum = Buffer.alloc(EVENT_CHECKSUM_BYTES);
  checksum.writeUInt32LE(crc32(bytes));
  return Buffer.concat([bytes, checksum]);
}

export const readEventHeaderFields = (bytes: Buffer): EventHeaderFields => ({
  timestampSeconds: bytes.readUInt32LE(0),
  type: bytes.readUInt8(4),
  serverId: bytes.readUInt32LE(5),
  position: bytes.readUInt32LE(13),
  flags: bytes.readUInt16LE(17),
});

/** Returns the event with everything from byte `from` replaced by `end`. */
export const replaceEventTail = (original: Buffer, from: number, end: Buffer): Buffer =>
  buildBinlogEvent(
    readEventHeaderFields(original),
    Buffer.concat([original.subarray(EVENT_HEADER_BYTES, from), end]),
  );

/** Each source log gets its own name, because positions restart in every log. */
export const formatLinkLogName = (number: number): string => `site.${String(number).padStart(6, "0")}`;

/** Announces that the following events come from the start of `log`. */
export function buildRotateEvent(serverId: number, log: string): Buffer {
  const position = Buffer.alloc(8);
  position.writeUInt32LE(BINLOG_MAGIC.length, 0);
  const head = { type: BINLOG_EVENT.rotate, serverId, position: 0, flags: ARTIFICIAL };
  return buildBinlogEvent(head, Buffer.concat([position, Buffer.from(log)]));
}

/**
 * A replica disconnects from a source that sends nothing. `position` must not precede that of the last event.
 */
export const buildHeartbeatEvent = (
  serverId: number,
  at: { readonly logName: string; readonly position: number },
): Buffer =>
  buildBinlogEvent(
    { type: BINLOG_EVENT.heartbeat, serverId, position: at.position },
    Buffer.from(at.logName),
  );

/** The statement has no default database and uses default session settings. */
export function buildQueryEvent(head: Omit<EventHeaderFields, "type" | "flags">, sql: string): Buffer {
  // All zero: thread ID, execution time, database name length, error code, status variable length, name
  // terminator.
  return buildBinlogEvent(
    { ...head, type: BINLOG_EVENT.query, flags: 0 },
    Buffer.concat([Buffer.alloc(13 + 1), Buffer.from(sql)]),
  );
}
