/**
 * The claims for `spec.storage.extra`. They are created directly, because a StatefulSet's claim templates are
 * immutable and these volumes hold nothing that a pod needs in order to start. Each is created once, before
 * its pod, and afterwards only expanded (storage/). A claim that is removed from the spec is kept.
 */
import type { V1PersistentVolumeClaim } from "@kubernetes/client-node";
import { buildClusterLabels, LABEL } from "../../../api/kinds/labels";
import type { DeclaredMember } from "../../../api/kinds/members";
import { resourceNames } from "../../../api/kinds/names";
import { canonicaliseQuantity } from "../../../api/kinds/quantity";
import { listExtraVolumes } from "../../../api/plan/extraVolumes";
import { resolveClusterForGroup, type DefaultedCluster } from "../../core/cluster/cluster";
import { mountWritable, type PodVolumes } from "../../core/cluster/pods/volumes";
import type { TypedKubeObject, KubeObject } from "../../../lib/kube/objects";
import type { KubeClient } from "../../../lib/kube/port";
import { PVC_TYPE } from "../../core/cluster/objects";

const COMPONENT = "extra";

/** A witness writes no logs, so it has no extra volumes. */
export function buildExtraVolumeMounts(
  { spec }: DefaultedCluster,
  { name: instance, kind }: DeclaredMember,
): readonly PodVolumes[] {
  if (kind === "witness") return [];
  return listExtraVolumes(spec.storage).map(({ name, mountPath }) => {
    const persistentVolumeClaim = { claimName: resourceNames.extraVolume(instance, name) };
    return mountWritable({ name, persistentVolumeClaim }, mountPath);
  });
}

export function buildMissingExtraClaims(
  cluster: DefaultedCluster,
  members: readonly DeclaredMember[],
  claims: readonly KubeObject[],
): readonly KubeObject[] {
  const known = new Set(claims.map(({ metadata }) => metadata.name));
  const wanted = members
    .filter(({ kind }) => kind !== "witness")
    .flatMap((member) =>
      buildExtraClaims(resolveClusterForGroup(cluster, member.group, member.ordinal), member.name),
    );
  return wanted.filter(({ metadata }) => !known.has(metadata.name));
}

function buildExtraClaims(
  { metadata, spec }: DefaultedCluster,
  instance: string,
): readonly TypedKubeObject<V1PersistentVolumeClaim>[] {
  return listExtraVolumes(spec.storage).map(({ name, size, storageClass }) => ({
    ...PVC_TYPE,
    metadata: {
      name: resourceNames.extraVolume(instance, name),
      namespace: metadata.namespace,
      labels: buildClaimLabels(metadata.name, instance),
    },
    spec: {
      accessModes: [...spec.storage.accessModes],
      resources: { requests: { storage: canonicaliseQuantity(size) } },
      ...(storageClass !== undefined && { storageClassName: storageClass }),
    },
  }));
}

const buildClaimLabels = (cluster: string, instance: string): Record<string, string> => ({
  ...buildClusterLabels(cluster, COMPONENT),
  [LABEL.member]: instance,
});

/** Used when an instance is removed together with its volumes. */
export async function deleteExtraClaims(
  kube: Pick<KubeClient, "list" | "delete">,
  { metadata: { name, namespace } }: Pick<DefaultedCluster, "metadata">,
  instance: string,
): Promise<void> {
  const found = await kube.list<KubeObject>({
    ...PVC_TYPE,
    namespace,
    labels: buildClaimLabels(name, instance),
  });
  await Promise.all(
    found.map(({ metadata }) => kube.delete({ ...PVC_TYPE, namespace, name: metadata.name }, metadata.uid)),
  );
}
