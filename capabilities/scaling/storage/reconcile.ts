/**
 * Checks every volume and requests the expansions that are due. It does not wait for a rollout, an unhealthy
 * member, a failing reconciler or a paused cluster, because a full disk on the primary is an outage.
 */
import { ANNOTATION } from "../../../api/kinds/labels";
import { WITNESS_GROUP } from "../../../api/kinds/members";
import { canonicaliseQuantity, parseQuantity } from "../../../api/kinds/quantity";
import { hasWaiver } from "../../../api/kinds/waivers";
import { hasFullVolume } from "../../../api/plan/memberAssessment";
import { findPersistentApiRejection } from "../../../lib/kube/errors";
import { isStopRequested, resolveClusterForMember, type DefaultedCluster } from "../../core/cluster/cluster";
import type { ResourceQuota } from "../../core/cluster/volumes/resourceQuota";
import type { StorageClass } from "../../core/cluster/volumes/volumeProvisioning";
import type { ReconcileContext } from "../../core/reconciler/context";
import type { ObservedClusterState, VolumeState } from "../../core/reconciler/observed";
import { PartialReconcileError } from "../../core/loop/runReconcilers";
import { observeVolumes } from "./observe";
import { holdImpossibleReplacements, replaceNextVolume } from "./move";
import { triggerFileSystemResizes } from "./fileSystemResize";
import { applyVolumeExpansionLimits, forbidsExpansion, type VolumeExpansionLimits } from "./expansionLimits";
import { updateVolumeClaimTemplates } from "./template";
import { getSpecSizeToRecord } from "./shrink";
import { isVolumeOnSharedDisk, type VolumeClaim, type ObservedVolume } from "./volume";
import { parseVolumeSizePolicy, type VolumeSizePlan } from "./desiredSize";
import { PVC_TYPE } from "../../core/cluster/objects";

export async function reconcileStorage(context: ReconcileContext): Promise<Partial<ObservedClusterState>> {
  // If the cluster is paused or invalid, or its pods were not observed, only nearly full volumes are
  // expanded.
  const isSuspended = context.observed.instances === undefined;
  const { sizePlans: all, replacedVolumes } = await observeVolumes(context);
  const plans = all.map((plan) => (isSuspended && !plan.isUrgent ? { ...plan, isDue: false } : plan));
  const observedVolumes = plans.map(({ volume }) => volume);
  await triggerFileSystemResizes(context, observedVolumes);
  const needsLimits = plans.some(({ isDue, volume }) => isDue || hasFullVolume(volume));
  const limits = needsLimits ? await readExpansionLimits(context) : { classes: [], quotas: [] };
  const ordered = applyVolumeExpansionLimits(plans, limits);
  const failed: unknown[] = [];
  const volumes: VolumeState[] = [];
  for (const plan of ordered) {
    const outcome = plan.isDue ? await requestExpansion(context, plan).catch(classifyError) : {};
    if (outcome.error !== undefined) failed.push(outcome.error);
    volumes.push(toVolumeState({ ...plan, ...outcome.wait }, limits));
  }
  const growsWhileSuspended = isSuspended && hasAutoGrow(context.cluster);
  const found = {
    volumes: volumes.sort((a, b) => (a.name < b.name ? -1 : 1)),
    replacedVolumes,
    growsWhileSuspended,
  };
  if (failed.length > 0)
    throw new PartialReconcileError(found, new AggregateError(failed, "failed to expand volumes"));
  if (isSuspended || isStopRequested(context.cluster)) return found;
  await recordSpecSizes(context, observedVolumes);
  const checked = await holdImpossibleReplacements(context, found.volumes, plans);
  await updateVolumeClaimTemplates(context, checked);
  return { ...found, volumes: await replaceNextVolume(context, checked) };
}

/** Records the spec's size on each claim. A volume shrinks only if the spec previously requested more. */
async function recordSpecSizes(
  { kube, namespace, cluster }: ReconcileContext,
  volumes: readonly ObservedVolume[],
): Promise<void> {
  const isAllowed = hasWaiver(cluster, "shrink");
  const notes = volumes.map(async (volume) => {
    const { size } = resolveClusterForMember(cluster, { name: volume.instance, group: volume.group }).spec
      .storage;
    const bytes = getSpecSizeToRecord(volume, { sizeBytes: parseQuantity(size), isAllowed });
    if (volume.extraVolumeName !== undefined || volume.group === WITNESS_GROUP || bytes === undefined) return;
    const annotations = { [ANNOTATION.specSize]: canonicaliseQuantity(bytes) };
    await kube.patch({ ...PVC_TYPE, namespace, name: volume.name }, { metadata: { annotations } });
  });
  await Promise.all(notes);
}

const hasAutoGrow = ({ spec }: DefaultedCluster): boolean =>
  parseVolumeSizePolicy(spec.storage).autoGrow !== undefined;

/** A list that the controller may not read blocks nothing. */
async function readExpansionLimits({ kube, namespace }: ReconcileContext): Promise<VolumeExpansionLimits> {
  const [classes, quotas] = await Promise.all([
    kube.list<StorageClass>({ apiVersion: "storage.k8s.io/v1", kind: "StorageClass" }).catch(() => []),
    kube.list<ResourceQuota>({ apiVersion: "v1", kind: "ResourceQuota", namespace }).catch(() => []),
  ]);
  return { classes, quotas };
}

interface ExpansionOutcome {
  readonly wait?: Pick<VolumeSizePlan, "waitsFor" | "isStuck">;
  readonly error?: unknown;
}

async function requestExpansion(
  { kube, namespace, log }: ReconcileContext,
  { volume, desiredBytes }: VolumeSizePlan,
): Promise<ExpansionOutcome> {
  const ref = { ...PVC_TYPE, namespace, name: volume.name };
  const { totalBytes } = volume.disk ?? {};
  const annotations = totalBytes === undefined ? undefined : { [ANNOTATION.grownFrom]: String(totalBytes) };
  const storage = canonicaliseQuantity(desiredBytes);
  await kube.patch<VolumeClaim>(ref, {
    // The resourceVersion protects a concurrent manual expansion, which may request more.
    metadata: { resourceVersion: volume.resourceVersion, ...(annotations && { annotations }) },
    spec: { resources: { requests: { storage } } },
  });
  log?.info({ volume: `${namespace}/${volume.name}`, size: storage }, "requested volume expansion");
  return { wait: { waitsFor: "the storage driver to expand the volume" } };
}

/** A permanent rejection is reported in the status. Other errors are retried soon. */
function classifyError(error: unknown): ExpansionOutcome {
  const rejection = findPersistentApiRejection([error]);
  if (!rejection) return { error, wait: { waitsFor: "the API server" } };
  const waitsFor = `an administrator to resolve this error: ${rejection.message.replace(/\.$/, "")}`;
  return { wait: { waitsFor, isStuck: true } };
}

function toVolumeState(plan: VolumeSizePlan, { classes }: VolumeExpansionLimits): VolumeState {
  const { volume, desiredBytes, waitsFor, isStuck, isAtMax, targetStorageClass, shrinks } = plan;
  const { name, instance, capacityBytes, storageClass, extraVolumeName } = volume;
  return {
    name,
    instance,
    desiredBytes,
    capacityBytes,
    ...(extraVolumeName !== undefined && { extraVolumeName }),
    ...(waitsFor !== undefined && { waitsFor }),
    ...(isStuck && { isStuck }),
    ...(plan.unblockCommand !== undefined && { unblockCommand: plan.unblockCommand }),
    ...(isAtMax && { isAtMax }),
    ...(storageClass !== undefined && { storageClass }),
    ...(targetStorageClass !== undefined && { targetStorageClass }),
    ...(forbidsExpansion(storageClass, classes) && { hasFixedSize: true as const }),
    ...(shrinks && { shrinks }),
    ...(isVolumeOnSharedDisk(volume) && { isNodeDirectory: true as const }),
  };
}
