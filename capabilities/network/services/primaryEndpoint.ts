/** Checks that the primary Service's EndpointSlice routes to the primary. */
import { resourceNames } from "../../../api/kinds/names";
import type { ReconcileContext } from "../../core/run/context";
import { getEndpointPodName, type EndpointSlice } from "./staleEndpoint";
import type { ObservedClusterState } from "../../core/run/observed";

/** Runs after the members reconciler, which learns from the agents who the primary is. */
export async function reconcileEndpoints(context: ReconcileContext): Promise<Partial<ObservedClusterState>> {
  const { kube, namespace, name, members } = context;
  const { writer } = members;
  if (!writer) return {};
  const ref = { apiVersion: "discovery.k8s.io/v1", kind: "EndpointSlice", namespace };
  const slice = await kube.get<EndpointSlice>({ ...ref, name: resourceNames.primarySlice(name) });
  const pod = resourceNames.pod(writer.name);
  // staleEndpointRemover.ts checks that the address is still the pod's.
  if (slice?.endpoints?.some((endpoint) => getEndpointPodName(endpoint) === pod)) return {};
  return { unpublished: writer.unpublished ?? `for the cause, run kubectl logs ${pod}` };
}
