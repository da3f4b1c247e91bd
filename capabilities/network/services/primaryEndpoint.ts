/** Checks that the primary Service's EndpointSlice routes to the primary. */
import { resourceNames } from "../../../api/kinds/names";
import type { ReconcileContext } from "../../core/reconciler/context";
import { getEndpointPodName, type EndpointSlice } from "./staleEndpoint";
import type { ObservedClusterState } from "../../core/reconciler/observed";

/** Runs after the members reconciler, which learns from the agents who the primary is. */
export async function reconcileEndpoints(context: ReconcileContext): Promise<Partial<ObservedClusterState>> {
  const { kube, cache, namespace, name, members } = context;
  const { writer } = members;
  if (!writer) return {};
  const ref = {
    apiVersion: "discovery.k8s.io/v1",
    kind: "EndpointSlice",
    namespace,
    name: resourceNames.primarySlice(name),
  };
  const pod = resourceNames.pod(writer.name);
  // staleEndpointRemover.ts checks that the address is still the pod's.
  const isPublished = (slice: EndpointSlice | null | undefined) =>
    slice?.endpoints?.some((endpoint) => getEndpointPodName(endpoint) === pod);
  // The result affects only the status. A problem is confirmed with the API server before it is reported.
  if (cache?.isNamespaceSynced(namespace) && isPublished(cache.get(ref))) return {};
  if (isPublished(await kube.get<EndpointSlice>(ref))) return {};
  return { publishError: writer.unpublished ?? `for the cause, run kubectl logs ${pod} -n ${namespace}` };
}
