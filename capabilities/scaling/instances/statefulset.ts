/**
 * Each member has its own single-replica StatefulSet, so that it can be removed, rebuilt or restarted
 * independently.
 */
import type { V1PersistentVolumeClaim } from "@kubernetes/client-node";
import { ANNOTATION } from "../../../api/kinds/labels";
import { resourceNames } from "../../../api/kinds/names";
import { usesEphemeralStorage } from "../../../api/kinds/ephemeralStorage";
import { buildDataClaimTemplate, isClaimTemplateOutdated } from "../../core/cluster/volumes/dataClaim";
import { buildClusterOwnerReference, type StatefulSet } from "../../../lib/kube/objects";
import { shouldOrphanData } from "../../core/cluster/lifecycle/deletionProtection";
import { buildInstanceSelector, buildMemberLabels, buildMemberPodTemplate, type MemberPodInput } from "./pod";

/**
 * Preserves the annotations for populating the volume (operations/volumeRefill.ts) and resizing the pod
 * (pods/podResize.ts).
 */
function pickPreservedAnnotations(existing: StatefulSet | undefined): Record<string, string> {
  const { annotations = {} } = existing?.metadata ?? {};
  const kept: readonly string[] = [ANNOTATION.populateFrom, ANNOTATION.resize];
  return Object.fromEntries(Object.entries(annotations).filter(([name]) => kept.includes(name)));
}

function buildClaimTemplate(
  { cluster, member }: MemberPodInput,
  existing: StatefulSet | undefined,
): V1PersistentVolumeClaim {
  const claim = existing?.spec?.volumeClaimTemplates?.[0];
  return buildDataClaimTemplate(cluster, {
    isEmpty: member.kind === "witness",
    ...(claim && { existing: claim }),
  });
}

/**
 * Keeps the claim template of `existing`, because Kubernetes rejects changes to it. A volume is expanded
 * through its claim, and the StatefulSet is then recreated with a new template (storage/template.ts).
 */
export function buildStatefulSet(input: MemberPodInput, existing?: StatefulSet): StatefulSet {
  const { cluster, member } = input;
  const { name } = member;
  const clusterName = cluster.metadata.name;
  // A StatefulSet that is about to be recreated must not delete its volume.
  const willBeRecreated =
    existing !== undefined && member.kind !== "witness" && isClaimTemplateOutdated(existing, cluster);
  const volumes = shouldOrphanData(cluster) || willBeRecreated ? "Retain" : "Delete";
  return {
    apiVersion: "apps/v1",
    kind: "StatefulSet",
    metadata: {
      name,
      namespace: cluster.metadata.namespace,
      labels: buildMemberLabels(clusterName, member),
      annotations: pickPreservedAnnotations(existing),
      ownerReferences: [buildClusterOwnerReference(cluster)],
    },
    spec: {
      replicas: input.replicas ?? 1,
      serviceName: resourceNames.instancesService(clusterName),
      selector: { matchLabels: buildInstanceSelector(clusterName, name) },
      // The controller decides the restart order, so Kubernetes must never restart a primary on its own.
      updateStrategy: { type: "OnDelete" },
      revisionHistoryLimit: 2,
      persistentVolumeClaimRetentionPolicy: { whenDeleted: volumes, whenScaled: "Retain" },
      template: buildMemberPodTemplate(input),
      ...(!usesEphemeralStorage(cluster.spec) && {
        volumeClaimTemplates: [buildClaimTemplate(input, existing)],
      }),
    },
  };
}
