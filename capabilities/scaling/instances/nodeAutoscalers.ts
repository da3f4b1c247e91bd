/** Tells node autoscalers which members they may evict. The annotations are not part of the pod revision. */
import type { V1PodTemplateSpec } from "@kubernetes/client-node";
import { listDeclaredVoters, type DeclaredMember } from "../../../api/kinds/members";
import { countToleratedFailures } from "../../../api/plan/quorum";
import { getErrorMessage } from "../../../utils/errorMessage";
import { toObjectRef, type Pod, type StatefulSet } from "../../../lib/kube/objects";
import type { DefaultedCluster } from "../../core/cluster/cluster";
import type { ReconcileContext } from "../../core/reconciler/context";
import { buildDataVolumeMount } from "./emptyDirStorage";

const DO_NOT_DISRUPT = "karpenter.sh/do-not-disrupt";
const DISPOSABLE_VOLUMES = "cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes";

/**
 * No disruption budget protects the voters of a cluster that tolerates no failure, so they opt out of
 * consolidation. Other members declare Porpoise's emptyDir volumes disposable, because Cluster Autoscaler would
 * otherwise never remove their nodes. The user's annotations take precedence. Pure.
 */
export function withAutoscalerAnnotations(
  template: V1PodTemplateSpec,
  cluster: DefaultedCluster,
  { kind }: DeclaredMember,
): V1PodTemplateSpec {
  const isNeeded = kind !== "learner" && countToleratedFailures(listDeclaredVoters(cluster).length) === 0;
  const kept = [buildDataVolumeMount(cluster), ...(cluster.spec.pod.volumes ?? [])].map(({ name }) => name);
  const disposable = (template.spec?.volumes ?? []).filter(
    ({ name, emptyDir }) => emptyDir && !kept.includes(name),
  );
  const own: Record<string, string> = isNeeded
    ? { [DO_NOT_DISRUPT]: "true" }
    : { [DISPOSABLE_VOLUMES]: disposable.map(({ name }) => name).join(",") };
  const annotations = { ...own, ...template.metadata?.annotations };
  return { ...template, metadata: { ...template.metadata, annotations } };
}

const readAnnotation = ({ spec }: StatefulSet, name: string): string | null =>
  spec?.template.metadata?.annotations?.[name] ?? null;

/**
 * Scaling restarts no pod, so a running pod is patched when its template gains or loses the protection. At
 * other times it is left alone, because a user may have annotated it. A failure is only logged, since the next
 * pod gets the template's annotations.
 */
export async function updateAutoscalerAnnotations(
  { kube, log, name, namespace }: ReconcileContext,
  wanted: StatefulSet,
  { stored, pod }: { readonly stored: StatefulSet | undefined; readonly pod: Pod | undefined },
): Promise<void> {
  if (!stored || !pod) return;
  const current = [
    readAnnotation(stored, DO_NOT_DISRUPT),
    pod.metadata.annotations?.[DO_NOT_DISRUPT] ?? null,
  ];
  if (current.includes(readAnnotation(wanted, DO_NOT_DISRUPT))) return;
  const annotations = Object.fromEntries(
    [DO_NOT_DISRUPT, DISPOSABLE_VOLUMES].map((key) => [key, readAnnotation(wanted, key)]),
  );
  await kube
    .patch(toObjectRef(pod), { metadata: { annotations } })
    .catch((error: unknown) =>
      log?.warn(
        { cluster: `${namespace}/${name}`, pod: pod.metadata.name, error: getErrorMessage(error) },
        "failed to update the pod's annotations for node autoscalers",
      ),
    );
}
