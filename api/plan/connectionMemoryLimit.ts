/** The `connection_memory_limit` that Porpoise recommends after an OOM kill. It never sets one itself. */

const MIB = 2 ** 20;
/** MySQL counts only a small part of what JSON values use (docs/adr/0087). */
const SAFETY_RATIO = 32;
/** The smallest value that MySQL accepts. */
const MIN_LIMIT_BYTES = 2 * MIB;

/** Returns a share of the memory outside the buffer pool, in bytes. */
export const recommendConnectionMemoryLimit = (memoryBytes: number, bufferPoolBytes: number): number =>
  Math.max(MIN_LIMIT_BYTES, Math.floor((memoryBytes - bufferPoolBytes) / SAFETY_RATIO / MIB) * MIB);
