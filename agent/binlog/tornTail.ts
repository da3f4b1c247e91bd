/** Removes what a power loss has left of the unflushed writes at the end of a relay log. */
import { open } from "node:fs/promises";
import { crc32 } from "node:zlib";
import {
  BINLOG_EVENT,
  BINLOG_MAGIC,
  EVENT_HEADER_BYTES,
  parseBinlogEventHeader,
} from "../../api/mysql/binlog";
import type { BinlogKeyLookup } from "../../lib/keyring/encryptedLog";
import { openBinlogReader, type BinlogFileReader } from "./scan";

const CHECKSUM_BYTES = 4;
const CHUNK_BYTES = 1024 * 1024;

/** The replica writes these itself, and its options decide whether they have a checksum. Members' events all do. */
const UNCHECKED_EVENTS: ReadonlySet<number> = new Set([
  BINLOG_EVENT.formatDescription,
  BINLOG_EVENT.previousGtids,
  BINLOG_EVENT.rotate,
  BINLOG_EVENT.stop,
]);

/**
 * Truncates the file at its first incomplete or damaged event, at which the applier would stop. Every flushed event
 * precedes that one. mysqld must be stopped.
 * @returns the number of bytes removed
 * @throws UnreadableBinlogError if the file is not a log, or its key is missing
 */
export async function truncateTornTail(path: string, keys?: BinlogKeyLookup): Promise<number> {
  const file = await open(path, "r+");
  try {
    const log = await openBinlogReader(file, path, keys);
    const end = await findEndOfIntactEvents(log);
    if (end < log.size) await file.truncate(log.baseOffset + end);
    await file.sync();
    return log.size - end;
  } finally {
    await file.close();
  }
}

async function findEndOfIntactEvents(log: BinlogFileReader): Promise<number> {
  let offset = BINLOG_MAGIC.length;
  while (offset + EVENT_HEADER_BYTES <= log.size) {
    const header = parseHeader(await log.read(offset, EVENT_HEADER_BYTES));
    if (header === undefined || offset + header.length > log.size) break;
    if (!UNCHECKED_EVENTS.has(header.type) && !(await hasValidChecksum(log, offset, header.length))) break;
    offset += header.length;
  }
  return offset;
}

function parseHeader(bytes: Buffer): ReturnType<typeof parseBinlogEventHeader> | undefined {
  try {
    return parseBinlogEventHeader(bytes);
  } catch {
    return undefined;
  }
}

async function hasValidChecksum(log: BinlogFileReader, offset: number, length: number): Promise<boolean> {
  const end = offset + length - CHECKSUM_BYTES;
  let checksum = 0;
  for (let at = offset; at < end; at += CHUNK_BYTES)
    checksum = crc32(await log.read(at, Math.min(CHUNK_BYTES, end - at)), checksum);
  return (await log.read(end, CHECKSUM_BYTES)).readUInt32LE() === checksum;
}
