/** Sets the percentage of the buffer pool that may be dirty. */

const MAX_PCT_OPTION = "innodb_max_dirty_pages_pct";
/** mysqld starts flushing at this percentage, which must not exceed the maximum. */
const LOW_WATER_MARK_OPTION = "innodb_max_dirty_pages_pct_lwm";

/**
 * While `flushing`, no dirty pages are allowed, so they are written as fast as innodb_io_capacity permits.
 * Otherwise the user's values or MySQL's defaults apply.
 */
export function computeDirtyPageOptions(
  online: Readonly<Record<string, string>>,
  flushing: boolean,
): Readonly<Record<string, string>> {
  if (flushing) return { [LOW_WATER_MARK_OPTION]: "0", [MAX_PCT_OPTION]: "0" };
  const maxPercent = online[MAX_PCT_OPTION] ?? "90";
  return {
    [MAX_PCT_OPTION]: maxPercent,
    [LOW_WATER_MARK_OPTION]: online[LOW_WATER_MARK_OPTION] ?? (Number(maxPercent) < 10 ? maxPercent : "10"),
  };
}
