/**
 * Builds the `<cluster>-dashboard` ConfigMap, from which Grafana's sidecar loads the cluster's dashboards.
 */
import { resourceNames } from "../../api/kinds/names";
import type { KubeObject } from "../../lib/kube/objects";
import type { DefaultedCluster } from "../core/cluster/cluster";
import { CLUSTER_DASHBOARD } from "./dashboards/cluster";
import { buildGrafanaDashboard } from "./dashboards/grafana";
import { MYSQL_DASHBOARD } from "./dashboards/mysql";
import type { DashboardDefinition } from "./dashboards/panel";
import type { MonitoringSpec } from "./exporter";
import { buildMonitoringMetadata } from "./prometheus";

/** The label that Grafana's sidecar selects by default. */
export const GRAFANA_DISCOVERY_LABELS = { grafana_dashboard: "1" } as const;
/** Grafana's limit for a dashboard UID. */
const MAX_UID_LENGTH = 40;

export function buildDashboardConfigMap(
  cluster: DefaultedCluster,
  wanted: NonNullable<MonitoringSpec["dashboard"]>,
): KubeObject {
  const { name: clusterName, namespace = "", uid = "" } = cluster.metadata;
  // Each cluster needs its own UIDs, because Grafana rejects duplicates.
  const scopeToCluster = (dashboard: DashboardDefinition, titlePrefix: string): DashboardDefinition => ({
    ...dashboard,
    uid: `${dashboard.uid}-${uid.slice(0, 8)}`.slice(0, MAX_UID_LENGTH),
    title: `${titlePrefix} ${namespace}/${clusterName}`,
  });
  const all = {
    cluster: scopeToCluster(CLUSTER_DASHBOARD, "Cluster"),
    mysql: scopeToCluster(MYSQL_DASHBOARD, "MySQL"),
  };
  const data = Object.fromEntries(
    Object.entries(all).map(([part, one]) => [
      `${namespace}-${clusterName}-${part}.json`,
      JSON.stringify(buildGrafanaDashboard(one, { namespace, cluster: clusterName })),
    ]),
  );
  const metadata = buildMonitoringMetadata(cluster, resourceNames.dashboard(clusterName), {
    ...GRAFANA_DISCOVERY_LABELS,
    ...wanted.labels,
  });
  return { apiVersion: "v1", kind: "ConfigMap", metadata, data } as KubeObject;
}
