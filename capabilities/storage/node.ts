/**
 * The kubelet expands a file system when it next syncs the pod: when the pod changes, and otherwise every 60
 * to 90 s. A full disk would block writes for that long, so the pod is annotated once for each new size to
 * trigger a sync.
 */
import { errorText } from "../../api/kinds/errorText";
import { canonicalQuantity } from "../../api/kinds/quantity";
import { ANNOTATION } from "../../api/kinds/labels";
import { names } from "../../api/kinds/names";
import type { Pod } from "../../kube/objects";
import type { Context } from "../run/context";
import type { Volume } from "./volume";

/** Returns the annotation for each instance that has a pending file system resize. Pure. */
export function notesFor(volumes: readonly Volume[]): ReadonlyMap<string, string> {
  const waiting = volumes.filter(({ waitsForNode }) => waitsForNode);
  const notes = new Map<string, string>();
  for (const { instance, name, askedBytes } of waiting) {
    const before = notes.get(instance);
    const note = `${name}=${canonicalQuantity(askedBytes)}`;
    notes.set(instance, before === undefined ? note : `${before},${note}`);
  }
  return notes;
}

/** Failures are only logged, because the kubelet's periodic sync completes the expansion anyway. */
export async function callNodes(
  { kube, namespace, log }: Pick<Context, "kube" | "namespace" | "log">,
  volumes: readonly Volume[],
): Promise<void> {
  const calls = [...notesFor(volumes)].map(async ([instance, note]) => {
    const ref = { apiVersion: "v1", kind: "Pod", namespace, name: names.pod(instance) };
    const pod = await kube.get<Pod>(ref);
    if (pod === undefined || pod.metadata.annotations?.[ANNOTATION.grows] === note) return;
    await kube.patch(ref, { metadata: { annotations: { [ANNOTATION.grows]: note } } });
  });
  const ended = await Promise.allSettled(calls);
  for (const one of ended)
    if (one.status === "rejected")
      log?.info(
        { error: errorText(one.reason) },
        "failed to annotate the pod; the file system will be expanded at the kubelet's next sync",
      );
}
