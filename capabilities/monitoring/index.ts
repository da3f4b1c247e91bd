import type { CapabilityDefinition } from "../capability";
import { watchOwned } from "../watching";
import { createMonitoringReconciler } from "./reconciler";

export const monitoringCapability: CapabilityDefinition = {
  name: "monitoring",
  description: "Runs the MySQL metrics exporter and installs alerts and dashboards",
  setUp: () => ({
    watches: [watchOwned("apps/v1", "Deployment"), watchOwned("v1", "ConfigMap")],
    reconcilers: [createMonitoringReconciler()],
  }),
};
