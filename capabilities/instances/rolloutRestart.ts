/**
 * Supports `kubectl rollout restart statefulset`, which writes a timestamp into the pod template. Kubernetes
 * does not act on it with updateStrategy OnDelete, so the controller performs its usual safe rolling restart.
 */
import { ANNOTATION } from "../../api/kinds/labels";
import type { KubeObject, StatefulSet } from "../../kube/objects";
import type { ObservedInstance } from "../cluster/instance";

/**
 * Applying the StatefulSet keeps this annotation, because kubectl owns it. New pods inherit it from the
 * template.
 */
const ASKED_AT = "kubectl.kubernetes.io/restartedAt";

const requestedAt = (set: StatefulSet | undefined): string | undefined =>
  set?.spec?.template.metadata?.annotations?.[ASKED_AT];

/**
 * Returns the timestamp of a request to ignore. Release 0.1.0 ignored all requests, and an old one must not
 * restart MySQL when Porpoise is upgraded.
 */
export function answeredRestart(existing: StatefulSet | undefined): string {
  return existing?.metadata.annotations?.[ANNOTATION.restartedAt] ?? requestedAt(existing) ?? "never";
}

/** Returns a restart if the pod was created before the latest request. */
export function requestedRestart(
  existing: StatefulSet | undefined,
  pod: KubeObject | undefined,
): NonNullable<ObservedInstance["target"]>["restart"] {
  const asked = requestedAt(existing);
  const settled = existing?.metadata.annotations?.[ANNOTATION.restartedAt];
  if (pod === undefined || asked === undefined || settled === undefined || asked === settled)
    return undefined;
  if (pod.metadata.annotations?.[ASKED_AT] === asked) return undefined;
  return { why: "requested by kubectl rollout restart", force: false };
}
