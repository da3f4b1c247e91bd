/** Refers to and lists the Kubernetes objects that make up a cluster's instances. */
import { LABEL } from "../../../api/kinds/labels";
import { resourceNames } from "../../../api/kinds/names";
import type { KubeObject, KubeObjectRef, StatefulSet } from "../../../lib/kube/objects";
import type { KubeClient } from "../../../lib/kube/port";

export const POD_TYPE = { apiVersion: "v1", kind: "Pod" } as const;
export const PVC_TYPE = { apiVersion: "v1", kind: "PersistentVolumeClaim" } as const;
const STATEFULSET_TYPE = { apiVersion: "apps/v1", kind: "StatefulSet" } as const;

type ClusterName = Pick<KubeObjectRef, "name" | "namespace">;

export const getStatefulSetRef = (namespace: string, instance: string): KubeObjectRef => ({
  ...STATEFULSET_TYPE,
  namespace,
  name: instance,
});

export const getInstancePodRef = (namespace: string, instance: string): KubeObjectRef => ({
  ...POD_TYPE,
  namespace,
  name: resourceNames.pod(instance),
});

export const getDataClaimRef = (namespace: string, instance: string): KubeObjectRef => ({
  ...PVC_TYPE,
  namespace,
  name: resourceNames.dataVolume(instance),
});

export function listInstanceStatefulSets<T extends KubeObject = StatefulSet>(
  kube: Pick<KubeClient, "list">,
  { name, namespace }: ClusterName,
): Promise<T[]> {
  const labels = { [LABEL.cluster]: name, [LABEL.component]: "instance" };
  return kube.list<T>({ ...STATEFULSET_TYPE, namespace, labels });
}

export const listClusterClaims = <T extends KubeObject>(
  kube: Pick<KubeClient, "list">,
  { name, namespace }: ClusterName,
): Promise<T[]> => kube.list<T>({ ...PVC_TYPE, namespace, labels: { [LABEL.cluster]: name } });
