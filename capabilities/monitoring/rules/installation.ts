/** Alerts for the controller and the admission webhooks, based on their own metrics. */
import { CONTROLLER } from "../../../api/kinds/names";
import type { Alert } from "./alert";

const LOGS = `kubectl -n ${CONTROLLER.namespace} logs deployment`;
const LOG = `${LOGS}/${CONTROLLER.app}`;
const ADMISSION = "porpoise_webhook_served_certificate_expiration_timestamp_seconds";
/** Selects the watches that receive nothing, and labels each with its namespace. */
const SILENT = `label_replace(porpoise_watch_silent_seconds > 120, "namespace", "$1", "watch", ".* in (.*)")`;

export const INSTALLATION_ALERTS: readonly Alert[] = [
  {
    name: "PorpoiseControllerSilent",
    severity: "critical",
    expr: `time() - max(porpoise_last_sweep_timestamp_seconds) > 300 or absent(porpoise_last_sweep_timestamp_seconds)`,
    for: "5m",
    summary: "The controller completes no sweep over the clusters.",
    remedy: `Clusters fail over without it; changes wait. Read its log: ${LOG}.`,
    page: "monitoring.md#controller-and-admission-health-probes",
  },
  {
    name: "PorpoiseChangesWait",
    severity: "warning",
    expr: `max(porpoise_queue_oldest_seconds) > 60`,
    for: "30s",
    summary: "A change of a cluster has waited for {{ $value | humanizeDuration }}.",
    remedy:
      "Somebody answers the controller slowly: the API server, an admission webhook, an agent. Its dashboard shows which parts take longest.",
    page: "monitoring.md#dashboards",
  },
  {
    name: "PorpoiseControllerDeaf",
    severity: "warning",
    // A healthy watch is idle for at most 90 s. After 240 s the liveness probe restarts the controller, which
    // resets the metric. The alert is suppressed when PorpoiseNamespaceRefused explains the problem, or when
    // the API server is down (PorpoiseControllerSilent).
    expr: `count(${SILENT} unless on (namespace) porpoise_namespace_refused == 1) and on () time() - max(porpoise_last_sweep_timestamp_seconds) < 90`,
    for: "30s",
    summary: "The controller hears of changes late, by its sweeps alone: {{ $value }} watches are silent.",
    remedy: `The API server answers it, but no watch gets through: a right is missing, or something between the two holds back long answers. Its log says which: ${LOG}.`,
    page: "monitoring.md#controller-and-admission-health-probes",
  },
  {
    name: "PorpoiseNamespaceRefused",
    severity: "warning",
    expr: `porpoise_namespace_refused == 1`,
    for: "5m",
    summary: "The controller has no rights in {{ $labels.namespace }}, which it should look after.",
    remedy: "Give them back, or take the namespace off the list.",
    page: "security.md#deleting-or-adding-a-watched-namespace",
  },
  {
    name: "PorpoiseControllerFails",
    severity: "warning",
    // A persistent failure repeats every 30 s. The threshold ignores a brief API server outage.
    expr: `sum by (reconciler) (increase(porpoise_concern_errors_total[5m])) > 3`,
    for: "10m",
    summary: "A part of the controller keeps failing: {{ $labels.reconciler }}.",
    remedy: `Its log has the error: ${LOG}. What a person has to mend is in the cluster's condition Stalled, too.`,
    page: "monitoring.md#logs",
  },
  {
    name: "PorpoiseAdmissionFails",
    severity: "warning",
    // A pod that is down counts no failures, so the alert also fires when its metrics disappear, unless they
    // were never scraped.
    expr: `sum(increase(porpoise_admission_requests_total{result="failed"}[5m])) > 0 or absent(${ADMISSION}) and on () last_over_time(${ADMISSION}[1d])`,
    for: "2m",
    summary: "Admission fails: changes of clusters are refused.",
    remedy: `Running clusters are not affected. See whether its pods run, and read their log: ${LOGS}/pepr-porpoise.`,
    page: "troubleshooting.md#kubectl-errors-and-warnings",
  },
  {
    name: "PorpoiseWebhookCertificateEnds",
    severity: "warning",
    expr: `min(${ADMISSION}) - time() < 20 * 86400`,
    for: "1h",
    summary: "The webhooks' certificate ends in {{ $value | humanizeDuration }} and was not renewed.",
    remedy: "The controller renews it; a certificate of your own you renew yourself.",
    page: "monitoring.md#webhook-certificate",
  },
];
