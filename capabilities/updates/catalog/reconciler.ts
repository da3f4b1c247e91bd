/** Selects MySQL images from an image catalog or from the patch versions of this Porpoise release. */
import { REQUEUE_DEGRADED_MS } from "../../core/reconciler/requeueDelays";
import type { Reconciler } from "../../core/reconciler/reconciler";
import { falseCondition, stalledCondition } from "../../core/reconciler/statusFacts";
import { reconcileImageCatalog } from "./reconcile";

/** Runs early, because it determines the image of the pods. */
export const imageCatalogReconciler: Reconciler = {
  name: "catalog",
  permissions: [
    {
      apiVersion: "v1",
      kinds: ["ConfigMap"],
      verbs: ["get"],
      reason: "reads the image catalogs that clusters refer to",
    },
  ],
  podsDependOnIt: true,
  reconcile: reconcileImageCatalog,
  conditions({ observed }) {
    const { pendingUpdate, fault } = observed.catalog ?? {};
    const text =
      pendingUpdate && `The update to image ${pendingUpdate.image} is waiting for ${pendingUpdate.waitsFor}.`;
    const reason = pendingUpdate?.awaitsWindow ? "WindowPending" : "RestartPending";
    return [
      ...(fault === undefined ? [] : [stalledCondition("ImagePull", fault)]),
      ...(text ? [falseCondition("ConfigApplied", reason, text)] : []),
    ];
  },
  // The other reconcilers see a newly recorded image only in the next reconciliation, so one is scheduled.
  requeueAfterMs: (_, { catalog: found, prerequisitesUnknown }) =>
    prerequisitesUnknown && !found?.fault ? REQUEUE_DEGRADED_MS : undefined,
};
