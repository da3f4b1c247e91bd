/** Derives events from a status change, for each reconciler and for the cluster as a whole. */
import type { ClusterEvent } from "../../../api/kinds/events";
import type { Change, Reconciler } from "../reconciler";
import { conditionIn, type Blocker } from "./facts";

export function eventsOf(reconcilers: readonly Reconciler[], change: Change): ClusterEvent[] {
  return [
    ...refusal(change),
    ...reconcilers.flatMap((reconciler) => reconciler.events?.(change) ?? []),
    ...stopAndStart(change),
  ];
}

const BLOCKERS: readonly string[] = [
  "Refused",
  "NameTaken",
  "ForeignVolumes",
  "QuotaExceeded",
  "Forbidden",
] satisfies Blocker["reason"][];

/** Emits an event only when the reason or the message changes. */
function refusal({ before, after }: Change): ClusterEvent[] {
  const [was, is] = [conditionIn(before, "Stalled"), conditionIn(after, "Stalled")];
  if (!is || !BLOCKERS.includes(is.reason)) return [];
  const isTold = was?.reason === is.reason && was.message === is.message;
  return isTold ? [] : [{ reason: "Refused", message: is.message }];
}

function stopAndStart({ before, after }: Change): ClusterEvent[] {
  if (after.phase === "Stopped" && before?.phase !== "Stopped")
    return [
      {
        reason: "Stopped",
        message: "Stopped the cluster. All pods have been removed, and the volumes are kept.",
      },
    ];
  const wasStopped = conditionIn(before, "Available")?.reason === "Stopped";
  if (!wasStopped || conditionIn(after, "Available")?.status !== "True") return [];
  const message = `Started the cluster: ${after.primary ?? ""} is accepting writes in term ${after.term ?? 0}.`;
  return [{ reason: "Started", message }];
}
