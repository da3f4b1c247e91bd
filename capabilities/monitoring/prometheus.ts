/** Builds a cluster's PodMonitor and PrometheusRule for the Prometheus Operator. */
import { buildClusterLabels, LABEL } from "../../api/kinds/labels";
import { resourceNames } from "../../api/kinds/names";
import { buildClusterOwnerReference, type KubeObject } from "../../lib/kube/objects";
import type { DefaultedCluster } from "../core/cluster/cluster";
import { EXPORTER_COMPONENT, METRICS_PORT_NAME } from "./deployment";
import type { MonitoringSpec } from "./exporter";
import { buildClusterRuleGroups } from "./rules/groups";
import { COPY_CLUSTER_LABEL } from "./rules/thanos";

export const PROMETHEUS_API_VERSION = "monitoring.coreos.com/v1";

export type ObjectLabels = Readonly<Record<string, string>>;

export const buildMonitoringMetadata = (
  cluster: DefaultedCluster,
  name: string,
  labels: ObjectLabels = {},
): KubeObject["metadata"] => ({
  name,
  namespace: cluster.metadata.namespace,
  // Porpoise's labels take precedence, because they determine ownership.
  labels: { ...labels, ...buildClusterLabels(cluster.metadata.name, "monitoring") },
  ownerReferences: [buildClusterOwnerReference(cluster)],
});

/** The exporter labels each metric with its member, so its labels take precedence over the target's. */
export function buildPodMonitor(
  cluster: DefaultedCluster,
  wanted: NonNullable<MonitoringSpec["podMonitor"]>,
): KubeObject {
  const { name: clusterName } = cluster.metadata;
  return {
    apiVersion: PROMETHEUS_API_VERSION,
    kind: "PodMonitor",
    metadata: buildMonitoringMetadata(cluster, resourceNames.monitor(clusterName), wanted.labels),
    spec: {
      selector: { matchLabels: { [LABEL.cluster]: clusterName, [LABEL.component]: EXPORTER_COMPONENT } },
      podMetricsEndpoints: [
        {
          port: METRICS_PORT_NAME,
          path: "/metrics",
          honorLabels: true,
          ...(wanted.interval !== undefined && { interval: wanted.interval }),
          // With these labels, replacing the exporter pod would start new time series.
          relabelings: [{ action: "labeldrop", regex: "pod|container|endpoint" }],
          metricRelabelings: [COPY_CLUSTER_LABEL],
        },
      ],
    },
  } as KubeObject;
}

export function buildPrometheusRule(
  cluster: DefaultedCluster,
  wanted: NonNullable<MonitoringSpec["alerts"]>,
): KubeObject {
  const { name, namespace } = cluster.metadata;
  return {
    apiVersion: PROMETHEUS_API_VERSION,
    kind: "PrometheusRule",
    metadata: buildMonitoringMetadata(cluster, resourceNames.monitor(name), wanted.labels),
    spec: { groups: buildClusterRuleGroups({ namespace, cluster: name }, wanted.runbookUrl) },
  } as KubeObject;
}
