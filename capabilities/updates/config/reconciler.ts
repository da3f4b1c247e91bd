/** Manages my.cnf and reports whether its options are in effect. */
import type { ClusterEvent } from "../../../api/kinds/events";
import { MANAGED_RESOURCE_VERBS } from "../../../api/kinds/permissions";
import type { ClusterStatusChange, Reconciler } from "../../core/reconciler/reconciler";
import { REQUEUE_DEGRADED_MS } from "../../core/reconciler/requeueDelays";
import { findClusterCondition, evaluateConditionUnlessStopped } from "../../core/reconciler/statusFacts";
import { computeConfigAppliedCondition } from "./appliedCondition";
import { reconcileMysqlConfig } from "./reconcile";
import { computeSupportedCondition } from "./supportedCondition";

export const configReconciler: Reconciler = {
  name: "config",
  permissions: [
    {
      apiVersion: "v1",
      kinds: ["ConfigMap"],
      verbs: MANAGED_RESOURCE_VERBS,
      reason:
        "creates a cluster's my.cnf. Kubernetes deletes it with the cluster; delete is needed to restore its owner on OpenShift",
    },
  ],
  podsDependOnIt: true,
  reconcile: reconcileMysqlConfig,
  conditions: (facts) => [
    evaluateConditionUnlessStopped("ConfigApplied", facts, () => computeConfigAppliedCondition(facts)),
    computeSupportedCondition(facts),
  ],
  status: ({ observed }) => ({ effective: { ...observed.options } }),
  events: (change) => [...buildAppliedEvents(change), ...buildRejectionEvents(change)],
  // No watch event signals that the agents have applied the options, so the controller polls.
  requeueAfterMs: (after) =>
    after.phase === "Ready" && findClusterCondition(after, "ConfigApplied")?.status === "Unknown"
      ? REQUEUE_DEGRADED_MS
      : undefined,
};

/**
 * Reports that the last pending restart has finished. Dynamic options get no event, because they take effect
 * almost immediately.
 */
function buildAppliedEvents({ before, after }: ClusterStatusChange): ClusterEvent[] {
  const [previous, current] = [
    findClusterCondition(before, "ConfigApplied"),
    findClusterCondition(after, "ConfigApplied"),
  ];
  const isRunning = after.phase === "Ready" || after.phase === "Degraded";
  if (previous?.reason !== "RestartPending" || !current || current.status === "False" || !isRunning)
    return [];
  return [
    {
      reason: "ConfigApplied",
      message: "All pending restarts have finished, and the new configuration is in effect.",
    },
  ];
}

/** Emits an event only when the rejection message changes. */
function buildRejectionEvents({ before, after }: ClusterStatusChange): ClusterEvent[] {
  const [previous, current] = [
    findClusterCondition(before, "ConfigApplied"),
    findClusterCondition(after, "ConfigApplied"),
  ];
  if (
    current?.reason !== "Rejected" ||
    (previous?.reason === current.reason && previous.message === current.message)
  )
    return [];
  return [{ reason: "Refused", message: current.message }];
}
