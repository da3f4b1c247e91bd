/**
 * Detects that an emptyDir cluster had a primary while the controller was down. No volume records that, and a
 * second bootstrap would replace a cluster that has data with an empty one.
 */
import { ANNOTATION } from "../../api/kinds/labels";
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import { names } from "../../api/kinds/names";
import { isInPods } from "../../api/kinds/podData";
import type { KubeObject } from "../../kube/objects";
import type { Kube } from "../../kube/port";

/** Checks the EndpointSlice that a primary writes before clients can reach it. */
export async function hasServed(
  kube: Pick<Kube, "get">,
  { metadata: { name, namespace }, spec }: Pick<MySQLCluster, "metadata" | "spec">,
  clusterId: string,
): Promise<boolean> {
  if (!isInPods(spec)) return false;
  const ref = { apiVersion: "discovery.k8s.io/v1", kind: "EndpointSlice", namespace };
  const slice = await kube.get<KubeObject>({ ...ref, name: names.primarySlice(name) });
  return slice?.metadata.annotations?.[ANNOTATION.clusterId] === clusterId;
}
