import { readPoolAdmission } from "../../webhooks/mysqlreadpool/admission";
import type { CapabilityDefinition } from "../capability";
import { scheduledStopReconciler } from "./scheduledStop/reconciler";
import { clusterStopReconciler, instancesReconciler, scaleInReconciler } from "./instances/reconciler";
import { ReadPoolCache, type ReadPoolObject } from "./pools/readPoolCache";
import { createReadPoolReconciler } from "./pools/reconciler";
import { podResizeReconciler } from "./resources/reconciler";
import { claimsReconciler } from "./storage/claims";
import { storageReconciler } from "./storage/reconciler";
import { watchOwned, watchResource } from "../watching";

export const scalingCapability: CapabilityDefinition = {
  name: "scaling",
  description: "Adds, removes, resizes and stops instances, read pools and their volumes",
  admissionHandlers: { MySQLReadPool: readPoolAdmission },
  setUp({ enqueue }) {
    // Enqueues a cluster when the size of one of its MySQLReadPools changes.
    const pools = new ReadPoolCache(enqueue);
    return {
      watches: [
        {
          ...watchResource(pools.kind, (pool) => pools.update(pool)),
          onDeleted: (pool) => pools.remove(pool as ReadPoolObject),
        },
        watchOwned("apps/v1", "StatefulSet"),
        watchOwned("v1", "PersistentVolumeClaim"),
        watchOwned("policy/v1", "PodDisruptionBudget"),
        watchOwned("v1", "ServiceAccount"),
        watchOwned("rbac.authorization.k8s.io/v1", "Role"),
        watchOwned("rbac.authorization.k8s.io/v1", "RoleBinding"),
      ],
      reconcilers: [
        instancesReconciler,
        claimsReconciler,
        createReadPoolReconciler(pools),
        storageReconciler,
        scaleInReconciler,
        podResizeReconciler,
        scheduledStopReconciler,
        clusterStopReconciler,
      ],
    };
  },
};
