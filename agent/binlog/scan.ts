/**
 * Scans a binary log event by event. Memory use is bounded regardless of the size of the file or of an event.
 */
import { open, type FileHandle } from "node:fs/promises";
import { errorText } from "../../api/kinds/errorText";
import type { GtidSet } from "../../api/mysql/gtid";
import * as format from "../../api/mysql/binlog";
import { coderOf, HEAD_BYTES, type Coder, type LogKeys } from "./encrypted";

const CHUNK_BYTES = 1024 * 1024;

export interface Transaction {
  /** The file offset of the GTID event, which is where the log can be truncated. */
  readonly offset: number;
  /** Undefined for an anonymous transaction. */
  readonly gtid?: string;
}

export interface Scan {
  /** The GTIDs of all earlier files, including purged ones. */
  readonly previous: GtidSet;
  /** The end of the last complete event. Anything after it is a partial write left by a crash. */
  readonly end: number;
}

/**
 * The file is corrupt, is not a binary log, or its key is missing. It cannot be truncated, so the member
 * needs a clone.
 */
export class Unreadable extends Error {
  readonly code = "BINLOG_UNREADABLE";

  constructor(
    message: string,
    /** The offset up to which the file was readable. */
    readonly end = 0,
    options?: ErrorOptions,
  ) {
    super(message, options);
  }
}

/** The creation of the file was interrupted, so it never contained a transaction. */
export class EmptyLog extends Unreadable {}

/**
 * Calls `visit` for each transaction in order, until it returns false.
 * @throws UnreadableBinlogError
 */
export async function scanFile(
  path: string,
  each: (transaction: Transaction) => boolean,
  keys?: LogKeys,
): Promise<Scan> {
  const file = await open(path, "r");
  try {
    return await scan(await openWindow(file, path, keys), each);
  } finally {
    await file.close();
  }
}

async function scan(file: Window, each: (transaction: Transaction) => boolean): Promise<Scan> {
  let previous: GtidSet | undefined;
  let checksum = 0;
  let offset = format.MAGIC.length;
  while (offset + format.HEADER_BYTES <= file.size) {
    // Buffered bytes are read without a promise, because a file can have a million events.
    const header = file.held(offset, format.HEADER_BYTES) ?? (await file.read(offset, format.HEADER_BYTES));
    const { type, length } = decode(file, offset, format.eventHeader, header);
    if (offset + length > file.size) break; // mysqld truncates an incomplete event itself.
    const from = offset + format.HEADER_BYTES;
    const bodyBytes = length - format.HEADER_BYTES;
    if (type === format.EVENT.formatDescription) {
      const bytes = await file.read(from, bodyBytes);
      checksum = decode(file, offset, format.hasChecksum, bytes) ? 4 : 0;
    } else if (type === format.EVENT.previousGtids) {
      const bytes = await file.read(from, bodyBytes);
      const set = bytes.subarray(0, bytes.length - checksum);
      previous = decode(file, offset, format.previousGtids, set);
    } else if (TRANSACTION.has(type)) {
      const most = Math.min(bodyBytes, format.GTID_BYTES);
      const bytes = file.held(from, most) ?? (await file.read(from, most));
      const gtid = decode(file, offset, gtidOf, type, bytes);
      if (!each({ offset: file.base + offset, gtid })) break;
    }
    offset += length;
  }
  // Every file begins with PREVIOUS_GTIDS.
  if (previous === undefined) throw new EmptyLog(`${file.path} ends before its PREVIOUS_GTIDS event`);
  return { previous, end: file.base + offset };
}

const TRANSACTION: ReadonlySet<number> = new Set([
  format.EVENT.anonymous,
  format.EVENT.gtid,
  format.EVENT.taggedGtid,
]);

const gtidOf = (type: number, body: Buffer): string | undefined =>
  type === format.EVENT.anonymous ? undefined : format.gtidOf(type, body);

/** Reports a parse failure as corruption, which a retry cannot fix. @throws UnreadableBinlogError */
function decode<A extends unknown[], T>(
  { path }: Window,
  offset: number,
  read: (...from: A) => T,
  ...from: A
): T {
  try {
    return read(...from);
  } catch (cause) {
    throw new Unreadable(`${path} is corrupt at offset ${offset}: ${errorText(cause)}`, offset, { cause });
  }
}

export interface Window {
  readonly path: string;
  /** The file offset at which the log starts. All other offsets are relative to it. */
  readonly base: number;
  readonly size: number;
  read(offset: number, length: number): Promise<Buffer>;
  /** Returns the bytes if they are already buffered. */
  held(offset: number, length: number): Buffer | undefined;
}

/** Reads through one sliding buffer, which avoids a system call for each small event. */
async function window(file: FileHandle, path: string, decrypt?: Coder): Promise<Window> {
  const base = decrypt === undefined ? 0 : HEAD_BYTES;
  const size = (await file.stat()).size - base;
  const chunk = Buffer.alloc(CHUNK_BYTES);
  let from = 0;
  let have = 0;
  const fill = async (target: Buffer, offset: number): Promise<number> => {
    const { bytesRead } = await file.read(target, 0, target.length, base + offset);
    if (decrypt) decrypt(offset, target.subarray(0, bytesRead)).copy(target);
    return bytesRead;
  };
  const held = (offset: number, length: number): Buffer | undefined =>
    offset >= from && offset + length <= from + have
      ? chunk.subarray(offset - from, offset - from + length)
      : undefined;
  const read = async (offset: number, length: number): Promise<Buffer> => {
    if (length > CHUNK_BYTES) {
      const large = Buffer.alloc(length);
      if ((await fill(large, offset)) !== length)
        throw new Unreadable(`${path} was truncated while it was being read`);
      return large;
    }
    const known = held(offset, length);
    if (known !== undefined) return known;
    from = offset;
    have = await fill(chunk, offset);
    if (have < length) throw new Unreadable(`${path} was truncated while it was being read`);
    return chunk.subarray(0, length);
  };
  if (size < format.MAGIC.length) throw new EmptyLog(`${path} is empty`);
  return { path, base, size, read, held };
}

/** @throws UnreadableBinlogError */
export async function openWindow(file: FileHandle, path: string, keys?: LogKeys): Promise<Window> {
  const plain = await window(file, path);
  const magic = await plain.read(0, format.MAGIC.length);
  if (magic.equals(format.MAGIC)) return plain;
  if (!magic.equals(format.ENCRYPTED_MAGIC)) throw new Unreadable(`${path} is not a binary log`);
  if (keys === undefined) throw new Unreadable(`${path} is encrypted`);
  if (plain.size < HEAD_BYTES + format.MAGIC.length) throw new EmptyLog(`${path} is empty`);
  const head = Buffer.from(await plain.read(0, HEAD_BYTES));
  const inside = await window(file, path, decode(plain, 0, coderOf, head, keys));
  const known = await inside.read(0, format.MAGIC.length);
  if (!known.equals(format.MAGIC)) throw new Unreadable(`${path} is encrypted with a different key`);
  return inside;
}
