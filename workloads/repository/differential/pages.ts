/** Divides files into pages and hashes them. */
import { hash } from "node:crypto";

/** Part of the stored format. Every file is divided in this way, whatever its InnoDB page size. */
export const PAGE_BYTES = 2 ** 14;
/** Part of the stored format: the length to which SHA-256 is truncated. */
export const HASH_BYTES = 16;

export const countPages = (bytes: number): number => Math.ceil(bytes / PAGE_BYTES);

export function hashPages(chunk: Buffer): Buffer {
  const hashes = Buffer.alloc(countPages(chunk.length) * HASH_BYTES);
  for (let page = 0; page * PAGE_BYTES < chunk.length; page += 1) {
    const content = chunk.subarray(page * PAGE_BYTES, (page + 1) * PAGE_BYTES);
    hash("sha256", content, "buffer").copy(hashes, page * HASH_BYTES, 0, HASH_BYTES);
  }
  return hashes;
}
