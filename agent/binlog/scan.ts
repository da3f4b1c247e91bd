/**
 * Scans a binary log event by event. Memory use is bounded regardless of the size of the file or of an event.
 */
import { open, type FileHandle } from "node:fs/promises";
import { getErrorMessage } from "../../utils/errorMessage";
import type { GtidSet } from "../../api/mysql/gtid";
import * as format from "../../api/mysql/binlog";
import {
  createBinlogCipher,
  ENCRYPTION_HEADER_BYTES,
  type BinlogCipher,
  type BinlogKeyLookup,
} from "../../lib/keyring/encryptedLog";

const CHUNK_BYTES = 1024 * 1024;

export interface BinlogTransaction {
  /** The file offset of the GTID event, which is where the log can be truncated. */
  readonly offset: number;
  /** Undefined for an anonymous transaction. */
  readonly gtid?: string;
}

export interface BinlogScanResult {
  /** The GTIDs of all earlier files, including purged ones. */
  readonly previousGtids: GtidSet;
  /** The end of the last complete event. Anything after it is a partial write left by a crash. */
  readonly endOffset: number;
}

/**
 * The file is corrupt, is not a binary log, or its key is missing. It cannot be truncated, so the member
 * needs a clone.
 */
export class UnreadableBinlogError extends Error {
  readonly code = "BINLOG_UNREADABLE";

  constructor(
    message: string,
    /** The offset up to which the file was readable. */
    readonly endOffset = 0,
    options?: ErrorOptions,
  ) {
    super(message, options);
  }
}

/** The creation of the file was interrupted, so it never contained a transaction. */
export class EmptyBinlogError extends UnreadableBinlogError {}

/**
 * Calls `visit` for each transaction in order, until it returns false.
 * @throws UnreadableBinlogError
 */
export async function scanBinlogFile(
  path: string,
  visit: (transaction: BinlogTransaction) => boolean,
  keys?: BinlogKeyLookup,
): Promise<BinlogScanResult> {
  const file = await open(path, "r");
  try {
    return await scan(await openBinlogReader(file, path, keys), visit);
  } finally {
    await file.close();
  }
}

async function scan(
  file: BinlogFileReader,
  visit: (transaction: BinlogTransaction) => boolean,
): Promise<BinlogScanResult> {
  let previousGtids: GtidSet | undefined;
  let checksum = 0;
  let offset = format.BINLOG_MAGIC.length;
  while (offset + format.EVENT_HEADER_BYTES <= file.size) {
    // Buffered bytes are read without a promise, because a file can have a million events.
    const header =
      file.readBuffered(offset, format.EVENT_HEADER_BYTES) ??
      (await file.read(offset, format.EVENT_HEADER_BYTES));
    const { type, length } = decode(file, offset, format.parseBinlogEventHeader, header);
    if (offset + length > file.size) break; // mysqld truncates an incomplete event itself.
    const from = offset + format.EVENT_HEADER_BYTES;
    const bodyBytes = length - format.EVENT_HEADER_BYTES;
    if (type === format.BINLOG_EVENT.formatDescription) {
      const bytes = await file.read(from, bodyBytes);
      checksum = decode(file, offset, format.hasEventChecksums, bytes) ? 4 : 0;
    } else if (type === format.BINLOG_EVENT.previousGtids) {
      const bytes = await file.read(from, bodyBytes);
      const set = bytes.subarray(0, bytes.length - checksum);
      previousGtids = decode(file, offset, format.parsePreviousGtidsEvent, set);
    } else if (TRANSACTION_START_EVENTS.has(type)) {
      const prefixBytes = Math.min(bodyBytes, format.GTID_EVENT_PREFIX_BYTES);
      const bytes = file.readBuffered(from, prefixBytes) ?? (await file.read(from, prefixBytes));
      const gtid = decode(file, offset, readOptionalGtid, type, bytes);
      if (!visit({ offset: file.baseOffset + offset, gtid })) break;
    }
    offset += length;
  }
  // Every file begins with PREVIOUS_GTIDS.
  if (previousGtids === undefined)
    throw new EmptyBinlogError(`${file.path} ends before its PREVIOUS_GTIDS event`);
  return { previousGtids, endOffset: file.baseOffset + offset };
}

const TRANSACTION_START_EVENTS: ReadonlySet<number> = new Set([
  format.BINLOG_EVENT.anonymous,
  format.BINLOG_EVENT.gtid,
  format.BINLOG_EVENT.taggedGtid,
]);

const readOptionalGtid = (type: number, body: Buffer): string | undefined =>
  type === format.BINLOG_EVENT.anonymous ? undefined : format.parseGtidEvent(type, body);

/** Reports a parse failure as corruption, which a retry cannot fix. @throws UnreadableBinlogError */
function decode<A extends unknown[], T>(
  { path }: BinlogFileReader,
  offset: number,
  read: (...from: A) => T,
  ...from: A
): T {
  try {
    return read(...from);
  } catch (cause) {
    throw new UnreadableBinlogError(
      `${path} is corrupt at offset ${offset}: ${getErrorMessage(cause)}`,
      offset,
      { cause },
    );
  }
}

export interface BinlogFileReader {
  readonly path: string;
  /** The file offset at which the log starts. All other offsets are relative to it. */
  readonly baseOffset: number;
  readonly size: number;
  read(offset: number, length: number): Promise<Buffer>;
  readBuffered(offset: number, length: number): Buffer | undefined;
}

/** Reads through one sliding buffer, which avoids a system call for each small event. */
async function createReader(
  file: FileHandle,
  path: string,
  decrypt?: BinlogCipher,
): Promise<BinlogFileReader> {
  const baseOffset = decrypt === undefined ? 0 : ENCRYPTION_HEADER_BYTES;
  const size = (await file.stat()).size - baseOffset;
  const chunk = Buffer.alloc(CHUNK_BYTES);
  let from = 0;
  let filledBytes = 0;
  const fill = async (target: Buffer, offset: number): Promise<number> => {
    const { bytesRead } = await file.read(target, 0, target.length, baseOffset + offset);
    if (decrypt) decrypt(offset, target.subarray(0, bytesRead)).copy(target);
    return bytesRead;
  };
  const readBuffered = (offset: number, length: number): Buffer | undefined =>
    offset >= from && offset + length <= from + filledBytes
      ? chunk.subarray(offset - from, offset - from + length)
      : undefined;
  const read = async (offset: number, length: number): Promise<Buffer> => {
    if (length > CHUNK_BYTES) {
      const large = Buffer.alloc(length);
      if ((await fill(large, offset)) !== length)
        throw new UnreadableBinlogError(`${path} was truncated while it was being read`);
      return large;
    }
    const known = readBuffered(offset, length);
    if (known !== undefined) return known;
    from = offset;
    filledBytes = await fill(chunk, offset);
    if (filledBytes < length)
      throw new UnreadableBinlogError(`${path} was truncated while it was being read`);
    return chunk.subarray(0, length);
  };
  if (size < format.BINLOG_MAGIC.length) throw new EmptyBinlogError(`${path} is empty`);
  return { path, baseOffset, size, read, readBuffered };
}

/** @throws UnreadableBinlogError */
export async function openBinlogReader(
  file: FileHandle,
  path: string,
  keys?: BinlogKeyLookup,
): Promise<BinlogFileReader> {
  const plain = await createReader(file, path);
  const magic = await plain.read(0, format.BINLOG_MAGIC.length);
  if (magic.equals(format.BINLOG_MAGIC)) return plain;
  if (!magic.equals(format.ENCRYPTED_BINLOG_MAGIC))
    throw new UnreadableBinlogError(`${path} is not a binary log`);
  if (keys === undefined) throw new UnreadableBinlogError(`${path} is encrypted`);
  if (plain.size < ENCRYPTION_HEADER_BYTES + format.BINLOG_MAGIC.length)
    throw new EmptyBinlogError(`${path} is empty`);
  const head = Buffer.from(await plain.read(0, ENCRYPTION_HEADER_BYTES));
  const inside = await createReader(file, path, decode(plain, 0, createBinlogCipher, head, keys));
  const known = await inside.read(0, format.BINLOG_MAGIC.length);
  if (!known.equals(format.BINLOG_MAGIC))
    throw new UnreadableBinlogError(`${path} is encrypted with a different key`);
  return inside;
}
