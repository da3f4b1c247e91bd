/**
 * Supports `kubectl rollout restart statefulset`, which writes a timestamp into the pod template. Kubernetes
 * does not act on it with updateStrategy OnDelete, so the controller performs its usual safe rolling restart.
 */
import type { KubeObject, StatefulSet } from "../../../lib/kube/objects";
import type { ObservedInstance } from "../../core/cluster/instance";

/**
 * Applying the StatefulSet keeps this annotation, because kubectl owns it. New pods inherit it from the
 * template.
 */
const KUBECTL_RESTARTED_AT = "kubectl.kubernetes.io/restartedAt";

/** Returns a restart if the pod was created before the latest request. */
export function findKubectlRestartRequest(
  existing: StatefulSet | undefined,
  pod: KubeObject | undefined,
): NonNullable<ObservedInstance["target"]>["restart"] {
  const requested = existing?.spec?.template.metadata?.annotations?.[KUBECTL_RESTARTED_AT];
  if (pod === undefined || requested === undefined) return undefined;
  if (pod.metadata.annotations?.[KUBECTL_RESTARTED_AT] === requested) return undefined;
  return { reason: "requested by kubectl rollout restart", force: false };
}
