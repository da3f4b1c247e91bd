/**
 * mysqld must shut down cleanly before an upgrade, because MySQL does not guarantee crash recovery from the
 * redo log of another series (although 9.7.4 did recover from that of 8.4.2 in a test). A pod's grace period
 * is limited, so dirty pages are flushed beforehand, however long that takes.
 */
import type { MyCnfOptions } from "../../../../api/plan/effectiveOptions";
import type { DefaultedCluster } from "../cluster";
import { isImageUpgradePending, type ObservedInstance } from "../instance";

/** Flushes dirty pages continuously, and ensures a clean shutdown regardless of the user's settings. */
export const PRE_UPGRADE_FLUSH_OPTIONS: MyCnfOptions = {
  innodb_max_dirty_pages_pct_lwm: "0",
  innodb_max_dirty_pages_pct: "0",
  innodb_fast_shutdown: "1",
};

/** Even a slow disk flushes this much within the grace period. */
const MAX_DIRTY_BYTES = 128 * 1024 ** 2;

/** The primary is exempt until it has switched over, because the flushing would slow down clients. */
export function getPreUpgradeOptions(
  { spec, status }: DefaultedCluster,
  instance: ObservedInstance,
): MyCnfOptions {
  const isLeading = status?.primary === instance.name && spec.instances > 1;
  return isImageUpgradePending(instance) && !isLeading ? PRE_UPGRADE_FLUSH_OPTIONS : {};
}

/**
 * Returns a `waitsFor` phrase, or undefined if mysqld can stop or its agent reports no dirty pages.
 */
export function describeDirtyPageWait(instance: ObservedInstance): string | undefined {
  const { dirtyBytes = 0 } = instance.member ?? {};
  if (!isImageUpgradePending(instance) || dirtyBytes <= MAX_DIRTY_BYTES) return undefined;
  const mebibytes = Math.round(dirtyBytes / 1024 ** 2);
  return `${instance.name} to flush ${mebibytes} MiB of dirty pages, so that mysqld can shut down cleanly for the upgrade`;
}
