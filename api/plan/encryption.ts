/** The rules that keep the rows of an encrypted cluster off unencrypted storage (docs/encryption.md). Pure. */
import { findOptionEntry, toBareOptionName } from "../mysql/options";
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

interface ClusterWithEncryption {
  readonly spec?: { readonly encryption?: object };
}

/** Whether `target` would store the rows of an encrypted `source` in plain text. */
export const wouldDecryptRows = (source: ClusterWithEncryption, target: ClusterWithEncryption): boolean =>
  source.spec?.encryption !== undefined && target.spec?.encryption === undefined;
