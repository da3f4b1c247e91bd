/** Formats the quickstart's output. */
import type { FaultImpact } from "../test/kit/faults/incident";
import { formatMsAsSeconds } from "../test/kit/command/terminal";

export const FAILOVER_TABLE_HEADER = [
  "fault",
  "write downtime",
  "primary",
  "term",
  "old primary rejoined",
] as const;

/** Formats one table row. It omits the GTIDs, which were already printed above the table. */
export function formatFailoverRow(title: string, incident: FaultImpact): string[] {
  const { before, after, outage } = incident;
  return [
    title,
    outage ? `${outage.durationMs} ms` : "none",
    `${before.primary} -> ${after.primary}`,
    `${before.term} -> ${after.term}`,
    `${describeRejoinMethod({ rejoin: { method: incident.rejoin.method } })}, ${formatMsAsSeconds(incident.healthyAfterMs)} after the fault`,
  ];
}

export function describeRejoinMethod({
  rejoin: { method, discardedGtids },
}: Pick<FaultImpact, "rejoin">): string {
  const tail =
    discardedGtids === undefined ? "" : ` (discarded unacknowledged transactions: ${discardedGtids})`;
  switch (method) {
    case "kept":
      return "with all its data";
    case "rewind":
      return `after a rewind${tail}`;
    case "clone":
      return `after a new clone${tail}`;
  }
}

/** Formats the closing hints. `columns` is the output of `kubectl get mysqlcluster`. */
export function formatQuickstartNextSteps(columns: string): string[] {
  const shown = columns
    .trimEnd()
    .split("\n")
    .map((line) => `    ${line}`);
  return [
    "",
    "The cluster is still running:",
    "",
    ...shown,
    "",
    "Connect:",
    "    make sandbox-mysql               connect to the primary as the application user",
    "    make sandbox-shell               open a shell with kubectl and kubectl porpoise",
    "",
    "Try next, in that shell:",
    "    kubectl get mysql -w             watch the cluster from a second terminal",
    "    kubectl delete pod shop-0-0      restart a pod; a primary switches over first",
    "    make sandbox-fault               list more faults: freezes, partitions, API server outages",
    "    kubectl apply --dry-run=server -f examples/production.yaml    preview a change",
    "",
    "    make bench-failover-quick N=20   kill the primary 20 times and report downtime percentiles",
    "    make sandbox-down                remove the sandbox and everything in it",
    "",
  ];
}
