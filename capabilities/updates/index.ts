import type { CapabilityDefinition } from "../capability";
import { imageCatalogReconciler } from "./catalog/reconciler";
import { configReconciler } from "./config/reconciler";
import { rolloutReconciler } from "./rollout/reconciler";
import { templatePreflightReconciler } from "./rollout/templates";
import { watchOwned } from "../watching";

export const updatesCapability: CapabilityDefinition = {
  name: "updates",
  description: "Applies configuration and image changes with rolling updates",
  setUp: () => ({
    watches: [watchOwned("v1", "ConfigMap")],
    reconcilers: [imageCatalogReconciler, configReconciler, templatePreflightReconciler, rolloutReconciler],
  }),
};
