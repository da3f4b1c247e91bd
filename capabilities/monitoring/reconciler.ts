/**
 * The reconciler for `spec.monitoring`. Metrics come from a separate pod that the MySQL pods do not depend
 * on.
 */
import { MYSQLUSER_KIND } from "../../api/kinds/mysqluser";
import { API_VERSION } from "../../api/kinds/names";
import { KEEP } from "../../api/kinds/rights";
import type { Reconciler } from "../run/reconciler";
import { DEGRADED_MS } from "../run/pace";
import { OPERATOR } from "./prometheus";
import { reconcileMonitoring } from "./reconcile";
import { Unwatched } from "./unwatched";

/** The cache of unwatched objects lasts for the lifetime of the controller. */
export const createMonitoringReconciler = (unwatched = new Unwatched()): Reconciler => ({
  name: "monitoring",
  rights: [
    {
      apiVersion: "apps/v1",
      kinds: ["Deployment"],
      verbs: KEEP,
      why: "runs the metrics exporter of each cluster with `spec.monitoring`",
    },
    {
      apiVersion: API_VERSION,
      kinds: [MYSQLUSER_KIND],
      verbs: ["get", "create", "patch", "delete"],
      why: "creates the MySQL accounts that collect metrics for `spec.monitoring`",
    },
    {
      apiVersion: OPERATOR,
      kinds: ["PodMonitor", "PrometheusRule"],
      verbs: ["get", "create", "patch", "delete"],
      why: "configures scraping and alerts for clusters with `spec.monitoring`; has no effect without the Prometheus Operator",
    },
    {
      apiVersion: "v1",
      kinds: ["ConfigMap"],
      verbs: KEEP,
      why: "stores the Grafana dashboards of clusters with `spec.monitoring`",
    },
  ],
  reconcile: (context) => reconcileMonitoring(context, unwatched),
  // No watch reports the creation of the account's Secret, so the reconciler polls for it.
  comeAgainMs: (_after, { monitoring: found }) =>
    found?.waitsFor === undefined || found.isStuck ? undefined : DEGRADED_MS,
});
