/**
 * Proves that a StorageClass provisions volumes before an instance depends on it (ADR 0051). The scheduler assigns
 * a node to a pod only when all of its claims are bound, so a trial pod needs to mount nothing.
 */
import type { V1PersistentVolumeClaimSpec, V1PodSpec } from "@kubernetes/client-node";
import { ANNOTATION, LABEL, buildClusterLabels } from "../../../api/kinds/labels";
import { resourceNames } from "../../../api/kinds/names";
import { parseQuantity } from "../../../api/kinds/quantity";
import { toCanonicalJson } from "../../../api/kinds/sortedJson";
import type { Pod } from "../../../lib/kube/objects";
import { resolveClusterForMember } from "../../core/cluster/cluster";
import type { ObservedInstance, StatefulSetUpdate } from "../../core/cluster/instance";
import { findQuotaShortage } from "../../core/cluster/volumes/resourceQuota";
import {
  buildDataVolumeRequest,
  findStorageClass,
  getClaimCharge,
  getCreationMs,
  readStorageEnvironment,
  type StorageEnvironment,
} from "../../core/cluster/volumes/volumeProvisioning";
import type { ReconcileContext } from "../../core/reconciler/context";
import { toNanos, type PodWithSpec, type PreflightHold } from "../../core/reconciler/preflight/replacement";
import { deleteTrialPods, ensureTrial, listTrialPods } from "../../core/restarts/preflight/trial";
import { buildNodeTerm, buildTrialPod, TRIAL_COMPONENT } from "../../core/restarts/preflight/trialPod";
import type { VolumeClaim } from "./volume";

/** A claim that is still unbound after this time needs attention. */
export const PROVISIONING_TIMEOUT_MS = 300_000;

const VOLUME_TRIAL = "volume-trial";

/** Returns undefined once a volume like the instance's next one has been provisioned, or if no trial applies. */
export async function tryDataVolume(
  context: ReconcileContext,
  instance: ObservedInstance,
  spec: V1PersistentVolumeClaimSpec = {},
): Promise<PreflightHold | undefined> {
  const { kube, cluster, now, namespace } = context;
  if (cluster.spec.update.preflight === "none") return undefined;
  const environment = await readStorageEnvironment(kube, cluster);
  if (!needsTrial(spec, environment)) return undefined;
  const hasStarted = (await listTrialPods(context, VOLUME_TRIAL)).length > 0;
  if (!hasStarted && !hasQuotaForTrial(spec, environment)) return undefined;
  const trial = await ensureVolumePod(context, instance, {
    suffix: VOLUME_TRIAL,
    component: VOLUME_TRIAL,
    revision: toCanonicalJson(spec) ?? "",
    // Kubernetes deletes the claim of an ephemeral volume together with its pod.
    spec: { volumes: [{ name: "data", ephemeral: { volumeClaimTemplate: { spec } } }] },
  });
  const waitsFor = `a trial volume of StorageClass ${spec.storageClassName}`;
  if (trial === "running") return { waitsFor };
  if (trial === "skipped" || trial.spec?.nodeName !== undefined) return undefined;
  if (now.getTime() - getCreationMs(trial) < PROVISIONING_TIMEOUT_MS) return { waitsFor };
  const { field } = buildDataVolumeRequest(cluster, instance);
  const { name } = trial.metadata;
  return {
    waitsFor,
    problem: `${field}: StorageClass ${spec.storageClassName} has not provisioned a trial volume. Correct the class or size, or revert the change. For the cause, run: kubectl describe pod/${name} pvc/${name}-data -n ${namespace}`,
  };
}

/** A trial must neither use up a static volume nor leave a disk behind. A class that is in use needs none. */
function needsTrial(
  { storageClassName }: V1PersistentVolumeClaimSpec,
  environment: StorageEnvironment,
): boolean {
  if (storageClassName === undefined) return false;
  const { reclaimPolicy, provisioner } = findStorageClass(storageClassName, environment) ?? {};
  return (
    reclaimPolicy === "Delete" &&
    provisioner !== "kubernetes.io/no-provisioner" &&
    !environment.claims.some(
      ({ spec, status }) => spec?.storageClassName === storageClassName && status?.phase === "Bound",
    )
  );
}

/** The trial volume may still exist when the real one is created. */
function hasQuotaForTrial(spec: V1PersistentVolumeClaimSpec, { quotas }: StorageEnvironment): boolean {
  const bytes = parseQuantity(spec.resources?.requests?.["storage"] ?? "0");
  return findQuotaShortage(quotas, getClaimCharge(spec.storageClassName, bytes, 2)) === undefined;
}

/** Deletes every trial volume, except that of the instance that moves next. */
export function deleteVolumeTrials(
  context: ReconcileContext,
  next: ObservedInstance | undefined,
): Promise<void> {
  const others = context.members.all.filter((instance) => instance !== next);
  return deleteTrialPods(
    context,
    others.map(({ name }) => resourceNames.pod(name)),
    VOLUME_TRIAL,
  );
}

/**
 * Gives a WaitForFirstConsumer claim a consumer on the instance's node, where its data volume can be attached too.
 * Returns false if the claim has to wait for the instance's next pod.
 */
export async function bindExtraClaim(
  context: ReconcileContext,
  instance: ObservedInstance,
  { metadata }: VolumeClaim,
): Promise<boolean> {
  const [node, update] = [instance.pod?.node, instance.target?.pendingUpdate];
  if (node === undefined || !update || mayChangeNode(update)) return false;
  const required = { nodeSelectorTerms: [buildNodeTerm(node)] };
  const trial = await ensureVolumePod(context, instance, {
    suffix: `bind-${metadata.name}`,
    component: TRIAL_COMPONENT,
    revision: metadata.uid ?? "",
    spec: {
      volumes: [{ name: "extra", persistentVolumeClaim: { claimName: metadata.name } }],
      affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: required } },
    },
  });
  return trial !== "skipped";
}

function mayChangeNode({ stored, desired }: StatefulSetUpdate): boolean {
  const [current, next] = [stored, desired].map(({ spec }) => {
    const { nodeSelector = {}, affinity = {}, tolerations = [], containers = [] } = spec?.template.spec ?? {};
    const { cpu = "0", memory = "0" } = containers[0]?.resources?.requests ?? {};
    return toCanonicalJson([
      nodeSelector,
      affinity,
      tolerations,
      [cpu, memory].map((amount) => String(toNanos(amount))),
    ]);
  });
  return current !== next;
}

interface VolumePod {
  readonly suffix: string;
  readonly component: string;
  /** The pod is recreated when this changes. */
  readonly revision: string;
  readonly spec: Partial<V1PodSpec>;
}

/** The pod has the image and settings of the running one, so that only its volume is in question. */
async function ensureVolumePod(
  context: ReconcileContext,
  instance: ObservedInstance,
  { suffix, component, revision, spec }: VolumePod,
): Promise<Pod | "running" | "skipped"> {
  const { kube, namespace, cluster } = context;
  const name = resourceNames.pod(instance.name);
  const current = await kube.get<PodWithSpec>({ apiVersion: "v1", kind: "Pod", namespace, name });
  if (current?.spec.nodeName === undefined) return "skipped";
  const { labels, annotations } = resolveClusterForMember(cluster, instance).spec.pod;
  const containers = current.spec.containers.filter((container) => container.name === "mysql");
  const next = {
    ...current,
    metadata: { name, labels: { ...labels, ...buildClusterLabels(context.name, "instance") }, annotations },
    spec: { ...current.spec, containers, initContainers: [] },
  };
  const base = buildTrialPod({ current, next });
  const metadata = {
    ...base.metadata,
    name: `${name}-${suffix}`,
    labels: { ...base.metadata.labels, [LABEL.component]: component },
    annotations: { ...base.metadata.annotations, [ANNOTATION.revision]: revision },
  };
  return ensureTrial(context, { ...base, metadata, spec: { ...base.spec, ...spec } }, next);
}
