/** Adds clusters named shop in other namespaces, for disaster recovery tests of retail/shop. */
import { ANNOTATION } from "../../../api/kinds/labels";
import { resourceNames } from "../../../api/kinds/names";
import type { KubeObject } from "../../../lib/kube/objects";
import { buildSampleCluster } from "./fakes";
import type { ClusterTestHarness } from "./clusterHarness";

export const EAST_CLUSTER_ID = "eeeeeeee-0000-4000-8000-000000000001";

/** Adds a cluster that trusts retail, with its Secrets and the pod of its primary, shop-1. */
export function addRemoteCluster(
  { kube }: ClusterTestHarness,
  namespace = "east",
  id = EAST_CLUSTER_ID,
): void {
  const cluster = buildSampleCluster({ trustedNamespaces: ["retail"] }, { namespace, uid: namespace });
  kube.put({
    ...cluster,
    metadata: { ...cluster.metadata, annotations: { [ANNOTATION.clusterId]: id } },
    status: { primary: "shop-1" },
  });
  const secrets = [resourceNames.systemSecret, resourceNames.agentSecret, resourceNames.tlsSecret].map(
    (of) => `Secret retail/${of("shop")}`,
  );
  for (const key of [...secrets, "Pod retail/shop-1-0"]) {
    const object = kube.find<KubeObject>(key)!;
    kube.put({ ...object, metadata: { ...object.metadata, namespace } });
  }
}

export const buildRemoteClusterRef = (namespace: string) => ({
  apiVersion: "porpoise.dev/v1",
  kind: "MySQLCluster",
  namespace,
  name: "shop",
});
