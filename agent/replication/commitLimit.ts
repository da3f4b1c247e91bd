/**
 * The largest transaction that a primary may write to its binary log. If it does not fit onto the replicas'
 * volumes, it is never acknowledged: all writers would wait until a hand-over undoes it, and the client would
 * try again. So it fails earlier, as a statement, with MySQL's own error 1197 (docs/adr/0009). Pure.
 */

/** MySQL's default. */
const MOST = 18_446_744_073_709_547_520;

/** As a statement: without a fraction or an exponent, which a number itself would print. */
export const setCommitLimit = (bytes: number): string =>
  `SET GLOBAL max_binlog_cache_size=${BigInt(bytes).toString()}`;

/** A replica must accept what its primary accepted, and may need some more space for it. */
export const UNLIMITED = setCommitLimit(MOST);

/** Each change applies to new connections alone, so small changes of what is free are not followed. */
const CHANGE = 0.2;
const BLOCK_BYTES = 4_096;

/**
 * The limit to set, in bytes; undefined = the last one is close enough. A replica writes a transaction four
 * times: as it is received, to its tables, to a temporary file, and to its own binary log. `free`: Infinity
 * where there are no replicas. `asked`: the user's own limit, if there is one.
 */
export function commitLimit(
  free: number,
  { last, asked }: { readonly last?: number; readonly asked?: number },
): number | undefined {
  // No primary opens with a value that MySQL refuses. NaN is not less, either.
  const most = Math.min(free / 4, asked !== undefined && asked < MOST ? asked : MOST);
  const limit = Math.max(BLOCK_BYTES, Math.floor(most / BLOCK_BYTES) * BLOCK_BYTES);
  if (last === undefined) return limit;
  const isClose = most === asked ? limit === last : Math.abs(limit - last) <= last * CHANGE;
  return isClose ? undefined : limit;
}
