/** Manages volume sizes. No other reconciler changes the size that a claim requests. */
import type { Reconciler } from "../../core/reconciler/reconciler";
import { evaluateConditionUnlessStopped } from "../../core/reconciler/statusFacts";
import {
  buildVolumeChangeConditions,
  buildHeldReplacementConditions,
  buildStorageEvents,
  buildVolumeStatuses,
} from "./status";
import { buildStorageHealthyCondition } from "./healthy";
import { reconcileStorage } from "./reconcile";

/**
 * Short enough to catch a disk that fills quickly, given that the members' measurements are already seconds
 * old.
 */
const POLL_INTERVAL_MS = 5_000;

/** Runs after the members reconciler, because each member reports its own disk usage. */
export const storageReconciler: Reconciler = {
  name: "storage",
  permissions: [
    {
      apiVersion: "v1",
      kinds: ["PersistentVolumeClaim"],
      verbs: ["get", "list", "watch", "patch"],
      reason: "expands volumes when `spec.storage.size` is raised or `autoGrow` is triggered",
    },
    {
      apiVersion: "v1",
      kinds: ["Pod"],
      verbs: ["get", "patch"],
      reason:
        "annotates a pod after its volume is expanded, so that the kubelet resizes the file system immediately",
    },
    {
      apiVersion: "storage.k8s.io/v1",
      kinds: ["StorageClass"],
      verbs: ["list"],
      reason: "checks whether volumes can be expanded",
    },
    {
      apiVersion: "v1",
      kinds: ["ResourceQuota"],
      verbs: ["list"],
      reason: "checks that the quota covers all volumes before expanding the first",
    },
  ],
  runsWhileSuspended: true,
  reconcile: reconcileStorage,
  conditions: (facts) => [
    evaluateConditionUnlessStopped("StorageHealthy", facts, () => buildStorageHealthyCondition(facts)),
    ...buildVolumeChangeConditions(facts),
    ...buildHeldReplacementConditions(facts),
  ],
  status: (facts) => {
    const volumes = buildVolumeStatuses(facts);
    return volumes ? { volumes: [...volumes] } : {};
  },
  events: buildStorageEvents,
  // While the cluster is otherwise not being reconciled, nothing else polls its disk usage.
  requeueAfterMs: (_, { volumes = [], growsWhileSuspended = false }) =>
    growsWhileSuspended ||
    volumes.some(({ waitsFor, isStuck, awaitsWindow }) => waitsFor !== undefined && !isStuck && !awaitsWindow)
      ? POLL_INTERVAL_MS
      : undefined,
};
