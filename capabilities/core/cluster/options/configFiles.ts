/** The keys of ConfigMap `<c>-config`. */

/** This is also the file's name in every pod. */
export const MY_CNF_KEY = "my.cnf";

/** Stores the options last read from `spec.configFrom`, for use if a source disappears. */
export const CACHED_FILE_OPTIONS_KEY = "from-files.json";

/** Each pool has its own my.cnf, because the defaults depend on its memory size. */
export function getPoolMyCnfKey(pool: string): string {
  return `pool-${pool}.cnf`;
}
