/** Reports how the Service `<c>-proxy` chooses a proxy. */
import type { V1Service } from "@kubernetes/client-node";
import { resourceNames } from "../../../api/kinds/names";
import type { TypedKubeObject } from "../../../lib/kube/objects";
import type { ReconcileContext } from "../../core/run/context";
import type { ObservedClusterState } from "../../core/run/observed";
import { readOwnedObject } from "../../core/run/ownedObject";

export async function readProxyRouting(
  context: ReconcileContext,
): Promise<ObservedClusterState["proxies"]["routing"]> {
  const ref = { apiVersion: "v1", kind: "Service", name: resourceNames.proxy(context.name) };
  const { spec } = (await readOwnedObject<TypedKubeObject<V1Service>>(context, ref)) ?? {};
  if (spec?.internalTrafficPolicy === "Local") return "Local";
  return spec?.trafficDistribution === "PreferSameNode" ? "PreferSameNode" : "Cluster";
}
