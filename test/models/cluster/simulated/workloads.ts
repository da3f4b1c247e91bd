/** Simulates Kubernetes' controllers for StatefulSets, Deployments, DaemonSets and volumes. Jobs are in restores/jobs.ts. */
import type { KubeObject, Pod, StatefulSet } from "../../../../lib/kube/objects";
import { KubeError } from "../../../../lib/kube/port";
import { merge } from "../../../kit/controller/mergePatch";
import { EXISTING } from "../values";
import { NAMESPACE, type ValidatingKube } from "./apiServer";
import { recordWarning, runPod } from "./kubelet";
import { listClaimNames, schedulePod } from "./scheduler";
import type { Claim } from "./validation";

export const STORAGE_CLASSES = EXISTING.storageClasses.map((name, index) => ({
  apiVersion: "storage.k8s.io/v1",
  kind: "StorageClass",
  metadata: { name, annotations: { "storageclass.kubernetes.io/is-default-class": String(index === 0) } },
  provisioner: "disks.example.com",
  volumeBindingMode: "WaitForFirstConsumer",
  reclaimPolicy: "Delete",
  allowVolumeExpansion: index === 0,
}));

/** Pods that were ready and unchanged when their kubelet last looked at them. */
const steadyPods = new WeakSet<KubeObject>();

/** A new pod starts one call after it was created, so that the controller sees it pending. */
export function advanceKubernetes(server: ValidatingKube): void {
  server.collectGarbage();
  runKubelets(server);
  for (const claim of server.all<Claim>("PersistentVolumeClaim")) syncClaim(server, claim);
  for (const set of server.all<StatefulSet>("StatefulSet")) syncStatefulSet(server, set);
  for (const pod of server.all<Pod>("Pod")) if (pod.spec?.nodeName === undefined) schedulePod(server, pod);
  for (const deployment of server.all<StatefulSet>("Deployment")) {
    const replicas = deployment.spec?.replicas;
    const observedGeneration = deployment.metadata.generation;
    server.update(deployment, {
      status: {
        observedGeneration,
        replicas,
        readyReplicas: replicas,
        availableReplicas: replicas,
        updatedReplicas: replicas,
      },
    });
  }
  for (const daemonSet of server.all("DaemonSet")) {
    const nodes = server.all("Node").length;
    const observedGeneration = daemonSet.metadata.generation;
    server.update(daemonSet, {
      status: { observedGeneration, desiredNumberScheduled: nodes, numberReady: nodes },
    });
  }
}

function syncClaim(server: ValidatingKube, claim: Claim): void {
  const { metadata, spec, status } = claim;
  const usesClaim = (pod: Pod) =>
    pod.spec?.nodeName !== undefined && listClaimNames(pod).includes(metadata.name);
  const isReleased = metadata.deletionTimestamp !== undefined && !server.all<Pod>("Pod").some(usesClaim);
  server.update(claim, {
    metadata: { finalizers: isReleased ? [] : ["kubernetes.io/pvc-protection"] },
    spec: { storageClassName: spec?.storageClassName ?? EXISTING.storageClasses[0] },
    status: status?.phase === "Bound" ? { capacity: spec?.resources?.requests } : { phase: "Pending" },
  });
}

export const buildOwnerReferences = ({ apiVersion, kind, metadata: { name, uid } }: KubeObject) => [
  { apiVersion, kind, name, uid },
];

/** Returns the pod's volume, or undefined while the previous claim is being deleted. */
function ensureClaim(server: ValidatingKube, set: StatefulSet, template: Claim) {
  const { selector, persistentVolumeClaimRetentionPolicy } = set.spec!;
  const claimName = `${template.metadata.name}-${set.metadata.name}-0`;
  const metadata = { name: claimName, namespace: NAMESPACE, labels: selector.matchLabels };
  const existing = server.findByName<Claim>("PersistentVolumeClaim", claimName);
  if (existing?.metadata.deletionTimestamp !== undefined) return undefined;
  const claim = existing ?? merge(template, { apiVersion: "v1", kind: "PersistentVolumeClaim", metadata });
  const isOwned = persistentVolumeClaimRetentionPolicy?.whenDeleted === "Delete";
  const stored = server.update(claim, {
    metadata: { ownerReferences: isOwned ? buildOwnerReferences(set) : null },
  });
  if (!existing) syncClaim(server, stored);
  return { name: template.metadata.name, persistentVolumeClaim: { claimName } };
}

function syncStatefulSet(server: ValidatingKube, set: StatefulSet): void {
  const { replicas, template, volumeClaimTemplates = [] } = set.spec!;
  const name = `${set.metadata.name}-0`;
  const ownerReferences = buildOwnerReferences(set);
  const pod = server.findByName<Pod>("Pod", name);
  server.update(set, { status: { observedGeneration: set.metadata.generation } });
  if (replicas === 0) return pod && server.remove(pod);
  const claimed = volumeClaimTemplates.map((claim) => ensureClaim(server, set, claim as Claim));
  if (claimed.includes(undefined)) return;
  const volumes = [...claimed, ...(template.spec?.volumes ?? [])];
  if (pod) return void server.update(pod, { metadata: { ownerReferences } });
  try {
    const metadata = { name, namespace: NAMESPACE, ownerReferences };
    server.write(
      merge(template as Pod, {
        apiVersion: "v1",
        kind: "Pod",
        metadata,
        spec: { volumes },
        status: { phase: "Pending" },
      }),
    );
  } catch (error) {
    if (!(error instanceof KubeError)) throw error;
    recordWarning(server, set, "FailedCreate", `create Pod ${name} failed error: ${error.reason}`);
  }
}

export const isJobPod = ({ metadata }: Pod): boolean => metadata.ownerReferences?.[0]?.kind === "Job";

function runKubelets(server: ValidatingKube): void {
  for (const pod of server.all<Pod>("Pod")) {
    if (pod.spec?.nodeName === undefined || steadyPods.has(pod) || isJobPod(pod)) continue;
    runPod(server, pod);
    if (
      pod.status?.containerStatuses?.every(({ ready }) => ready) &&
      server.findByName("Pod", pod.metadata.name) === pod
    )
      steadyPods.add(pod);
  }
}
