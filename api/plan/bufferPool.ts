/** Keeps the buffer pool that InnoDB really allocates within a container's memory limit (docs/adr/0169). Pure. */

const GIB = 1024 ** 3;
const MIB = 1024 ** 2;

export const BUFFER_POOL_SIZE = "innodb_buffer_pool_size";

/**
 * What a container needs besides the buffer pool. Under write load, mysqld 9.7.4 uses up to 640 MiB, and the
 * agent and supervisor 60 MiB. The rest is for the programs' code and for more connections.
 */
export const CONTAINER_OVERHEAD_BYTES = 896 * MIB;
export const POOL_CHUNK_BYTES = 128 * MIB;
/** A smaller pool starts with one instance. A pool with several instances cannot shrink below this size. */
export const MIN_DIVIDED_POOL_BYTES = GIB;

/** The result is a whole number of chunks for each number of instances that `choosePoolInstances` returns. */
export function computeMaxPoolBytes(limitBytes: number): number {
  const spareBytes = Math.max(POOL_CHUNK_BYTES, limitBytes - CONTAINER_OVERHEAD_BYTES);
  const unitBytes = spareBytes < MIN_DIVIDED_POOL_BYTES ? POOL_CHUNK_BYTES : GIB;
  return Math.floor(spareBytes / unitBytes) * unitBytes;
}

/** Like MySQL's default, but only 1, 2, 4 or 8, so that InnoDB never rounds the pool beyond the next whole GiB. */
export function choosePoolInstances(poolBytes: number, cpuCount: number): number {
  const maxInstances = Math.min(poolBytes / (2 * POOL_CHUNK_BYTES), cpuCount / 4);
  return poolBytes < MIN_DIVIDED_POOL_BYTES ? 1 : ([8, 4, 2].find((count) => count <= maxInstances) ?? 1);
}

/**
 * Returns the size that InnoDB allocates, which is a multiple of `unitBytes`, one chunk for each instance. A size
 * below that is not rounded, because a restart applies it with smaller chunks.
 */
export const roundUpPoolSize = (bytes: number, unitBytes: number): number =>
  bytes > unitBytes ? Math.ceil(bytes / unitBytes) * unitBytes : bytes;

/** Rounds a size down if InnoDB would round it up beyond `maxBytes`. */
export function fitPoolSize(bytes: number, unitBytes: number, maxBytes: number): number {
  const allocatedBytes = roundUpPoolSize(bytes, unitBytes);
  return allocatedBytes > Math.max(bytes, maxBytes) ? allocatedBytes - unitBytes : bytes;
}

export interface PoolLayout {
  readonly bytes: number;
  readonly instances: number;
  readonly unitBytes: number;
}

/**
 * Like `fitPoolSize`, for a running server. One that already has the requested size and cannot round it down keeps
 * it until its next start, because no value that the user could set would help.
 */
export function fitRunningPool(bytes: number, pool: PoolLayout, maxBytes: number): number {
  const fitted = fitPoolSize(bytes, pool.unitBytes, maxBytes);
  const isImpossible = pool.instances > 1 && fitted < MIN_DIVIDED_POOL_BYTES;
  return isImpossible && pool.bytes === roundUpPoolSize(bytes, pool.unitBytes) ? bytes : fitted;
}
