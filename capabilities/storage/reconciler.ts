/** The size of the volumes: the one writer of what their claims ask for. */
import type { Reconciler } from "../run/reconciler";
import { whileRunning } from "../run/status/facts";
import { growing, growthEvents, volumesShown } from "./growth";
import { storageHealthy } from "./healthy";
import { reconcileStorage } from "./reconcile";

/** The members' figures are some seconds old; a disk that fills quickly is to be seen in time. */
const GROWING_MS = 5_000;

/** Comes after members: how full a volume is, its own member says. */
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
  // While nothing else is done with the cluster, nobody else looks at how full they are.
  comeAgainMs: (_, { volumes = [], growsWhileHeld = false }) =>
    growsWhileHeld || volumes.some(({ waitsFor, isStuck }) => waitsFor !== undefined && !isStuck)
      ? GROWING_MS
      : undefined,
};
