/**
 * Reuses the memory of the blocks that a backup reads. New memory costs more in page faults and garbage collection
 * than the read itself. The memory is shared, so that the thread that hashes pages needs no copy.
 */

/** Part of the stored format: files are compressed, indexed and restored in blocks of this size. */
export const BLOCK_BYTES = 4 * 2 ** 20;
/** A smaller block takes less time to hash than to send to a thread. */
const MIN_SHARED_BYTES = 2 ** 17;

const spare: SharedArrayBuffer[] = [];
const lent = new WeakSet<ArrayBufferLike>();

/** The block's content is undefined. */
export function allocateBlock(bytes: number): Buffer {
  if (bytes < MIN_SHARED_BYTES) return Buffer.allocUnsafe(bytes);
  // V8 maps a growable buffer to pages of its own, so it has the alignment that direct I/O needs.
  const memory = spare.pop() ?? new SharedArrayBuffer(BLOCK_BYTES, { maxByteLength: BLOCK_BYTES });
  lent.add(memory);
  return Buffer.from(memory, 0, bytes);
}

/** Nothing may use the block afterwards. A block that is never released is collected as garbage. */
export function releaseBlock({ buffer }: Buffer): void {
  if (lent.delete(buffer)) spare.push(buffer as SharedArrayBuffer);
}
