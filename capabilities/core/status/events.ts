/** Derives events from a status change, for each reconciler and for the cluster as a whole. */
import type { ClusterEvent } from "../../../api/kinds/events";
import type { ClusterStatusChange, Reconciler } from "../reconciler/reconciler";
import { findClusterCondition, type ReconcileBlocker } from "../reconciler/statusFacts";

export function buildStatusChangeEvents(
  reconcilers: readonly Reconciler[],
  change: ClusterStatusChange,
): ClusterEvent[] {
  return [
    ...buildRefusedEvents(change),
    ...reconcilers.flatMap((reconciler) => reconciler.events?.(change) ?? []),
    ...buildStopStartEvents(change),
  ];
}

const BLOCKERS: readonly string[] = [
  "Refused",
  "NameTaken",
  "ForeignVolumes",
  "QuotaExceeded",
  "Forbidden",
] satisfies ReconcileBlocker["reason"][];

/** Emits an event only when the reason or the message changes. */
function buildRefusedEvents({ before, after }: ClusterStatusChange): ClusterEvent[] {
  const [previous, current] = [
    findClusterCondition(before, "Stalled"),
    findClusterCondition(after, "Stalled"),
  ];
  if (!current || !BLOCKERS.includes(current.reason)) return [];
  const isUnchanged = previous?.reason === current.reason && previous.message === current.message;
  return isUnchanged ? [] : [{ reason: "Refused", message: current.message }];
}

function buildStopStartEvents({ before, after }: ClusterStatusChange): ClusterEvent[] {
  if (after.phase === "Stopped" && before?.phase !== "Stopped")
    return [
      {
        reason: "Stopped",
        message: "Stopped the cluster. All pods have been removed, and the volumes are kept.",
      },
    ];
  const wasStopped = findClusterCondition(before, "Available")?.reason === "Stopped";
  if (!wasStopped || findClusterCondition(after, "Available")?.status !== "True") return [];
  const message = `Started the cluster: ${after.primary ?? ""} is the primary in term ${after.term ?? 0}.`;
  return [{ reason: "Started", message }];
}
