/**
 * Each member has its own single-replica StatefulSet, so that it can be removed, rebuilt or restarted
 * independently.
 */
import type { V1PersistentVolumeClaim } from "@kubernetes/client-node";
import { ANNOTATION } from "../../api/kinds/labels";
import { names } from "../../api/kinds/names";
import { isInPods } from "../../api/kinds/podData";
import { dataClaim, isTemplateBehind } from "../cluster/dataClaim";
import { ownerOf, type StatefulSet } from "../../kube/objects";
import { keepsData } from "../cluster/protection";
import { answeredRestart } from "./rolloutRestart";
import { instanceSelector, memberLabels, podTemplate, type InstanceInput } from "./pod";

/**
 * Preserves the annotations for populating the volume (operations/filling.ts) and resizing the pod
 * (cluster/podResize.ts).
 */
function notesOn(existing: StatefulSet | undefined): Record<string, string> {
  const { annotations = {} } = existing?.metadata ?? {};
  const kept: readonly string[] = [ANNOTATION.fillFrom, ANNOTATION.resize];
  return Object.fromEntries(Object.entries(annotations).filter(([name]) => kept.includes(name)));
}

function claimOf(
  { cluster, member }: InstanceInput,
  existing: StatefulSet | undefined,
): V1PersistentVolumeClaim {
  const claim = existing?.spec?.volumeClaimTemplates?.[0];
  return dataClaim(cluster, { isEmpty: member.kind === "witness", ...(claim && { existing: claim }) });
}

/**
 * Keeps the claim template of `existing`, because Kubernetes rejects changes to it. A volume is expanded
 * through its claim, and the StatefulSet is then recreated with a new template (storage/template.ts).
 */
export function statefulSet(input: InstanceInput, existing?: StatefulSet): StatefulSet {
  const { cluster, member } = input;
  const { name } = member;
  const c = cluster.metadata.name;
  // A StatefulSet that is about to be recreated must not delete its volume.
  const isLeaving =
    existing !== undefined && member.kind !== "witness" && isTemplateBehind(existing, cluster);
  const volumes = keepsData(cluster) || isLeaving ? "Retain" : "Delete";
  return {
    apiVersion: "apps/v1",
    kind: "StatefulSet",
    metadata: {
      name,
      namespace: cluster.metadata.namespace,
      labels: memberLabels(c, member),
      annotations: { [ANNOTATION.restartedAt]: answeredRestart(existing), ...notesOn(existing) },
      ownerReferences: [ownerOf(cluster)],
    },
    spec: {
      replicas: input.replicas ?? 1,
      serviceName: names.instancesService(c),
      selector: { matchLabels: instanceSelector(c, name) },
      // The controller decides the restart order, so Kubernetes must never restart a primary on its own.
      updateStrategy: { type: "OnDelete" },
      revisionHistoryLimit: 2,
      persistentVolumeClaimRetentionPolicy: { whenDeleted: volumes, whenScaled: "Retain" },
      template: podTemplate(input),
      ...(!isInPods(cluster.spec) && { volumeClaimTemplates: [claimOf(input, existing)] }),
    },
  };
}
