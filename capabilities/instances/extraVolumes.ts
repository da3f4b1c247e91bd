/**
 * The claims for `spec.storage.extra`. They are created directly, because a StatefulSet's claim templates are
 * immutable and these volumes hold nothing that a pod needs in order to start. Each is created once, before
 * its pod, and afterwards only expanded (storage/). A claim that is removed from the spec is kept.
 */
import type { V1PersistentVolumeClaim } from "@kubernetes/client-node";
import { clusterLabels, LABEL } from "../../api/kinds/labels";
import type { SpecMember } from "../../api/kinds/members";
import { names } from "../../api/kinds/names";
import { canonicalQuantity } from "../../api/kinds/quantity";
import { extraVolumes } from "../../api/plan/extraVolumes";
import { groupCluster, type Cluster } from "../cluster/cluster";
import { writable, type PodVolumes } from "../cluster/pods/volumes";
import type { Built, KubeObject } from "../../kube/objects";
import type { Kube } from "../../kube/port";

const CLAIM = { apiVersion: "v1", kind: "PersistentVolumeClaim" } as const;
const COMPONENT = "extra";

/** A witness writes no logs, so it has no extra volumes. */
export function extraFolders({ spec }: Cluster, { name: instance, kind }: SpecMember): readonly PodVolumes[] {
  if (kind === "witness") return [];
  return extraVolumes(spec.storage).map(({ name, mountPath }) => {
    const persistentVolumeClaim = { claimName: names.extraVolume(instance, name) };
    return writable({ name, persistentVolumeClaim }, mountPath);
  });
}

export function missingClaims(
  cluster: Cluster,
  members: readonly SpecMember[],
  claims: readonly KubeObject[],
): readonly KubeObject[] {
  const known = new Set(claims.map(({ metadata }) => metadata.name));
  const wanted = members
    .filter(({ kind }) => kind !== "witness")
    .flatMap((member) => claimsOf(groupCluster(cluster, member.group, member.ordinal), member.name));
  return wanted.filter(({ metadata }) => !known.has(metadata.name));
}

function claimsOf({ metadata, spec }: Cluster, instance: string): readonly Built<V1PersistentVolumeClaim>[] {
  return extraVolumes(spec.storage).map(({ name, size, storageClass }) => ({
    ...CLAIM,
    metadata: {
      name: names.extraVolume(instance, name),
      namespace: metadata.namespace,
      labels: labelsOf(metadata.name, instance),
    },
    spec: {
      accessModes: [...spec.storage.accessModes],
      resources: { requests: { storage: canonicalQuantity(size) } },
      ...(storageClass !== undefined && { storageClassName: storageClass }),
    },
  }));
}

const labelsOf = (cluster: string, instance: string): Record<string, string> => ({
  ...clusterLabels(cluster, COMPONENT),
  [LABEL.member]: instance,
});

/** Used when an instance is removed together with its volumes. */
export async function deleteExtraClaims(
  kube: Pick<Kube, "list" | "delete">,
  { metadata: { name, namespace } }: Pick<Cluster, "metadata">,
  instance: string,
): Promise<void> {
  const found = await kube.list<KubeObject>({ ...CLAIM, namespace, labels: labelsOf(name, instance) });
  await Promise.all(
    found.map(({ metadata }) => kube.delete({ ...CLAIM, namespace, name: metadata.name }, metadata.uid)),
  );
}
