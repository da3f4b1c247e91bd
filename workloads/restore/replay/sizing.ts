/** Sizes the mysqld that replays binary logs for the Job's memory and cores. Pure. */
import type { JobMysqldOptions } from "../../job/mysqld";

const MIB = 2 ** 20;
/** What mysqld and the Job's own process need apart from their caches. */
const OVERHEAD_MIB = 256;
const MIN_WORKERS = 4;
const MAX_WORKERS = 32;
/** A worker often waits for a page, because the buffer pool starts cold. */
const WORKERS_PER_CORE = 2;
/** A worker holds the events of its transaction in memory. */
const MIB_PER_WORKER = 256;

const clamp = (value: number, min: number, max: number): number =>
  Math.max(min, Math.min(max, Math.floor(value)));

/** @param memoryBytes the Job's memory limit, or 0 if it is unknown */
export function buildReplaySizeOptions(memoryBytes: number, cores: number): JobMysqldOptions {
  const memoryMib = memoryBytes / MIB;
  const workers = clamp(
    Math.min(WORKERS_PER_CORE * cores, memoryMib / MIB_PER_WORKER),
    MIN_WORKERS,
    MAX_WORKERS,
  );
  const cachedTables = clamp(memoryMib, 400, 32_000);
  return {
    innodb_buffer_pool_size: `${clamp(memoryMib / 2 - OVERHEAD_MIB, 64, Infinity)}M`,
    replica_parallel_workers: String(workers),
    table_definition_cache: String(cachedTables),
    table_open_cache: String(cachedTables),
    // Each thread uses only one instance, so with MySQL's 16 a worker could use only a sixteenth of the cache.
    table_open_cache_instances: "1",
  };
}

/** Returns the memory for the keys of the rows that skipped transactions changed. */
export const getSkippedKeyBytes = (memoryBytes: number): number =>
  clamp(memoryBytes / 16, 32 * MIB, 512 * MIB);
