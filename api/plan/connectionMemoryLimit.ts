/** The `connection_memory_limit` that Porpoise recommends after an OOM kill. It never sets one itself. */
import { formatMysqlSize, parseMysqlSize } from "../kinds/quantity";
import type { MyCnfOptions } from "./effectiveOptions";

const MIB = 2 ** 20;
/** MySQL counts only a small part of what JSON values use (docs/adr/0087). */
const SAFETY_RATIO = 32;
const MIN_LIMIT_BYTES = 4 * MIB;
const DEFAULT_TMP_TABLE_BYTES = 16 * MIB;

/** The options that the recommendation depends on. */
export const MEMORY_LIMIT_INPUTS = ["innodb_buffer_pool_size", "connection_memory_limit", "tmp_table_size"];

/** Returns the options to change, given the effective ones. Returns none if the limit is already that low. */
export function recommendMemoryOptions(memoryBytes: number, options: MyCnfOptions): MyCnfOptions {
  const readSize = (name: string): number | undefined => parseMysqlSize(options[name] ?? "");
  // By default, the pool has less than half of the memory only if mysqld itself needs the rest.
  const spareBytes = memoryBytes - Math.max(readSize("innodb_buffer_pool_size") ?? 0, memoryBytes / 2);
  const limitBytes = Math.max(MIN_LIMIT_BYTES, spareBytes / SAFETY_RATIO);
  if ((readSize("connection_memory_limit") ?? Infinity) <= limitBytes) return {};
  // Otherwise an ordinary GROUP BY reaches the limit before its temporary table moves to disk.
  const tableBytes = limitBytes / 4;
  const isTableTooLarge = (readSize("tmp_table_size") ?? DEFAULT_TMP_TABLE_BYTES) > tableBytes;
  return {
    connection_memory_limit: formatMysqlSize(limitBytes),
    ...(isTableTooLarge && { tmp_table_size: formatMysqlSize(tableBytes) }),
  };
}
