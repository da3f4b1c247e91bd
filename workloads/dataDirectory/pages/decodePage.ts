/** Reverses encryption and transparent page compression, which InnoDB applies after the checksum. */
import { createDecipheriv } from "node:crypto";
import { inflateSync } from "node:zlib";
import { INNODB_PAGE_HEADER_BYTES } from "./checksums";

/** Offsets in the page header. The last four are used only while a page is encrypted or compressed. */
const OFFSET = { type: 24, algorithm: 27, originalType: 28, originalBytes: 30, compressedBytes: 32 };
const TYPE = { compressed: 14, encrypted: 15, compressedAndEncrypted: 16, encryptedRtree: 17, rtree: 17854 };
const [ZLIB, LZ4] = [1, 2];
const AES_BLOCK = 16;

export const isEncryptedPage = (page: Buffer): boolean =>
  [TYPE.encrypted, TYPE.compressedAndEncrypted, TYPE.encryptedRtree].includes(page.readUInt16BE(OFFSET.type));

/**
 * @param key the tablespace's key and IV, 32 bytes each
 * @returns the page as it was checksummed, or undefined if it cannot be decoded. The input is not changed.
 */
export function decodeInnodbPage(stored: Buffer, key: Buffer | undefined): Buffer | undefined {
  const page = isEncryptedPage(stored) ? key && decrypt(stored, key) : stored;
  return page?.readUInt16BE(OFFSET.type) === TYPE.compressed ? decompress(page) : page;
}

function decrypt(stored: Buffer, key: Buffer): Buffer {
  const page = Buffer.from(stored);
  const type = page.readUInt16BE(OFFSET.type);
  const isCompressed = type === TYPE.compressedAndEncrypted;
  const length = isCompressed
    ? Math.max(page.readUInt16BE(OFFSET.compressedBytes), 2 * AES_BLOCK)
    : page.length;
  const body = page.subarray(INNODB_PAGE_HEADER_BYTES, INNODB_PAGE_HEADER_BYTES + length);
  const decryptInPlace = (blocks: Buffer): void => {
    const cipher = createDecipheriv("aes-256-cbc", key.subarray(0, 32), key.subarray(32, 32 + AES_BLOCK));
    cipher.setAutoPadding(false).update(blocks).copy(blocks);
  };
  // There is no room for padding, so InnoDB covers a partial block by encrypting the last 32 bytes again.
  const remainder = body.length % AES_BLOCK;
  if (remainder > 0) decryptInPlace(body.subarray(-2 * AES_BLOCK));
  decryptInPlace(body.subarray(0, body.length - remainder));
  const originalType = type === TYPE.encryptedRtree ? TYPE.rtree : page.readUInt16BE(OFFSET.originalType);
  page.writeUInt16BE(isCompressed ? TYPE.compressed : originalType, OFFSET.type);
  return page;
}

function decompress(stored: Buffer): Buffer | undefined {
  const length = stored.length - INNODB_PAGE_HEADER_BYTES;
  if (stored.readUInt16BE(OFFSET.originalBytes) !== length) return undefined;
  const input = stored.subarray(
    INNODB_PAGE_HEADER_BYTES,
    INNODB_PAGE_HEADER_BYTES + stored.readUInt16BE(OFFSET.compressedBytes),
  );
  const body = { [ZLIB]: inflate, [LZ4]: decodeLz4Block }[stored.readUInt8(OFFSET.algorithm)]?.(
    input,
    length,
  );
  if (body?.length !== length) return undefined;
  const page = Buffer.concat([stored.subarray(0, INNODB_PAGE_HEADER_BYTES), body]);
  page.writeUInt16BE(stored.readUInt16BE(OFFSET.originalType), OFFSET.type);
  return page;
}

function inflate(input: Buffer, maxOutputLength: number): Buffer | undefined {
  try {
    return inflateSync(input, { maxOutputLength });
  } catch {
    return undefined;
  }
}

/** An LZ4 block alternates literal bytes with references to earlier output, and ends with literals. */
function decodeLz4Block(input: Buffer, maxLength: number): Buffer | undefined {
  const output = Buffer.alloc(maxLength);
  let [read, written] = [0, 0];
  const nextByte = (): number => input[read++] ?? 0;
  const readLength = (nibble: number): number => {
    let length = nibble;
    for (let byte = nibble === 15 ? 255 : 0; byte === 255; length += byte) byte = nextByte();
    return length;
  };
  while (read < input.length) {
    const token = nextByte();
    const literals = readLength(token >> 4);
    if (read + literals > input.length || written + literals > maxLength) return undefined;
    written += input.copy(output, written, read, read + literals);
    read += literals;
    if (read === input.length) return output.subarray(0, written);
    const distance = nextByte() + 256 * nextByte();
    const end = written + readLength(token & 15) + 4;
    if (distance === 0 || distance > written || end > maxLength) return undefined;
    for (; written < end; written += 1) output[written] = output[written - distance] as number;
  }
  return undefined;
}
