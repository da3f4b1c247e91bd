/**
 * Looks after the claims that an instance's next pod needs. A running pod is not restarted while one of them
 * cannot be provisioned, and a claim that never bound is recreated once the spec is corrected (ADR 0051).
 */
import { usesEphemeralStorage } from "../../../api/kinds/ephemeralStorage";
import { ANNOTATION } from "../../../api/kinds/labels";
import { toObjectRef, type StatefulSet } from "../../../lib/kube/objects";
import type { ObservedInstance } from "../../core/cluster/instance";
import {
  buildDataVolumeRequest,
  describeMissingClass,
  findStorageClass,
  findVolumeReplacementProblem,
  getCreationMs,
  hasRequestedSize,
  isClaimSuperseded,
  isClassMissing,
  isUnboundClaim,
  listExtraVolumeRequests,
  readStorageEnvironment,
  type StorageEnvironment,
  type VolumeRequest,
} from "../../core/cluster/volumes/volumeProvisioning";
import type { ReconcileContext } from "../../core/reconciler/context";
import type { ObservedClusterState } from "../../core/reconciler/observed";
import type { Reconciler } from "../../core/reconciler/reconciler";
import { PartialReconcileError } from "../../core/loop/runReconcilers";
import type { VolumeClaim } from "./volume";
import { bindExtraClaim, PROVISIONING_TIMEOUT_MS } from "./volumeTrial";
import { getInstancePodRef, getStatefulSetRef, PVC_TYPE } from "../../core/cluster/objects";

/** The instances reconciler reports `claimProblem`, ahead of the scheduling failure that it causes. */
export const claimsReconciler: Reconciler = {
  name: "claims",
  runsOnlyWhen: "running",
  reconcile: reconcileClaims,
};

interface ClaimContext extends ReconcileContext {
  readonly environment: StorageEnvironment;
}

interface ClaimWait {
  readonly waitsFor: string;
  /** The field, cause and remedy, if the wait needs user action. */
  readonly problem?: string | undefined;
}

const isUnstarted = ({ pod }: ObservedInstance): boolean => pod === undefined || pod.phase === "Pending";

/** Makes no request unless an instance is about to get a pod with a new claim. */
async function reconcileClaims(context: ReconcileContext): Promise<Partial<ObservedClusterState>> {
  const {
    cluster,
    kube,
    observed: { instances = [], bootstrapProgress },
  } = context;
  if (usesEphemeralStorage(cluster.spec) || bootstrapProgress) return {};
  const candidates = instances.filter((instance) => mayNeedNewClaim(context, instance));
  if (candidates.length === 0) return {};
  const waits = new Map<ObservedInstance, ClaimWait | undefined>(
    candidates.map((instance) => [instance, { waitsFor: `the volumes of ${instance.name} to be checked` }]),
  );
  try {
    const environment = await readStorageEnvironment(kube, cluster);
    for (const instance of candidates)
      waits.set(instance, await checkInstance({ ...context, environment }, instance));
  } catch (error) {
    throw new PartialReconcileError(blockRestarts(instances, waits), error);
  }
  return blockRestarts(instances, waits);
}

function mayNeedNewClaim({ cluster }: ReconcileContext, instance: ObservedInstance): boolean {
  const { target, pod, replicas = 0, volumeDeleted } = instance;
  if (!target || replicas === 0) return false;
  if (isUnstarted(instance)) return true;
  if (cluster.spec.update.preflight === "none") return false;
  const mayMountMore = pod?.revision !== target.revision && (cluster.spec.storage.extra ?? []).length > 0;
  return volumeDeleted === true || mayMountMore;
}

function blockRestarts(
  instances: readonly ObservedInstance[],
  waits: ReadonlyMap<ObservedInstance, ClaimWait | undefined>,
): Partial<ObservedClusterState> {
  const claimProblem = [...waits.values()].find((wait) => wait?.problem !== undefined)?.problem;
  return {
    ...(claimProblem !== undefined && { claimProblem }),
    instances: instances.map((instance) => {
      const wait = waits.get(instance);
      if (!wait || !instance.target) return instance;
      if (isUnstarted(instance) && !instance.target.pendingUpdate) return instance;
      return { ...instance, target: { blockedBy: wait.waitsFor, ...instance.target } };
    }),
  };
}

async function checkInstance(
  context: ClaimContext,
  instance: ObservedInstance,
): Promise<ClaimWait | undefined> {
  const extra = instance.kind === "witness" ? [] : listExtraVolumeRequests(context.cluster, instance.name);
  const waits = await Promise.all([
    checkDataClaim(context, instance),
    ...extra.map((request) => checkExtraClaim(context, instance, request)),
  ]);
  return waits.find((wait) => wait?.problem !== undefined) ?? waits.find((wait) => wait !== undefined);
}

const findClaim = ({ environment }: ClaimContext, { claimName }: VolumeRequest): VolumeClaim | undefined =>
  environment.claims.find(({ metadata }) => metadata.name === claimName);

const waitForVolume = ({ claimName }: VolumeRequest, problem?: string): ClaimWait => ({
  waitsFor: `a volume for ${claimName}`,
  problem,
});

/** A claim with a data source or selector was prepared by a user or a restore, and is left alone. */
const isReplaceable = (context: ClaimContext, claim: VolumeClaim, request: VolumeRequest): boolean =>
  !claim.spec?.dataSource &&
  !claim.spec?.dataSourceRef &&
  !claim.spec?.selector &&
  isClaimSuperseded(claim, request, context);

/** Fails with a conflict if the claim has changed since it was read, because it may now be bound and hold data. */
function deleteUnboundClaim({ kube }: ClaimContext, claim: VolumeClaim): Promise<void> {
  const { uid, resourceVersion } = claim.metadata;
  return kube.delete(toObjectRef(claim), uid, { resourceVersion });
}

async function checkExtraClaim(
  context: ClaimContext,
  instance: ObservedInstance,
  request: VolumeRequest,
): Promise<ClaimWait | undefined> {
  const claim = findClaim(context, request);
  // A claim that has just been created may not be listed yet, or may have no status.
  if (claim?.status?.phase === undefined) return instance.target?.pendingUpdate && waitForVolume(request);
  if (!isUnboundClaim(claim)) return undefined;
  if (isReplaceable(context, claim, request)) {
    // The instances reconciler creates the replacement.
    await deleteUnboundClaim(context, claim);
    return waitForVolume(request);
  }
  if (isUnstarted(instance) || !waitsOnlyForPod(context, claim, request))
    return waitForVolume(request, describeUnboundClaim(context, claim, request));
  const isBinding = await bindExtraClaim(context, instance, claim);
  return isBinding ? waitForVolume(request, describeOverdueClaim(context, claim, request)) : undefined;
}

/** With WaitForFirstConsumer, or a class that cannot be read, the claim may not bind until a pod uses it. */
function waitsOnlyForPod(
  { environment }: ClaimContext,
  { spec }: VolumeClaim,
  request: VolumeRequest,
): boolean {
  if (environment.classes.length === 0) return true;
  const storageClass = findStorageClass(request.storageClass, environment);
  return (
    storageClass?.volumeBindingMode === "WaitForFirstConsumer" &&
    storageClass.metadata.name === spec?.storageClassName &&
    hasRequestedSize(spec, request)
  );
}

function describeUnboundClaim(
  context: ClaimContext,
  claim: VolumeClaim,
  request: VolumeRequest,
): string | undefined {
  const missing = describeMissingClass(request, context.environment);
  if (missing !== undefined) return missing;
  // Until the scheduler has chosen a node, the obstacle is the pod and not its storage.
  const hasNode = claim.metadata.annotations?.["volume.kubernetes.io/selected-node"] !== undefined;
  if (!hasNode && waitsOnlyForPod(context, claim, request)) return undefined;
  return describeOverdueClaim(context, claim, request);
}

function describeOverdueClaim(
  { now, namespace }: ClaimContext,
  claim: VolumeClaim,
  { field, claimName }: VolumeRequest,
): string | undefined {
  return now.getTime() - getCreationMs(claim) >= PROVISIONING_TIMEOUT_MS
    ? `${field}: no volume has been provisioned for ${claimName}. Correct the class or size, or revert the change. For the cause, run: kubectl describe pvc ${claimName} -n ${namespace}`
    : undefined;
}

async function checkDataClaim(
  context: ClaimContext,
  instance: ObservedInstance,
): Promise<ClaimWait | undefined> {
  const { cluster, environment, kube, namespace } = context;
  const request = buildDataVolumeRequest(cluster, instance);
  if (!isUnstarted(instance)) {
    const problem = instance.volumeDeleted && findVolumeReplacementProblem(cluster, instance, environment);
    return problem === undefined ? undefined : waitForVolume(request, problem);
  }
  // A restored claim may lack the label.
  const claim =
    findClaim(context, request) ??
    (await kube.get<VolumeClaim>({ ...PVC_TYPE, namespace, name: request.claimName }));
  if (claim && !isUnboundClaim(claim)) return undefined;
  await repairDataClaim(context, instance, request);
  return claim && waitForVolume(request, describeUnboundClaim(context, claim, request));
}

/** The template is corrected first, because Kubernetes recreates a deleted claim from it. */
async function repairDataClaim(
  context: ClaimContext,
  { name, pod, target }: ObservedInstance,
  request: VolumeRequest,
): Promise<void> {
  const { kube, namespace, disruption } = context;
  if (disruption.inProgress !== undefined || target?.isRevisionObserved !== true) return;
  const set = await kube.get<StatefulSet>(getStatefulSetRef(namespace, name));
  if (!set || set.metadata.deletionTimestamp !== undefined) return;
  const claim = findClaim(context, request);
  if (isTemplateSuperseded(context, set, request)) {
    // If the claim binds after all, it is moved to the requested class like any other volume.
    const annotations = { [ANNOTATION.movesTo]: request.storageClass ?? null };
    if (claim) await kube.patch(toObjectRef(claim), { metadata: { annotations } });
    return kube.deleteAndOrphan(toObjectRef(set), set.metadata.uid);
  }
  if (!claim || !isReplaceable(context, claim, request)) return;
  await deleteUnboundClaim(context, claim);
  if (pod) await kube.delete(getInstancePodRef(namespace, name), pod.uid);
}

/** A template that works is kept while the spec names a missing class. */
function isTemplateSuperseded(
  { environment }: ClaimContext,
  { spec }: StatefulSet,
  request: VolumeRequest,
): boolean {
  const template = spec?.volumeClaimTemplates?.[0]?.spec;
  if (!template) return false;
  if (
    isClassMissing(request.storageClass, environment) &&
    !isClassMissing(template.storageClassName, environment)
  )
    return false;
  return template.storageClassName !== request.storageClass || !hasRequestedSize(template, request);
}
