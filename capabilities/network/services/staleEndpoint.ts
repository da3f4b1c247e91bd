/**
 * Decides whether an endpoint has lost its pod. The data Services have no selector and only the leader writes
 * their slices, so without a leader an address could remain after an unrelated pod has reused it. The
 * decision depends on whether the pod exists, never on its readiness (see services.ts).
 */
import type { V1Endpoint } from "@kubernetes/client-node";
import { ANNOTATION } from "../../../api/kinds/labels";
import type { KubeObject, Pod } from "../../../lib/kube/objects";

export interface EndpointSlice extends KubeObject {
  /** The API server writes null for an empty list. */
  readonly endpoints?: readonly V1Endpoint[] | null;
}

/**
 * How long an endpoint is kept after its pod is gone. A new leader writes the slice within a second or two,
 * and a change just before that would delay kube-proxy's update by another second.
 */
export const MISSING_POD_GRACE_MS = 3_000;
/** An agent may publish a pod's new address before the kubelet reports it. */
export const CHANGED_POD_IP_GRACE_MS = 10_000;

/**
 * Checks the term annotation, because the slices of Services with a selector also have the cluster's label.
 */
export function isAgentWrittenSlice({ metadata }: KubeObject): boolean {
  return metadata.annotations?.[ANNOTATION.term] !== undefined;
}

export function getEndpointPodName({ targetRef }: V1Endpoint): string | undefined {
  return targetRef?.kind === "Pod" ? targetRef.name : undefined;
}

/**
 * Returns how long to keep a stale endpoint, or undefined if its pod still has the address.
 * @param pod the endpoint's pod, if it exists
 */
export function getStaleEndpointGraceMs({ addresses }: V1Endpoint, pod: Pod | undefined): number | undefined {
  const { phase, podIP, podIPs = [] } = pod?.status ?? {};
  if (pod === undefined || phase === "Succeeded" || phase === "Failed") return MISSING_POD_GRACE_MS;
  const own = [podIP, ...podIPs.map(({ ip }) => ip)];
  if (addresses.some((address) => own.includes(address))) return undefined;
  // An unscheduled pod has no address, so it cannot have published this one.
  return pod.spec?.nodeName === undefined ? MISSING_POD_GRACE_MS : CHANGED_POD_IP_GRACE_MS;
}
