/**
 * Supports `kubectl rollout restart statefulset`, which writes a timestamp into the pod template. Kubernetes
 * does not act on it with updateStrategy OnDelete, so the controller performs its usual safe rolling restart.
 */
import { ANNOTATION } from "../../../api/kinds/labels";
import type { KubeObject, StatefulSet } from "../../../lib/kube/objects";
import type { ObservedInstance } from "../../core/cluster/instance";

/**
 * Applying the StatefulSet keeps this annotation, because kubectl owns it. New pods inherit it from the
 * template.
 */
const KUBECTL_RESTARTED_AT = "kubectl.kubernetes.io/restartedAt";

const getRestartRequestTime = (set: StatefulSet | undefined): string | undefined =>
  set?.spec?.template.metadata?.annotations?.[KUBECTL_RESTARTED_AT];

/**
 * Returns the timestamp of a request to ignore. Release 0.1.0 ignored all requests, and an old one must not
 * restart MySQL when Porpoise is upgraded.
 */
export function getIgnoredRestartTime(existing: StatefulSet | undefined): string {
  return (
    existing?.metadata.annotations?.[ANNOTATION.restartedAt] ?? getRestartRequestTime(existing) ?? "never"
  );
}

/** Returns a restart if the pod was created before the latest request. */
export function findKubectlRestartRequest(
  existing: StatefulSet | undefined,
  pod: KubeObject | undefined,
): NonNullable<ObservedInstance["target"]>["restart"] {
  const requested = getRestartRequestTime(existing);
  const ignored = existing?.metadata.annotations?.[ANNOTATION.restartedAt];
  if (pod === undefined || requested === undefined || ignored === undefined || requested === ignored)
    return undefined;
  if (pod.metadata.annotations?.[KUBECTL_RESTARTED_AT] === requested) return undefined;
  return { reason: "requested by kubectl rollout restart", force: false };
}
