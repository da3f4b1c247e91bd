/** Verifies the checksums that InnoDB stores in a page, for every value of innodb_checksum_algorithm. */

export const INNODB_PAGE_HEADER_BYTES = 38;
const TRAILER_BYTES = 8;
/** What innodb_checksum_algorithm=none writes. */
const NO_CHECKSUM = 0xdeadbeef;

export type PageChecksumResult = "valid" | "invalid" | "absent";

/** Sixteen tables of 256 entries, so that one iteration consumes sixteen bytes. */
const CRC_TABLES = new Int32Array(16 * 256).map((_, index) => {
  let crc = index & 0xff;
  for (let bit = 0; bit < 8 * (1 + (index >> 8)); bit += 1) crc = (crc >>> 1) ^ (crc & 1 ? 0x82f63b78 : 0);
  return crc;
});
const lookUp = (table: number, byte: number): number => CRC_TABLES[table * 256 + (byte & 0xff)] as number;
const lookUpWord = (table: number, word: number): number =>
  lookUp(table + 3, word) ^
  lookUp(table + 2, word >> 8) ^
  lookUp(table + 1, word >> 16) ^
  lookUp(table, word >> 24);

/** CRC-32C. The crc32 of Node.js uses another polynomial. */
export function crc32c(bytes: Buffer): number {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const { length } = bytes;
  let crc = -1;
  let at = 0;
  for (; at + 16 <= length; at += 16)
    crc =
      lookUpWord(8, view.getInt32(at + 4, true)) ^
      lookUpWord(4, view.getInt32(at + 8, true)) ^
      lookUpWord(0, view.getInt32(at + 12, true)) ^
      lookUpWord(12, crc ^ view.getInt32(at, true));
  for (; at < length; at += 1) crc = (crc >>> 8) ^ lookUp(0, crc ^ view.getUint8(at));
  return ~crc >>> 0;
}

/** The hash of innodb_checksum_algorithm=innodb. */
function fold(bytes: Buffer): number {
  let hash = 0;
  for (const byte of bytes) hash = (((((hash ^ byte ^ 1653893711) << 8) + hash) ^ 1463735687) + byte) | 0;
  return hash >>> 0;
}

/** InnoDB starts Adler-32 from 0, not from 1. */
function adler32(bytes: Buffer): number {
  let [low, high] = [0, 0];
  for (const byte of bytes) {
    low = (low + byte) % 65521;
    high = (high + low) % 65521;
  }
  return high * 65536 + low;
}

const combinedCrc = (parts: readonly Buffer[]): number =>
  parts.reduce((sum, part) => sum ^ crc32c(part), 0) >>> 0;

/** Checks an uncompressed page. Its trailer holds a second checksum and the low half of its LSN. */
export function verifyPageChecksum(page: Buffer): PageChecksumResult {
  const trailer = page.length - TRAILER_BYTES;
  if (page.readUInt32BE(20) !== page.readUInt32BE(trailer + 4)) return "invalid";
  const [first, second] = [page.readUInt32BE(0), page.readUInt32BE(trailer)];
  const [header, body] = [page.subarray(4, 26), page.subarray(INNODB_PAGE_HEADER_BYTES, trailer)];
  if (first === second && first === combinedCrc([header, body])) return "valid";
  if (first === second && first === NO_CHECKSUM) return "absent";
  const isFolded = second === fold(page.subarray(0, 26)) && first === (fold(header) + fold(body)) >>> 0;
  return isFolded ? "valid" : "invalid";
}

/** Checks a page of ROW_FORMAT=COMPRESSED, which has no trailer. */
export function verifyCompressedPageChecksum(page: Buffer): PageChecksumResult {
  const stored = page.readUInt32BE(0);
  const parts = [page.subarray(4, 16), page.subarray(24, 26), page.subarray(34)];
  if (stored === combinedCrc(parts)) return "valid";
  if (stored === NO_CHECKSUM) return "absent";
  return stored === adler32(Buffer.concat(parts)) ? "valid" : "invalid";
}
