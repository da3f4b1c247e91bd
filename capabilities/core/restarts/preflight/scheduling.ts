/** Reads the nodes, volumes and pods that determine whether a replacement pod can be scheduled. */
import type { V1Container, V1PersistentVolume, V1PersistentVolumeClaim } from "@kubernetes/client-node";
import { LABEL } from "../../../../api/kinds/labels";
import { unlessForbidden } from "../../../../lib/kube/errors";
import type { TypedKubeObject, KubeObject } from "../../../../lib/kube/objects";
import type { ReconcileContext } from "../../reconciler/context";
import { filterNodes, findShortage, listRequests, type KubeNode, type Mismatch } from "./nodeFit";
import {
  findPendingResize,
  getAllocatedSpec,
  sumResource,
  type PodWithSpec,
  type Replacement,
} from "../../reconciler/preflight/replacement";
import { TRIAL_COMPONENT } from "./trialPod";

type Reader = Pick<ReconcileContext, "kube" | "namespace">;

/** Reading a node's load takes one request. If more candidates remain, one of them is assumed to have room. */
const MAX_NODES_READ = 20;
const PODS = { apiVersion: "v1", kind: "Pod", trim: trimPod };

export const listNodes = (kube: Reader["kube"]): Promise<KubeNode[]> =>
  kube.list<KubeNode>({ apiVersion: "v1", kind: "Node", trim: trimNode });

/** `claims` are those whose volumes the new pod keeps. Returns "unknown" if the nodes cannot be listed. */
export async function checkScheduling(
  context: Reader,
  replacement: Replacement,
  claims: readonly string[],
): Promise<Mismatch | "fits" | "unknown"> {
  const { kube, namespace } = context;
  const { current, next } = replacement;
  const nodes = await unlessForbidden(listNodes(kube));
  if (!nodes || nodes.length === 0) return findRefusedResize(replacement) ?? "unknown";
  const neighbours = (await kube.list<PodWithSpec>({ ...PODS, namespace })).filter((pod) =>
    outlasts(pod, current),
  );
  const volumes = await Promise.all(claims.map((claim) => readVolumeAffinity(context, claim)));
  const candidates = filterNodes({ pod: next, nodes, neighbours, volumes });
  if (!Array.isArray(candidates)) return candidates;
  return checkFreeCapacity(context, replacement, { candidates, neighbours });
}

async function checkFreeCapacity(
  { kube }: Reader,
  replacement: Replacement,
  { candidates, neighbours }: { readonly candidates: KubeNode[]; readonly neighbours: PodWithSpec[] },
): Promise<Mismatch | "fits"> {
  const { current, next } = replacement;
  const mayStay = candidates.some(({ metadata }) => metadata.name === current.spec.nodeName);
  if ((mayStay && !needsMore(replacement)) || candidates.length > MAX_NODES_READ) return "fits";
  let shortage: Mismatch | undefined;
  for (const node of candidates) {
    const { name } = node.metadata;
    const pods = await unlessForbidden(
      kube.list<PodWithSpec>({ ...PODS, fields: { "spec.nodeName": name } }),
    );
    const residents = (pods ?? neighbours).filter(
      (pod) => outlasts(pod, current) && pod.spec.nodeName === name,
    );
    shortage = findShortage(next, node, residents);
    if (!pods && name === current.spec.nodeName) shortage ??= findRefusedResize(replacement);
    if (!shortage) break;
  }
  return shortage ?? "fits";
}

/** Whether a pod still occupies its node after `replaced` has been deleted. */
const outlasts = ({ metadata, status }: PodWithSpec, replaced: PodWithSpec): boolean =>
  metadata.uid !== replaced.metadata.uid &&
  metadata.labels?.[LABEL.component] !== TRIAL_COMPONENT &&
  !["Succeeded", "Failed"].includes(status?.phase ?? "");

function needsMore({ current, next }: Replacement): boolean {
  const allocated = getAllocatedSpec(current);
  return listRequests(next).some(
    ({ resource, nanos }) => nanos > sumResource(allocated, "requests", resource),
  );
}

/** Without cluster-wide permissions, the kubelet's response to a resize is the only evidence of a full node. */
function findRefusedResize(replacement: Replacement): Mismatch | undefined {
  const resize = findPendingResize(replacement.current);
  if (!resize || !needsMore(replacement)) return undefined;
  return {
    field: "resources",
    cause: `the node has no room for the new size (${resize.message ?? resize.reason})`,
  };
}

export async function readVolumeAffinity({ kube, namespace }: Reader, claim: string) {
  const claimRef = { apiVersion: "v1", kind: "PersistentVolumeClaim", namespace, name: claim };
  const stored = await kube.get<TypedKubeObject<V1PersistentVolumeClaim>>(claimRef);
  const name = stored?.spec?.volumeName;
  if (name === undefined || stored?.metadata.deletionTimestamp !== undefined) return { claim };
  const volumeRef = { apiVersion: "v1", kind: "PersistentVolume", name };
  const volume = await unlessForbidden(kube.get<TypedKubeObject<V1PersistentVolume>>(volumeRef));
  return { claim, affinity: volume?.spec?.nodeAffinity?.required };
}

function trimNode(object: KubeObject): KubeNode {
  const { apiVersion, kind, metadata, spec, status } = object as KubeNode;
  const { name, labels } = metadata;
  const conditions = status?.conditions?.filter(({ type }) => type === "Ready");
  return {
    apiVersion,
    kind,
    metadata: { name, labels },
    spec,
    status: { allocatable: status?.allocatable, conditions },
  };
}

function trimPod(object: KubeObject): PodWithSpec {
  const pod = object as PodWithSpec;
  const { name, namespace, uid, labels } = pod.metadata;
  const { nodeName, priority, overhead, containers, initContainers = [] } = getAllocatedSpec(pod);
  return {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name, namespace, uid, labels },
    spec: {
      nodeName,
      priority,
      overhead,
      containers: containers.map(trimContainer),
      initContainers: initContainers.map(trimContainer),
    },
    status: { phase: pod.status?.phase },
  };
}

const trimContainer = ({ name, resources, restartPolicy }: V1Container): V1Container => ({
  name,
  resources,
  restartPolicy,
});
