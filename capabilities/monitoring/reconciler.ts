/**
 * The reconciler for `spec.monitoring`. Metrics come from a separate pod that the MySQL pods do not depend
 * on.
 */
import { MYSQLUSER_KIND } from "../../api/kinds/mysqluser";
import { API_VERSION } from "../../api/kinds/names";
import { MANAGED_RESOURCE_VERBS } from "../../api/kinds/permissions";
import type { Reconciler } from "../core/reconciler/reconciler";
import { REQUEUE_DEGRADED_MS } from "../core/reconciler/requeueDelays";
import { PROMETHEUS_API_VERSION } from "./prometheus";
import { reconcileMonitoring } from "./reconcile";
import { UnwatchedObjectApplier } from "./unwatchedObjects";

/** The cache of unwatched objects lasts for the lifetime of the controller. */
export const createMonitoringReconciler = (unwatched = new UnwatchedObjectApplier()): Reconciler => ({
  name: "monitoring",
  permissions: [
    {
      apiVersion: "apps/v1",
      kinds: ["Deployment"],
      verbs: MANAGED_RESOURCE_VERBS,
      reason: "runs the metrics exporter of each cluster with `spec.monitoring`",
    },
    {
      apiVersion: API_VERSION,
      kinds: [MYSQLUSER_KIND],
      verbs: ["get", "create", "patch", "delete"],
      reason: "creates the MySQL accounts that collect metrics for `spec.monitoring`",
    },
    {
      apiVersion: PROMETHEUS_API_VERSION,
      kinds: ["PodMonitor", "PrometheusRule"],
      verbs: ["get", "create", "patch", "delete"],
      reason:
        "configures scraping and alerts for clusters with `spec.monitoring`; has no effect without the Prometheus Operator",
    },
    {
      apiVersion: "v1",
      kinds: ["ConfigMap"],
      verbs: MANAGED_RESOURCE_VERBS,
      reason: "stores the Grafana dashboards of clusters with `spec.monitoring`",
    },
  ],
  reconcile: (context) => reconcileMonitoring(context, unwatched),
  // No watch reports the creation of the account's Secret, so the reconciler polls for it.
  requeueAfterMs: (_after, { monitoring: found }) =>
    found?.waitsFor === undefined || found.isStuck ? undefined : REQUEUE_DEGRADED_MS,
});
