/** Performs rolling restarts and agent updates, one step per reconciliation. */
import type { Reconciler } from "../../core/reconciler/reconciler";
import { REQUEUE_DEGRADED_MS } from "../../core/reconciler/requeueDelays";
import type { ObservedClusterState } from "../../core/reconciler/observed";
import { stalledCondition, type ClusterStatus } from "../../core/reconciler/statusFacts";
import { buildOlderPodsConditions } from "../../core/reconciler/olderPods";
import type { RolloutDelay } from "./pacing";
import { reconcileRollout } from "./reconcile";

/** Runs late, when the state of the members and any membership change are known. */
export const rolloutReconciler: Reconciler = {
  name: "rollout",
  permissions: [
    { apiVersion: "v1", kinds: ["Pod"], verbs: ["get", "delete"], reason: "restarts pods one at a time" },
    {
      apiVersion: "v1",
      kinds: ["Pod"],
      verbs: ["list", "create"],
      reason: "checks a replacement pod with a dry run and a trial pod before it deletes a healthy one",
    },
    {
      apiVersion: "v1",
      kinds: ["ResourceQuota"],
      verbs: ["list"],
      reason: "checks that a replacement pod fits the quota",
    },
    {
      apiVersion: "v1",
      kinds: ["Node"],
      verbs: ["list"],
      reason: "checks that a node can hold a replacement pod. Optional",
    },
    {
      apiVersion: "v1",
      kinds: ["PersistentVolume"],
      verbs: ["get"],
      reason: "finds the nodes that can attach a replacement pod's volumes. Optional",
    },
  ],
  runsOnlyWhen: "running",
  reconcile: reconcileRollout,
  status: ({ observed }) => ({ rollout: buildRolloutStatus(observed) }),
  conditions(facts) {
    const { observed } = facts;
    const problem = observed.rollout?.preflightProblem ?? observed.archive?.preflightProblem;
    return problem === undefined
      ? buildOlderPodsConditions(facts)
      : [stalledCondition("PreflightFailed", problem)];
  },
  events({ observed }) {
    const { restarted } = observed.rollout ?? {};
    return restarted
      ? [{ reason: "Restarted", message: `Restarting ${restarted.name}: ${restarted.reason}.` }]
      : [];
  },
  requeueAfterMs(after, observed) {
    const { waitsFor, isOnDelete, agentUpdate, ...restarts } = observed.rollout ?? {};
    const isRestarting = waitsFor !== undefined && !isOnDelete && endsSoon(restarts);
    const isRenewing = agentUpdate !== undefined && endsSoon(agentUpdate);
    return after.phase === "Ready" && (isRestarting || isRenewing) ? REQUEUE_DEGRADED_MS : undefined;
  },
};

const endsSoon = ({ needsApproval, awaitsWindow }: Partial<RolloutDelay>): boolean =>
  !needsApproval && !awaitsWindow;

/** Reports how many instances are up to date, and what the next restart or agent update is waiting for. */
function buildRolloutStatus({
  instances = [],
  rollout: found,
}: Partial<ObservedClusterState>): ClusterStatus["rollout"] {
  const wanted = instances.filter((one) => one.isInSpec);
  const revision = wanted[0]?.target?.revision;
  if (revision === undefined || !found) return undefined;
  const total = wanted.length;
  const { outdated, waitsFor = found.agentUpdate?.waitsFor, since } = found;
  return {
    revision,
    updated: total - outdated.length,
    total,
    ...(since !== undefined && { since }),
    ...(waitsFor !== undefined && { waitingFor: waitsFor.slice(0, 500) }),
  };
}
