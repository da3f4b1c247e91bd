/**
 * The kubelet expands a file system when it next syncs the pod: when the pod changes, and otherwise every 60
 * to 90 s. A full disk would block writes for that long, so the pod is annotated once for each new size to
 * trigger a sync.
 */
import { getErrorMessage } from "../../../utils/errorMessage";
import { canonicaliseQuantity } from "../../../api/kinds/quantity";
import { ANNOTATION } from "../../../api/kinds/labels";
import type { Pod } from "../../../lib/kube/objects";
import type { ReconcileContext } from "../../core/reconciler/context";
import type { ObservedVolume } from "./volume";
import { getInstancePodRef } from "../../core/cluster/objects";

/** Returns the annotation for each instance that has a pending file system resize. Pure. */
export function buildVolumeResizeAnnotations(
  volumes: readonly ObservedVolume[],
): ReadonlyMap<string, string> {
  const waiting = volumes.filter(({ waitsForNode }) => waitsForNode);
  const annotationsByInstance = new Map<string, string>();
  for (const { instance, name, requestedBytes } of waiting) {
    const before = annotationsByInstance.get(instance);
    const annotation = `${name}=${canonicaliseQuantity(requestedBytes)}`;
    annotationsByInstance.set(instance, before === undefined ? annotation : `${before},${annotation}`);
  }
  return annotationsByInstance;
}

/** Failures are only logged, because the kubelet's periodic sync completes the expansion anyway. */
export async function triggerFileSystemResizes(
  { kube, namespace, log }: Pick<ReconcileContext, "kube" | "namespace" | "log">,
  volumes: readonly ObservedVolume[],
): Promise<void> {
  const calls = [...buildVolumeResizeAnnotations(volumes)].map(async ([instance, annotation]) => {
    const ref = getInstancePodRef(namespace, instance);
    const pod = await kube.get<Pod>(ref);
    if (pod === undefined || pod.metadata.annotations?.[ANNOTATION.pendingExpansion] === annotation) return;
    await kube.patch(ref, { metadata: { annotations: { [ANNOTATION.pendingExpansion]: annotation } } });
  });
  const ended = await Promise.allSettled(calls);
  for (const one of ended)
    if (one.status === "rejected")
      log?.info(
        { error: getErrorMessage(one.reason) },
        "failed to annotate the pod; the file system will be expanded at the kubelet's next sync",
      );
}
