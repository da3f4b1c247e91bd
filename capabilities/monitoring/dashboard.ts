/**
 * Builds the `<cluster>-dashboard` ConfigMap, from which Grafana's sidecar loads the cluster's dashboards.
 */
import { names } from "../../api/kinds/names";
import type { KubeObject } from "../../kube/objects";
import type { Cluster } from "../cluster/cluster";
import { CLUSTER } from "./dashboards/cluster";
import { grafanaOf } from "./dashboards/grafana";
import { MYSQL } from "./dashboards/mysql";
import type { Dashboard } from "./dashboards/panel";
import type { Monitoring } from "./exporter";
import { metadataOf } from "./prometheus";

/** The label that Grafana's sidecar selects by default. */
export const FOUND_BY = { grafana_dashboard: "1" } as const;
/** Grafana's limit for a dashboard UID. */
const UID_MAX = 40;

export function dashboardMap(cluster: Cluster, wanted: NonNullable<Monitoring["dashboard"]>): KubeObject {
  const { name: c, namespace = "", uid = "" } = cluster.metadata;
  // Each cluster needs its own UIDs, because Grafana rejects duplicates.
  const own = (dashboard: Dashboard, what: string): Dashboard => ({
    ...dashboard,
    uid: `${dashboard.uid}-${uid.slice(0, 8)}`.slice(0, UID_MAX),
    title: `${what} ${namespace}/${c}`,
  });
  const all = { cluster: own(CLUSTER, "Cluster"), mysql: own(MYSQL, "MySQL") };
  const data = Object.fromEntries(
    Object.entries(all).map(([part, one]) => [
      `${namespace}-${c}-${part}.json`,
      JSON.stringify(grafanaOf(one, { namespace, cluster: c })),
    ]),
  );
  const metadata = metadataOf(cluster, names.dashboard(c), { ...FOUND_BY, ...wanted.labels });
  return { apiVersion: "v1", kind: "ConfigMap", metadata, data } as KubeObject;
}
