/**
 * Supports systems such as Thanos, in which an external `cluster` label that names the Kubernetes cluster
 * overwrites Porpoise's (ADR 0053).
 */
import { buildClusterRuleGroups, type PrometheusRuleGroup } from "./groups";

const COPIED_LABEL = "mysql_cluster";

/** A PodMonitor's metric relabelling that copies the MySQLCluster's name before it is overwritten. */
export const COPY_CLUSTER_LABEL = { action: "replace", sourceLabels: ["cluster"], targetLabel: COPIED_LABEL };

/** `cluster` stays, so that a healthy namesake in another Kubernetes cluster cannot hide an outage. */
export const THANOS_CLUSTER_LABELS = ["namespace", "cluster", COPIED_LABEL];

/** Replaces the cluster's name in the text, and extends the query for the reported causes. */
const adaptSummary = (summary: string): string =>
  summary
    .replaceAll("{{ $labels.cluster }}", `{{ $labels.${COPIED_LABEL} }}`)
    .replace("cluster='%s'", `$&,${COPIED_LABEL}='%s'`)
    .replace("$labels.cluster", `$& $labels.${COPIED_LABEL}`);

export const buildThanosRuleGroups = (): readonly PrometheusRuleGroup[] =>
  buildClusterRuleGroups().map(({ name, rules }) => ({
    name,
    rules: rules.map((rule) => ({
      ...rule,
      expr: rule.expr.replaceAll("(namespace, cluster", `(${THANOS_CLUSTER_LABELS.join(", ")}`),
      ...("annotations" in rule && {
        annotations: { ...rule.annotations, summary: adaptSummary(rule.annotations["summary"] ?? "") },
      }),
    })),
  }));
