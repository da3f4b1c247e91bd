/** Observes the members through their agents. */
import type { ClusterEvent } from "../../../api/kinds/events";
import type { ClusterStatusChange, Reconciler } from "../../core/reconciler/reconciler";
import { REQUEUE_DEGRADED_MS } from "../../core/reconciler/requeueDelays";
import { findClusterCondition } from "../../core/reconciler/statusFacts";
import { buildMemberConditions } from "./conditions";
import { buildRootBlockerConditions } from "./rootBlocker";
import { buildDataSafetyConditions } from "./dataSafety";
import { buildMysqldExitEvents } from "./mysqldExit";
import { reconcileMembers } from "./reconcile";
import { buildMembersStatus } from "./status";

/** Runs after the TLS and instances reconcilers. */
export const membersReconciler: Reconciler = {
  name: "members",
  reconcile: reconcileMembers,
  conditions: (facts) => [
    ...buildMemberConditions(facts),
    ...buildRootBlockerConditions(facts),
    ...buildDataSafetyConditions(facts),
  ],
  status: buildMembersStatus,
  events: (change) => [...buildQuorumEvents(change), ...buildMysqldExitEvents(change)],
  // No watch reports the recovery of a voter that briefly missed heartbeats.
  requeueAfterMs: (after) =>
    after.phase === "Ready" && findClusterCondition(after, "FaultTolerant")?.reason === "NoSpareVoter"
      ? REQUEUE_DEGRADED_MS
      : undefined,
};

/** The agents record elections themselves. */
function buildQuorumEvents({ before, after }: ClusterStatusChange): ClusterEvent[] {
  const [was, is] = [before?.phase, after.phase];
  if (is === "NoQuorum" && was !== "NoQuorum") {
    const message =
      findClusterCondition(after, "Available")?.message ?? "Too few voters are available for a quorum.";
    return [{ reason: "QuorumLost", message }];
  }
  const isBack =
    was === "NoQuorum" && after.primary !== undefined && ["Ready", "Degraded", "Updating"].includes(is ?? "");
  if (!isBack) return [];
  const message = `Quorum restored: ${after.primary ?? ""} is the primary in term ${after.term ?? 0}.`;
  return [{ reason: "QuorumRegained", message }];
}
