/** Builds a cluster's PodMonitor and PrometheusRule for the Prometheus Operator. */
import { clusterLabels, LABEL } from "../../api/kinds/labels";
import { names } from "../../api/kinds/names";
import { ownerOf, type KubeObject } from "../../kube/objects";
import type { Cluster } from "../cluster/cluster";
import { COMPONENT, PORT_NAME } from "./deployment";
import type { Monitoring } from "./exporter";
import { clusterGroups } from "./rules/groups";

export const OPERATOR = "monitoring.coreos.com/v1";

export type Labels = Readonly<Record<string, string>>;

export const metadataOf = (cluster: Cluster, name: string, labels: Labels = {}): KubeObject["metadata"] => ({
  name,
  namespace: cluster.metadata.namespace,
  // Porpoise's labels take precedence, because they determine ownership.
  labels: { ...labels, ...clusterLabels(cluster.metadata.name, "monitoring") },
  ownerReferences: [ownerOf(cluster)],
});

/** The exporter labels each metric with its member, so its labels take precedence over the target's. */
export function podMonitor(cluster: Cluster, wanted: NonNullable<Monitoring["podMonitor"]>): KubeObject {
  const { name: c } = cluster.metadata;
  return {
    apiVersion: OPERATOR,
    kind: "PodMonitor",
    metadata: metadataOf(cluster, names.monitor(c), wanted.labels),
    spec: {
      selector: { matchLabels: { [LABEL.cluster]: c, [LABEL.component]: COMPONENT } },
      podMetricsEndpoints: [
        {
          port: PORT_NAME,
          path: "/metrics",
          honorLabels: true,
          ...(wanted.interval !== undefined && { interval: wanted.interval }),
          // With these labels, replacing the exporter pod would start new time series.
          relabelings: [{ action: "labeldrop", regex: "pod|container|endpoint" }],
        },
      ],
    },
  } as KubeObject;
}

export function prometheusRule(cluster: Cluster, wanted: NonNullable<Monitoring["alerts"]>): KubeObject {
  const { name, namespace } = cluster.metadata;
  return {
    apiVersion: OPERATOR,
    kind: "PrometheusRule",
    metadata: metadataOf(cluster, names.monitor(name), wanted.labels),
    spec: { groups: clusterGroups({ namespace, cluster: name }) },
  } as KubeObject;
}
