/** Inspects the Kubernetes cluster without changing it. */
import { formatCount } from "../../../utils/formatCount";
import type { V1Node, V1StorageClass } from "@kubernetes/client-node";
import type { KubeObject, Pod } from "../../../lib/kube/objects";
import type { CliKubeClient } from "../../plugin/framework/command";
import {
  computePodRequests,
  findCapacityProblem,
  parseCpuAndMemory,
  subtractCapacity,
  type CpuAndMemory,
} from "./capacity";
import {
  QUICKSTART_NAMESPACE,
  QUICKSTART_NAMESPACE_LABEL,
  type KubernetesClusterInfo,
  type KubernetesNodeInfo,
} from "./checks";

const DEFAULT_CLASS = /^storageclass\.(beta\.)?kubernetes\.io\/is-default-class$/;

export async function inspectKubernetesCluster(api: CliKubeClient): Promise<KubernetesClusterInfo> {
  const [version, apis, nodes, classes, drivers, namespace] = await Promise.all([
    api.read("/version") as Promise<{ readonly gitVersion?: string }>,
    api.read("/apis") as Promise<{ readonly groups?: readonly { readonly name: string }[] }>,
    api.list<V1Node & KubeObject>({ apiVersion: "v1", kind: "Node" }),
    api.list<V1StorageClass & KubeObject>({ apiVersion: "storage.k8s.io/v1", kind: "StorageClass" }),
    api.list<KubeObject>({ apiVersion: "storage.k8s.io/v1", kind: "CSIDriver" }),
    api.get({ apiVersion: "v1", kind: "Namespace", name: QUICKSTART_NAMESPACE }),
  ]);
  return {
    version: version.gitVersion ?? "",
    isOpenShift: apis.groups?.some(({ name }) => name === "security.openshift.io") ?? false,
    nodes: nodes.map(readNodeInfo),
    storageClasses: classes.map(({ metadata: { name, annotations = {} }, provisioner }) => ({
      name,
      provisioner,
      isDefault: Object.entries(annotations).some(([key, is]) => DEFAULT_CLASS.test(key) && is === "true"),
    })),
    csiDrivers: drivers.map(({ metadata }) => metadata.name),
    ...(namespace && {
      namespace: { isFromQuickstart: namespace.metadata.labels?.[QUICKSTART_NAMESPACE_LABEL] === "true" },
    }),
  };
}

/**
 * Returns why the quickstart's pods cannot be scheduled, if so. It reads one node's pods at a time and stops
 * as soon as there is room, so that a large cluster is not listed in full.
 */
export async function checkNodeCapacity(
  api: CliKubeClient,
  nodes: readonly KubernetesNodeInfo[],
  isInstalled: boolean,
): Promise<string | undefined> {
  const free = new Map<string, CpuAndMemory>();
  for (const { name, allocatable } of nodes.filter(({ isSchedulable }) => isSchedulable)) {
    const pods = await api.list<Pod>({ apiVersion: "v1", kind: "Pod", fields: { "spec.nodeName": name } });
    const requests = pods.flatMap(({ metadata, spec, status }) => {
      const hasEnded = status?.phase === "Succeeded" || status?.phase === "Failed";
      // The pods of an earlier quickstart are reused.
      return spec && !hasEnded && metadata.namespace !== QUICKSTART_NAMESPACE
        ? [computePodRequests(spec)]
        : [];
    });
    free.set(name, requests.reduce(subtractCapacity, allocatable));
    if (findCapacityProblem(free, isInstalled) === undefined) break;
  }
  return findCapacityProblem(free, isInstalled);
}

function readNodeInfo({ metadata, spec, status }: V1Node & KubeObject): KubernetesNodeInfo {
  const { operatingSystem, architecture } = status?.nodeInfo ?? {};
  const isTainted = spec?.taints?.some(({ effect }) => effect !== "PreferNoSchedule") ?? false;
  return {
    name: metadata.name,
    platform: `${operatingSystem}/${architecture}`,
    allocatable: parseCpuAndMemory(status?.allocatable),
    isSchedulable: spec?.unschedulable !== true && !isTainted,
  };
}

/** "Kubernetes v1.33.1, 3 nodes" */
export const describeKubernetesNodes = ({ version, nodes }: KubernetesClusterInfo): string =>
  `Kubernetes ${version}, ${formatCount(nodes.filter(({ isSchedulable }) => isSchedulable).length, "node")}`;

/** "Kubernetes v1.33.1, 3 nodes, StorageClass standard" */
export function describeKubernetesCluster(facts: KubernetesClusterInfo): string {
  const storage = facts.storageClasses.find(({ isDefault }) => isDefault)?.name;
  return `${describeKubernetesNodes(facts)}, StorageClass ${storage}`;
}
