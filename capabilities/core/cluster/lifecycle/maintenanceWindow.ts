import type { MySQLCluster } from "../../../../api/kinds/mysqlcluster";
import { isAnyWindowOpen, findNextWindow } from "../../../../api/plan/windows";
import { formatRfc3339 } from "../../../../lib/kube/time";

/** Returns a `waitsFor` phrase that names the next maintenance window, or undefined if one is open. */
export function describeMaintenanceWindowWait(
  { spec }: Pick<MySQLCluster, "spec">,
  now: Date,
): string | undefined {
  const { windows } = spec.maintenance ?? {};
  if (isAnyWindowOpen(windows, now)) return undefined;
  const next = findNextWindow(windows, now);
  return next ? `the maintenance window at ${formatRfc3339(next.from)}` : "a maintenance window";
}

/** Returns a `waitsFor` phrase if the restarts and volume replacements of a spec change must not begin now. */
export const describeRestartWindowWait = (
  cluster: Pick<MySQLCluster, "spec">,
  now: Date,
): string | undefined =>
  cluster.spec.maintenance?.restarts === "window" ? describeMaintenanceWindowWait(cluster, now) : undefined;
