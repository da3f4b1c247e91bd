/** The rules that keep the rows of an encrypted cluster off unencrypted storage (docs/encryption.md). Pure. */
import { findOptionEntry, GROUP_TRANSACTION_SIZE_LIMIT, toBareOptionName } from "../mysql/options";
import { parseMysqlSize } from "../kinds/quantity";
import type { ContainerMemory } from "./resize";
import { BUFFER_POOL_SIZE, CONTAINER_OVERHEAD_BYTES } from "./bufferPool";

const MIB = 1024 ** 2;

/** Options that decide where, or whether, mysqld writes files that it cannot encrypt. */
const PLAIN_FILE_OPTION =
  /tmpdir$|^((slow_query|general)_log_file|log_output|core_file|innodb_(temp_tablespaces_dir|temp_data_file_path|change_buffering|status_file))$/;

/** In an encrypted cluster, the agent controls these options (agent/mysqld/config/config.ts). */
export const isPlainFileOption = (option: string): boolean =>
  PLAIN_FILE_OPTION.test(toBareOptionName(option));

const MIN_TEMPORARY_BYTES = 128 * MIB;

/**
 * Returns the size of the memory-backed directory for temporary files. Its files count against the container's
 * memory limit, so it gets only what mysqld leaves, and a statement fails before the kernel would kill mysqld.
 */
export function computeTemporarySpaceBytes(
  { bytes, limitBytes }: ContainerMemory,
  options: Readonly<Record<string, string>>,
): number {
  const poolBytes = parseMysqlSize(findOptionEntry(options, BUFFER_POOL_SIZE)?.value ?? "") ?? 0;
  const spareBytes = Math.min(bytes, limitBytes / 4, limitBytes - poolBytes - CONTAINER_OVERHEAD_BYTES);
  return Math.floor(Math.max(MIN_TEMPORARY_BYTES, spareBytes) / MIB) * MIB;
}

/** MySQL's defaults. */
const GROUP_TRANSACTION_BYTES = 150_000_000;
const PENDING_JOBS_BYTES = 128 * MIB;

/**
 * Returns the dynamic options that keep binary log caches from filling the temporary space, which would stop a
 * replica, and aborts mysqld if it happens during a commit. `smallestBytes` is the least space of any member.
 */
export function limitBinlogCaches(
  options: Readonly<Record<string, string>>,
  { smallestBytes, isGroup }: { readonly smallestBytes: number; readonly isGroup: boolean },
): Readonly<Record<string, string>> {
  // The agent applies max_binlog_cache_size only to the primary, and not in a group.
  const [limit, defaultBytes] = isGroup
    ? [GROUP_TRANSACTION_SIZE_LIMIT, GROUP_TRANSACTION_BYTES]
    : ["max_binlog_cache_size", Infinity];
  const requestedBytes = (parseMysqlSize(options[limit] ?? "") ?? defaultBytes) || Infinity;
  return {
    // A transaction of up to this size needs no file.
    binlog_cache_size: String(MIB / 4),
    // Each worker of a replica has a cache, so the workers must not start many large transactions at once.
    replica_pending_jobs_size_max: String(Math.min(PENDING_JOBS_BYTES, smallestBytes / 8)),
    ...options,
    [limit]: String(Math.min(requestedBytes, smallestBytes / 2)),
  };
}

interface ClusterWithEncryption {
  readonly spec?: { readonly encryption?: object };
}

/** Whether `target` would store the rows of an encrypted `source` in plain text. */
export const wouldDecryptRows = (source: ClusterWithEncryption, target: ClusterWithEncryption): boolean =>
  source.spec?.encryption !== undefined && target.spec?.encryption === undefined;
