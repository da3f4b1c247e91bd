import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import { isOpen, nextWindow } from "../../api/plan/windows";
import { rfc3339 } from "../../kube/time";

/** Returns a `waitsFor` phrase that names the next maintenance window, or undefined if one is open. */
export function closedWindow({ spec }: Pick<MySQLCluster, "spec">, now: Date): string | undefined {
  const { windows } = spec.maintenance ?? {};
  if (isOpen(windows, now)) return undefined;
  const next = nextWindow(windows, now);
  return next ? `the maintenance window at ${rfc3339(next.from)}` : "a maintenance window";
}
