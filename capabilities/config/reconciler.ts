/** Manages my.cnf and reports whether its options are in effect. */
import type { ClusterEvent } from "../../api/kinds/events";
import { KEEP } from "../../api/kinds/rights";
import type { Change, Reconciler } from "../run/reconciler";
import { DEGRADED_MS } from "../run/pace";
import { conditionIn, whileRunning } from "../run/status/facts";
import { configApplied } from "./applied";
import { reconcileConfig } from "./reconcile";
import { supported } from "./supported";

export const configReconciler: Reconciler = {
  name: "config",
  rights: [
    {
      apiVersion: "v1",
      kinds: ["ConfigMap"],
      verbs: KEEP,
      why: "creates a cluster's my.cnf. Kubernetes deletes it with the cluster; delete is needed to restore its owner on OpenShift",
    },
  ],
  podsDependOnIt: true,
  reconcile: reconcileConfig,
  conditions: (facts) => [whileRunning("ConfigApplied", facts, () => configApplied(facts)), supported(facts)],
  status: ({ observed }) => ({ effective: { ...observed.options } }),
  events: (change) => [...applied(change), ...refused(change)],
  // No watch event signals that the agents have applied the options, so the controller polls.
  comeAgainMs: (after) =>
    after.phase === "Ready" && conditionIn(after, "ConfigApplied")?.status === "Unknown"
      ? DEGRADED_MS
      : undefined,
};

/**
 * Reports that the last pending restart has finished. Dynamic options get no event, because they take effect
 * almost immediately.
 */
function applied({ before, after }: Change): ClusterEvent[] {
  const [was, is] = [conditionIn(before, "ConfigApplied"), conditionIn(after, "ConfigApplied")];
  const isRunning = after.phase === "Ready" || after.phase === "Degraded";
  if (was?.reason !== "RestartPending" || !is || is.status === "False" || !isRunning) return [];
  return [
    {
      reason: "ConfigApplied",
      message: "All pending restarts have finished, and the new configuration is in effect.",
    },
  ];
}

/** Emits an event only when the rejection message changes. */
function refused({ before, after }: Change): ClusterEvent[] {
  const [was, is] = [conditionIn(before, "ConfigApplied"), conditionIn(after, "ConfigApplied")];
  if (is?.reason !== "Rejected" || (was?.reason === is.reason && was.message === is.message)) return [];
  return [{ reason: "Refused", message: is.message }];
}
