/** Walks a binary-log file event by event in bounded memory, however long the file or an event is. */
import { open, type FileHandle } from "node:fs/promises";
import { errorText } from "../../api/kinds/errorText";
import type { GtidSet } from "../../api/mysql/gtid";
import * as format from "../../api/mysql/binlog";
import { coderOf, HEAD_BYTES, type Coder, type LogKeys } from "./encrypted";

const CHUNK_BYTES = 1024 * 1024;

export interface Transaction {
  /** Where its GTID event begins in the file: the place to cut. */
  readonly offset: number;
  /** undefined = anonymous. */
  readonly gtid?: string;
}

export interface Scan {
  /** GTIDs of all earlier files, purged ones too. */
  readonly previous: GtidSet;
  /** End of the last whole event in the file; what follows was torn by a crash. */
  readonly end: number;
}

/** The file lacks its key, is no binary log, or damaged: it cannot be cut, only a CLONE helps. */
export class Unreadable extends Error {
  readonly code = "BINLOG_UNREADABLE";

  constructor(
    message: string,
    /** So far it could be read. */
    readonly end = 0,
    options?: ErrorOptions,
  ) {
    super(message, options);
  }
}

/** The file was torn when it was created: it never held a transaction. */
export class EmptyLog extends Unreadable {}

/**
 * Calls `each` for every transaction of the file in order; `each` ends the walk by returning false.
 * @throws Unreadable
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
    // No promise for bytes in the buffer: a file has a million events.
    const header = file.held(offset, format.HEADER_BYTES) ?? (await file.read(offset, format.HEADER_BYTES));
    const { type, length } = decode(file, offset, format.eventHeader, header);
    if (offset + length > file.size) break; // Torn; mysqld cuts it itself.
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
  if (previous === undefined) throw new EmptyLog(`${file.path} ends before its PREVIOUS_GTIDS`);
  return { previous, end: file.base + offset };
}

const TRANSACTION: ReadonlySet<number> = new Set([
  format.EVENT.anonymous,
  format.EVENT.gtid,
  format.EVENT.taggedGtid,
]);

const gtidOf = (type: number, body: Buffer): string | undefined =>
  type === format.EVENT.anonymous ? undefined : format.gtidOf(type, body);

/** Bytes that make no sense mean a damaged file, and no reason to try again. @throws Unreadable */
function decode<A extends unknown[], T>(
  { path }: Window,
  offset: number,
  read: (...from: A) => T,
  ...from: A
): T {
  try {
    return read(...from);
  } catch (cause) {
    throw new Unreadable(`${path} is damaged at ${offset}: ${errorText(cause)}`, offset, { cause });
  }
}

export interface Window {
  readonly path: string;
  /** Where the log begins in the file: all offsets here count from there. */
  readonly base: number;
  readonly size: number;
  read(offset: number, length: number): Promise<Buffer>;
  /** The same of what was read last; undefined = it has to be read. */
  held(offset: number, length: number): Buffer | undefined;
}

/** Reads through one buffer, moved forward as needed: small events cost no system call each. */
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
      if ((await fill(large, offset)) !== length) throw new Unreadable(`${path} is shorter than it was`);
      return large;
    }
    const known = held(offset, length);
    if (known !== undefined) return known;
    from = offset;
    have = await fill(chunk, offset);
    if (have < length) throw new Unreadable(`${path} is shorter than it was`);
    return chunk.subarray(0, length);
  };
  if (size < format.MAGIC.length) throw new EmptyLog(`${path} is empty`);
  return { path, base, size, read, held };
}

/** @throws Unreadable */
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
  if (!known.equals(format.MAGIC)) throw new Unreadable(`${path} is encrypted by another key`);
  return inside;
}
