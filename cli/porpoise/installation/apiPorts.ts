/** Detects the API server's ports, because the network policies allow Porpoise to reach no others. */
import type { KubeObject } from "../../../lib/kube/objects";
import type { KubeClient } from "../../../lib/kube/port";
import type { InstallOptions } from "../../install/manifest";

interface Slice extends KubeObject {
  readonly ports?: readonly { readonly port?: number }[] | null;
}

/** Adds the detected ports, such as minikube's 8443, unless the user has specified ports. */
export async function addDetectedApiServerPorts(
  kube: Pick<KubeClient, "get">,
  options: InstallOptions,
  specifiedPorts: string | undefined,
): Promise<InstallOptions> {
  if (specifiedPorts !== undefined) return options;
  const query = { apiVersion: "discovery.k8s.io/v1", kind: "EndpointSlice", namespace: "default" };
  const slice = await kube.get<Slice>({ ...query, name: "kubernetes" });
  const ports = (slice?.ports ?? []).flatMap(({ port }) => port ?? []);
  return { ...options, apiServerPorts: [...new Set([...options.apiServerPorts, ...ports])] };
}
