/** Checks that the primary Service's EndpointSlice routes to the primary. */
import { names } from "../../api/kinds/names";
import type { Context } from "../run/context";
import { podOf, type Slice } from "./staleEndpoint";
import type { Observed } from "../run/observed";

/** Runs after the members reconciler, which learns from the agents who the primary is. */
export async function reconcileEndpoints(context: Context): Promise<Partial<Observed>> {
  const { kube, namespace, name, members } = context;
  const { writer } = members;
  if (!writer) return {};
  const ref = { apiVersion: "discovery.k8s.io/v1", kind: "EndpointSlice", namespace };
  const slice = await kube.get<Slice>({ ...ref, name: names.primarySlice(name) });
  const pod = names.pod(writer.name);
  // staleEndpointRemover.ts checks that the address is still the pod's.
  if (slice?.endpoints?.some((endpoint) => podOf(endpoint) === pod)) return {};
  return { unpublished: writer.unpublished ?? `for the cause, run kubectl logs ${pod}` };
}
