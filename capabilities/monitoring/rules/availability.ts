/** PromQL fragments that decide whether a cluster should be serving, and whether it is (ADR 0053). */

export const BY_CLUSTER = "by (namespace, cluster)";
export const ON_CLUSTER = "on (namespace, cluster)";

/** Excludes clusters that are being created, stopped or deleted, and gives them three minutes to start. */
export const whileActive = (expr: string): string =>
  `(${expr}) unless ${ON_CLUSTER} min_over_time(porpoise_cluster_active{$matchers}[3m]) == 0`;

export const MONITORED_CLUSTERS = `max ${BY_CLUSTER} (porpoise_cluster_monitored{$matchers} == 1)`;

/** Tells an outage from a cluster's creation if Prometheus has no metrics from the controller. */
export const CLUSTERS_WITH_PAST_PRIMARY = `max ${BY_CLUSTER} (max_over_time(porpoise_primary{$matchers}[7d]) == 1)`;

/**
 * Builds an expression that is 1 for a cluster with a primary and 0 for one without. The agents decide, and a
 * silent agent is not a primary. Without the exporter the controller decides, and its doubt counts as 0.
 */
export function buildHasPrimaryExpr(primarySeries: string): string {
  const agents = `max ${BY_CLUSTER} (${primarySeries} or 0 * porpoise_agent_up{$matchers}) and ${ON_CLUSTER} (porpoise_cluster_active{$matchers} or ${CLUSTERS_WITH_PAST_PRIMARY})`;
  const controller = `max ${BY_CLUSTER} (porpoise_cluster_available{$matchers}) and ${MONITORED_CLUSTERS}`;
  return `(${agents}) or (${controller}) or 0 * ${MONITORED_CLUSTERS}`;
}
