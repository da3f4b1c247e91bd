/** The dashboard for the controller and the admission webhooks. */
import type { Dashboard } from "./panel";

export const CONTROLLER_DASHBOARD: Dashboard = {
  uid: "porpoise-controller",
  title: "Porpoise: the controller",
  variables: [],
  of: "",
  rows: [
    {
      title: "Now",
      panels: [
        {
          ...{ title: "Last sweep, ago", kind: "figure", unit: "s" },
          queries: { ago: `time() - max(porpoise_last_sweep_timestamp_seconds)` },
        },
        {
          ...{ title: "A change waits", kind: "figure", unit: "s" },
          queries: { longest: `max(porpoise_queue_oldest_seconds)` },
        },
        {
          ...{ title: "Agents without an answer", kind: "figure" },
          queries: { agents: `max(porpoise_agents_unreachable)` },
        },
        {
          ...{ title: "Webhooks' certificate, left", kind: "figure", unit: "s" },
          queries: { left: `min(porpoise_webhook_served_certificate_expiration_timestamp_seconds) - time()` },
        },
        {
          ...{ title: "Clusters by phase", kind: "figure" },
          queries: { "{{phase}}": `sum by (phase) (porpoise_clusters)` },
        },
      ],
    },
    {
      title: "Work",
      panels: [
        {
          ...{ title: "Reconciles", kind: "lines", unit: "ops" },
          queries: { "{{result}}": `sum by (result) (rate(porpoise_reconciles_total[5m]))` },
        },
        {
          ...{ title: "A reconcile takes, 19 of 20", kind: "lines", unit: "s" },
          queries: {
            seconds: `histogram_quantile(0.95, sum by (le) (rate(porpoise_reconcile_seconds_bucket[5m])))`,
          },
        },
        {
          ...{ title: "Parts that take longest", kind: "lines", unit: "s" },
          queries: {
            "{{reconciler}}": `topk(5, sum by (reconciler) (rate(porpoise_concern_seconds_sum[5m])))`,
          },
        },
        {
          ...{ title: "Requests to the API server", kind: "lines", unit: "ops" },
          queries: { "{{verb}} {{code}}": `sum by (verb, code) (rate(porpoise_api_requests_total[5m]))` },
        },
        {
          ...{ title: "Admission", kind: "lines", unit: "ops" },
          queries: { "{{result}}": `sum by (result) (rate(porpoise_admission_requests_total[5m]))` },
        },
        {
          ...{ title: "Memory", kind: "lines", unit: "bytes" },
          queries: { "{{pod}}": `process_resident_memory_bytes and on (instance, job) porpoise_queue_depth` },
        },
      ],
    },
  ],
};
