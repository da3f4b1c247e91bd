/**
 * Limits the size of a transaction on the primary. One that does not fit on the replicas' volumes would never
 * be acknowledged: all writers would wait until a change of primary rolled it back, and the client would
 * retry. With the limit, the statement fails early with MySQL's error 1197 (docs/adr/0009).
 */

/** MySQL's default. */
const MAX_LIMIT_BYTES = 18_446_744_073_709_547_520;

/** BigInt prints the exact digits, without a fraction or an exponent. */
export const buildSetCommitSizeLimitSql = (bytes: number): string =>
  `SET GLOBAL max_binlog_cache_size=${BigInt(bytes).toString()}`;

/** A replica must accept what its primary accepted, and may need some more space for it. */
export const REMOVE_COMMIT_SIZE_LIMIT_SQL = buildSetCommitSizeLimitSql(MAX_LIMIT_BYTES);

/** A change applies only to new connections, so small changes in free space are ignored. */
const MIN_RELATIVE_CHANGE = 0.2;
const BLOCK_BYTES = 4_096;

/**
 * Returns the limit in bytes, or undefined if the last one is close enough. A replica writes a transaction
 * four times: to the relay log, its tables, a temporary file and its binary log. `freeBytes` is Infinity if
 * there are no replicas, and `userLimitBytes` is the user's own limit.
 */
export function computeCommitSizeLimit(
  freeBytes: number,
  { lastLimitBytes, userLimitBytes }: { readonly lastLimitBytes?: number; readonly userLimitBytes?: number },
): number | undefined {
  // A value that MySQL rejects would prevent the primary from opening. The comparison also filters out NaN.
  const maxBytes = Math.min(
    freeBytes / 4,
    userLimitBytes !== undefined && userLimitBytes < MAX_LIMIT_BYTES ? userLimitBytes : MAX_LIMIT_BYTES,
  );
  const limit = Math.max(BLOCK_BYTES, Math.floor(maxBytes / BLOCK_BYTES) * BLOCK_BYTES);
  if (lastLimitBytes === undefined) return limit;
  const isClose =
    maxBytes === userLimitBytes
      ? limit === lastLimitBytes
      : Math.abs(limit - lastLimitBytes) <= lastLimitBytes * MIN_RELATIVE_CHANGE;
  return isClose ? undefined : limit;
}
