/** The keys of ConfigMap `<c>-config` and Secret `<c>-generated-config`. */

/** This is also the file's name in every pod. */
export const MY_CNF_KEY = "my.cnf";

/** Stores the options last read from `spec.configFrom`, for use if a source disappears. */
export const CACHED_FILE_OPTIONS_KEY = "from-files.json";

/** Only in the Secret (secretOptions.ts). */
export const DIGEST_KEY = "digest-key";

/** Each pool has its own my.cnf, because the defaults depend on its memory size. */
export function getPoolMyCnfKey(pool: string): string {
  return `pool-${pool}.cnf`;
}
