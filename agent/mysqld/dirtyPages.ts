/** Sets the percentage of the buffer pool that may be dirty. */

const MOST = "innodb_max_dirty_pages_pct";
/** mysqld starts flushing at this percentage, which must not exceed the maximum. */
const BEGIN = "innodb_max_dirty_pages_pct_lwm";

/**
 * While `flushing`, no dirty pages are allowed, so they are written as fast as innodb_io_capacity permits.
 * Otherwise the user's values or MySQL's defaults apply.
 */
export function dirtyPages(
  online: Readonly<Record<string, string>>,
  flushing: boolean,
): Readonly<Record<string, string>> {
  if (flushing) return { [BEGIN]: "0", [MOST]: "0" };
  const most = online[MOST] ?? "90";
  return { [MOST]: most, [BEGIN]: online[BEGIN] ?? (Number(most) < 10 ? most : "10") };
}
