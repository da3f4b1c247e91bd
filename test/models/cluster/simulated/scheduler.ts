/** Simulates the scheduler of a cluster with three nodes. */
import type { V1PodAffinityTerm, V1PodSpec } from "@kubernetes/client-node";
import { isNodeReady, type KubeNode } from "../../../../capabilities/core/restarts/preflight/nodeFit";
import type { KubeObject, Pod } from "../../../../lib/kube/objects";
import type { Fields } from "../schema";
import type { ValidatingKube } from "./apiServer";
import { listContainers, toAmount, type Claim } from "./validation";

const ALLOCATABLE = { cpu: "8", memory: "24Gi", "ephemeral-storage": "100Gi", pods: "110" };
const SELECTED_NODE = "volume.kubernetes.io/selected-node";

export const buildNode = (zone: string): KubeObject & Fields => ({
  apiVersion: "v1",
  kind: "Node",
  metadata: {
    name: `node-${zone}`,
    labels: {
      "kubernetes.io/hostname": `node-${zone}`,
      "kubernetes.io/os": "linux",
      "topology.kubernetes.io/zone": zone,
    },
  },
  spec: {},
  status: {
    allocatable: ALLOCATABLE,
    capacity: ALLOCATABLE,
    conditions: [{ type: "Ready", status: "True" }],
  },
});

export const NODES = ["a", "b", "c"].map(buildNode);

export const listClaimNames = ({ spec }: Pod): string[] =>
  (spec?.volumes ?? []).flatMap(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName ?? []);

const hasLabels = ({ metadata }: KubeObject, labels: Fields = {}): boolean =>
  Object.entries(labels).every(([key, value]) => metadata.labels?.[key] === value);

export function findInsufficientResource(spec: V1PodSpec): string | undefined {
  const sumRequests = (name: string) =>
    listContainers(spec).reduce(
      (sum, { resources }) => sum + toAmount(resources?.requests?.[name] ?? resources?.limits?.[name]),
      0,
    );
  return Object.entries(ALLOCATABLE).find(
    ([name, available]) => sumRequests(name) > toAmount(available),
  )?.[0];
}

function findVolumeMismatch(server: ValidatingKube, pod: Pod, node: KubeObject): string | undefined {
  for (const name of listClaimNames(pod)) {
    const claim = server.findByName<Claim>("PersistentVolumeClaim", name);
    if (!claim) return `persistentvolumeclaim "${name}" not found`;
    if (!server.findByName("StorageClass", claim.spec?.storageClassName))
      return "unbound PersistentVolumeClaims";
    if ((claim.metadata.annotations?.[SELECTED_NODE] ?? node.metadata.name) !== node.metadata.name)
      return "volume node affinity conflict";
  }
  return undefined;
}

function findNodeMismatch(pod: Pod, node: KubeObject, neighbours: readonly Pod[]): string | undefined {
  const { affinity, nodeSelector, topologySpreadConstraints = [] } = pod.spec!;
  const { nodeAffinity, podAffinity, podAntiAffinity } = { ...affinity };
  const REQUIRED = "requiredDuringSchedulingIgnoredDuringExecution";
  const labels = node.metadata.labels!;
  const matchesAffinity = nodeAffinity?.[REQUIRED]?.nodeSelectorTerms.some(
    ({ matchExpressions = [], matchFields = [] }) =>
      matchFields.every(({ values }) => values?.includes(node.metadata.name)) &&
      matchExpressions.every(({ key, values }) => values?.includes(labels[key] ?? "") ?? key in labels),
  );
  if (!hasLabels(node, nodeSelector) || matchesAffinity === false)
    return "node affinity or selector mismatch";
  const hasNeighbour = ({ labelSelector, topologyKey }: V1PodAffinityTerm) =>
    topologyKey in labels &&
    neighbours.some(
      (other) =>
        hasLabels(other, labelSelector?.matchLabels) &&
        !labelSelector?.matchExpressions?.some(
          ({ key, operator }) => operator === "DoesNotExist" && other.metadata.labels?.[key] !== undefined,
        ),
    );
  if (podAffinity?.[REQUIRED]?.every(hasNeighbour) === false) return "pod affinity mismatch";
  if (podAntiAffinity?.[REQUIRED]?.some(hasNeighbour)) return "pod anti-affinity mismatch";
  if (
    topologySpreadConstraints.some(
      (one) => one.whenUnsatisfiable === "DoNotSchedule" && !(one.topologyKey in labels),
    )
  )
    return "missing topology label";
  const resource = findInsufficientResource(pod.spec!);
  return resource && `Insufficient ${resource}`;
}

/** Places a pod on the emptiest node that suits it, and binds its claims to that node. */
export function schedulePod(server: ValidatingKube, pod: Pod): void {
  if (pod.spec?.schedulerName !== "default-scheduler") return;
  const nodes = server.all<KubeNode>("Node").filter((node) => isNodeReady(node) && !node.spec?.unschedulable);
  const candidates = nodes
    .map((node) => {
      const neighbours = server.all<Pod>("Pod").filter(({ spec }) => spec?.nodeName === node.metadata.name);
      return {
        name: node.metadata.name,
        load: neighbours.length,
        mismatch: findVolumeMismatch(server, pod, node) ?? findNodeMismatch(pod, node, neighbours),
      };
    })
    .sort((a, b) => a.load - b.load);
  const nodeName = candidates.find(({ mismatch }) => mismatch === undefined)?.name;
  const message = `0/3 nodes are available: ${[...new Set(candidates.map(({ mismatch }) => mismatch))].join(", ")}.`;
  const outcome =
    nodeName === undefined ? { status: "False", reason: "Unschedulable", message } : { status: "True" };
  const conditions = [
    { type: "PodScheduled", lastTransitionTime: pod.metadata.creationTimestamp, ...outcome },
  ];
  server.update(pod, { spec: { nodeName }, status: { phase: "Pending", conditions } });
  if (nodeName === undefined) return;
  for (const name of listClaimNames(pod)) bindClaim(server, name, nodeName);
}

function bindClaim(server: ValidatingKube, name: string, nodeName: string): void {
  const matchExpressions = [{ key: "kubernetes.io/hostname", operator: "In", values: [nodeName] }];
  server.store({
    apiVersion: "v1",
    kind: "PersistentVolume",
    metadata: { name: `volume-${name}` },
    spec: { nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions }] } } },
  });
  server.update(server.findByName("PersistentVolumeClaim", name)!, {
    metadata: { annotations: { [SELECTED_NODE]: nodeName } },
    spec: { volumeName: `volume-${name}` },
    status: { phase: "Bound" },
  });
}
