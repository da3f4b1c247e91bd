/** Pure encoders for the binary log format: GTID sets, dump requests and segment headers. */
import { crc32 } from "node:zlib";
import { BINLOG_EVENT, EVENT_HEADER_BYTES, BINLOG_MAGIC } from "../../api/mysql/binlog";
import type { GtidSet } from "../../api/mysql/gtid";
import { MYSQL_COMMAND } from "../../lib/mysqlProtocol/packets";

const CHECKSUM_BYTES = 4;
const CRC32 = 1;
/**
 * The offset of the creation time in a format description event, after the format and server versions. A time
 * of 0 means that the log is not the first since the server started.
 */
const CREATED_AT_OFFSET = EVENT_HEADER_BYTES + 52;

function encodeUint64(value: number): Buffer {
  const bytes = Buffer.alloc(8);
  bytes.writeBigUInt64LE(BigInt(value));
  return bytes;
}

/**
 * Matches `Gtid_set::encode`. Byte 7 marks the tagged format, which is used only for sets that contain tags.
 */
export function encodeGtidSet(set: GtidSet): Buffer {
  const isTagged = [...set.keys()].some((source) => source.includes(":"));
  const count = encodeUint64(set.size);
  const head = isTagged ? Buffer.concat([Buffer.of(1), count.subarray(0, 6), Buffer.of(1)]) : count;
  const sources = [...set].map(([source, intervals]) => {
    const [uuid = "", tag = ""] = source.split(":");
    return Buffer.concat([
      Buffer.from(uuid.replaceAll("-", ""), "hex"),
      ...(isTagged ? [Buffer.of(tag.length << 1), Buffer.from(tag, "latin1")] : []),
      encodeUint64(intervals.length),
      ...intervals.flatMap(([first, last]) => [encodeUint64(first), encodeUint64(last + 1)]),
    ]);
  });
  return Buffer.concat([head, ...sources]);
}

/** Encodes a request to stream the binary log indefinitely from a file position. */
export function encodeBinlogDumpCommand(file: string, position: number, serverId: number): Buffer {
  const head = Buffer.alloc(11);
  head.writeUInt8(MYSQL_COMMAND.dumpByPosition, 0);
  head.writeUInt32LE(position, 1);
  head.writeUInt32LE(serverId, 7);
  return Buffer.concat([head, Buffer.from(file)]);
}

/** Selects transactions by GTID set instead of by position. */
const THROUGH_GTID = 4;

/** Encodes a request to stream, indefinitely, every transaction that is not in `known`. */
export function encodeBinlogDumpGtidCommand(known: GtidSet, serverId: number): Buffer {
  const set = encodeGtidSet(known);
  const head = Buffer.alloc(23);
  head.writeUInt8(MYSQL_COMMAND.dumpGtid, 0);
  head.writeUInt16LE(THROUGH_GTID, 1);
  head.writeUInt32LE(serverId, 3);
  // The file name is empty, and the position is 4, just after the magic number.
  head.writeUInt32LE(BINLOG_MAGIC.length, 11);
  head.writeUInt32LE(set.length, 19);
  return Buffer.concat([head, set]);
}

/**
 * Checks whether two format description events have the same server version, header sizes and checksum
 * algorithm.
 */
export function isSameBinlogFormat(one: Buffer, other: Buffer): boolean {
  const getFormatFields = (event: Buffer): Buffer[] => [
    event.subarray(EVENT_HEADER_BYTES, CREATED_AT_OFFSET),
    event.subarray(CREATED_AT_OFFSET + 4, event.length - CHECKSUM_BYTES),
  ];
  return Buffer.concat(getFormatFields(one)).equals(Buffer.concat(getFormatFields(other)));
}

/**
 * Encodes the start of a standalone binary log: a format description and PREVIOUS_GTIDS. `description` is the
 * event that the server sent. Its in-use flag and server start time do not apply to a segment and are
 * cleared.
 */
export function encodeSegmentHeader(description: Buffer, previous: GtidSet): Buffer {
  const cleared = Buffer.from(description);
  cleared.writeUInt16LE(0, 17);
  cleared.writeUInt32LE(0, CREATED_AT_OFFSET);
  cleared.writeUInt32LE(BINLOG_MAGIC.length + cleared.length, 13);
  cleared.writeUInt32LE(crc32(cleared.subarray(0, -CHECKSUM_BYTES)), cleared.length - CHECKSUM_BYTES);
  return Buffer.concat([BINLOG_MAGIC, cleared, encodePreviousGtidsEvent(cleared, encodeGtidSet(previous))]);
}

function encodePreviousGtidsEvent(description: Buffer, set: Buffer): Buffer {
  const hasChecksum = description.readUInt8(description.length - CHECKSUM_BYTES - 1) === CRC32;
  const length = EVENT_HEADER_BYTES + set.length + (hasChecksum ? CHECKSUM_BYTES : 0);
  const header = Buffer.alloc(EVENT_HEADER_BYTES);
  description.copy(header, 0, 0, 4); // Timestamp.
  header.writeUInt8(BINLOG_EVENT.previousGtids, 4);
  description.copy(header, 5, 5, 9); // Server ID.
  header.writeUInt32LE(length, 9);
  header.writeUInt32LE(BINLOG_MAGIC.length + description.length + length, 13);
  header.writeUInt16LE(IGNORABLE, 17);
  const event = Buffer.concat([header, set]);
  if (!hasChecksum) return event;
  const checksum = Buffer.alloc(CHECKSUM_BYTES);
  checksum.writeUInt32LE(crc32(event));
  return Buffer.concat([event, checksum]);
}

/** Marks an event that a server may skip if it does not recognise it. */
const IGNORABLE = 0x80;
