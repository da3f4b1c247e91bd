/** Manages volume sizes. No other reconciler changes the size that a claim requests. */
import type { Reconciler } from "../run/reconciler";
import { whileRunning } from "../run/status/facts";
import { growing, growthEvents, volumesShown } from "./growth";
import { storageHealthy } from "./healthy";
import { reconcileStorage } from "./reconcile";

/**
 * Short enough to catch a disk that fills quickly, given that the members' measurements are already seconds
 * old.
 */
const GROWING_MS = 5_000;

/** Runs after the members reconciler, because each member reports its own disk usage. */
export const storageReconciler: Reconciler = {
  name: "storage",
  rights: [
    {
      apiVersion: "v1",
      kinds: ["PersistentVolumeClaim"],
      verbs: ["get", "list", "watch", "patch"],
      why: "enlarges the volumes: by `spec.storage.size`, and before they are full by `autoGrow`",
    },
    {
      apiVersion: "v1",
      kinds: ["Pod"],
      verbs: ["get", "patch"],
      why: "notes on a pod that its volume has grown: its node then enlarges the file system at once",
    },
    {
      apiVersion: "storage.k8s.io/v1",
      kinds: ["StorageClass"],
      verbs: ["list"],
      why: "finds out whether volumes can grow",
    },
    {
      apiVersion: "v1",
      kinds: ["ResourceQuota"],
      verbs: ["list"],
      why: "finds out whether all volumes may grow before the first one does",
    },
  ],
  alsoWhileHeld: true,
  reconcile: reconcileStorage,
  conditions: (facts) => [
    whileRunning("StorageHealthy", facts, () => storageHealthy(facts)),
    ...growing(facts),
  ],
  status: (facts) => {
    const volumes = volumesShown(facts);
    return volumes ? { volumes: [...volumes] } : {};
  },
  events: growthEvents,
  // While the cluster is otherwise not being reconciled, nothing else polls its disk usage.
  comeAgainMs: (_, { volumes = [], growsWhileHeld = false }) =>
    growsWhileHeld || volumes.some(({ waitsFor, isStuck }) => waitsFor !== undefined && !isStuck)
      ? GROWING_MS
      : undefined,
};
