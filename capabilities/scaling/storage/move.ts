/**
 * A volume's StorageClass is immutable, so each instance in turn gets a new volume and clones the data onto
 * it. This module only deletes the next claim, once the StatefulSet's template has the new class and all
 * members are healthy. Kubernetes keeps the claim while it is in use. The rolling restart then replaces the
 * pod with its usual precautions for deleted volumes, the primary last and after a switchover.
 */
import { WITNESS_GROUP } from "../../../api/kinds/members";
import { resourceNames } from "../../../api/kinds/names";
import { parseQuantity } from "../../../api/kinds/quantity";
import { sortInRestartOrder } from "../../../api/plan/rollout";
import { resolveClusterForMember, type DefaultedCluster } from "../../core/cluster/cluster";
import { isClaimTemplateOutdated } from "../../core/cluster/volumes/dataClaim";
import type { ObservedInstance } from "../../core/cluster/instance";
import type { ClusterMembers } from "../../core/cluster/members/members";
import { describeRestartWindowWait } from "../../core/cluster/lifecycle/maintenanceWindow";
import {
  buildDataVolumeRequest,
  findVolumeReplacementProblem,
  readStorageEnvironment,
} from "../../core/cluster/volumes/volumeProvisioning";
import type { ReconcileContext } from "../../core/reconciler/context";
import { describeDisruptionWait } from "../../core/reconciler/disruption";
import type { VolumeState } from "../../core/reconciler/observed";
import type { PreflightHold } from "../../core/reconciler/preflight/replacement";
import { checkReplacement } from "../../core/restarts/preflight/check";
import { findPersistentApiRejection } from "../../../lib/kube/errors";
import type { KubeObject, StatefulSet } from "../../../lib/kube/objects";
import { needsVolumeReplacement } from "./status";
import type { ObservedVolume } from "./volume";
import type { VolumeSizePlan } from "./desiredSize";
import { deleteVolumeTrials, tryDataVolume } from "./volumeTrial";
import { getDataClaimRef, getStatefulSetRef } from "../../core/cluster/objects";
import { findWait } from "../../core/status/findWait";

/**
 * Returns the StorageClass that a volume must move to, if any. Only a spec change (template.ts) triggers a
 * move, so a volume that a user manually created on another class stays there.
 */
export function getTargetStorageClass(
  { spec }: DefaultedCluster,
  { storageClass, targetStorageClass }: ObservedVolume,
): string | undefined {
  const wanted = spec.storage.storageClass;
  return wanted !== undefined && wanted === targetStorageClass && wanted !== storageClass
    ? wanted
    : undefined;
}

export const getTemplateStorageClass = ({ spec }: StatefulSet): string | undefined =>
  spec?.volumeClaimTemplates?.[0]?.spec?.storageClassName;

/** The class in the spec, if it has changed since the StatefulSet was created. */
export function getChangedStorageClass(
  set: StatefulSet,
  { spec: { storage } }: DefaultedCluster,
): string | undefined {
  return storage.storageClass === getTemplateStorageClass(set) ? undefined : storage.storageClass;
}

export interface VolumeMoveInput {
  readonly members: ClusterMembers;
  /** A `waitsFor` phrase for other work that goes first. */
  readonly blockingActivity?: string;
}

/** Returns what to wait for, or undefined if the instance's claim can safely be deleted now. Pure. */
export function findVolumeMoveBlocker(
  instance: ObservedInstance,
  { members, blockingActivity }: VolumeMoveInput,
): string | undefined {
  const { all, leader, pendingChange } = members;
  if (leader === undefined) return "a primary";
  if (pendingChange)
    return `the membership change of ${pendingChange.name}, which is waiting for ${pendingChange.waitsFor}`;
  const emptied = all.find(
    ({ volumeDeleted, populatingFrom }) => volumeDeleted ?? populatingFrom !== undefined,
  );
  if (emptied) return `${emptied.name} to get its new volume`;
  const unfit = all.find((one) => members.findHealthProblem(one) !== undefined);
  if (unfit) return `all instances to be healthy (${unfit.name}: ${members.findHealthProblem(unfit)})`;
  const isAlone = !all.some(({ kind, name }) => kind === "voter" && name !== instance.name);
  const mayGo = leader.name === instance.name ? !isAlone : members.canTolerateLossOf(instance);
  return mayGo ? blockingActivity : `enough healthy voters to keep quorum without ${instance.name}`;
}

/**
 * Marks the volumes whose replacement could not be provisioned. Call this before the templates are updated, so
 * that an instance that loses its volume meanwhile still gets one of the previous class.
 */
export async function holdImpossibleReplacements(
  { kube, cluster }: ReconcileContext,
  volumes: readonly VolumeState[],
  plans: readonly VolumeSizePlan[],
): Promise<readonly VolumeState[]> {
  const due = plans.filter(
    ({ volume, changesClass, shrinks }) => volume.group !== WITNESS_GROUP && (changesClass || shrinks),
  );
  if (due.length === 0) return volumes;
  const environment = await readStorageEnvironment(kube, cluster);
  return volumes.map((state) => {
    const plan = due.find(({ volume }) => volume.name === state.name);
    if (!plan) return state;
    const member = { name: state.instance, group: plan.volume.group };
    const problem = findVolumeReplacementProblem(cluster, member, environment);
    if (problem === undefined) return state;
    const waitsFor = "a replacement that can be provisioned (see the Stalled condition)";
    const { storageClass } = resolveClusterForMember(cluster, member).spec.storage;
    return {
      ...state,
      ...(plan.changesClass && { targetStorageClass: storageClass }),
      isStuck: true,
      waitsFor,
      problem,
    };
  });
}

/** Deletes at most one claim. Returns the volume states with what each is waiting for. */
export async function replaceNextVolume(
  context: ReconcileContext,
  volumes: readonly VolumeState[],
): Promise<readonly VolumeState[]> {
  const { members, disruption } = context;
  const moving = new Map(volumes.flatMap((one) => (isMoving(one) ? [[one.instance, one]] : [])));
  const order = sortInRestartOrder(members.all, members.leader?.name).filter(({ name }) => moving.has(name));
  const [first] = order;
  await deleteVolumeTrials(context, first);
  if (first === undefined) return volumes;
  const window = describeRestartWindowWait(context.cluster, context.now);
  if (window !== undefined)
    return volumes.map((one) => (isMoving(one) ? { ...one, waitsFor: window, awaitsWindow: true } : one));
  const blockingActivity = findWait(context, "volumeMove") ?? describeDisruptionWait(disruption);
  const situation = { members, blockingActivity };
  const next = moving.get(first.name);
  const blocker = findVolumeMoveBlocker(first, situation);
  const wait = blocker === undefined ? await deleteClaim(context, first, next) : { waitsFor: blocker };
  const turn = `the volume of ${first.name} to be replaced first`;
  return volumes.map((one) =>
    isMoving(one) ? { ...one, ...(one.instance === first.name ? wait : { waitsFor: turn }) } : one,
  );
}

/** A volume that needs user action is not moved. */
const isMoving = (one: VolumeState): boolean => needsVolumeReplacement(one) && one.isStuck === undefined;

/** Returns whether the StatefulSet would create a volume that is larger than the desired size. */
function isTemplateTooLarge({ spec }: StatefulSet, next: VolumeState | undefined): boolean {
  const size = spec?.volumeClaimTemplates?.[0]?.spec?.resources?.requests?.["storage"];
  return next?.shrinks === true && parseQuantity(size ?? "0") > next.desiredBytes;
}

/** Returns what the move waits for next. */
async function deleteClaim(
  context: ReconcileContext,
  instance: ObservedInstance,
  next: VolumeState | undefined,
): Promise<Pick<VolumeState, "waitsFor" | "problem" | "storageClass">> {
  const { name, group } = instance;
  const { kube, namespace, cluster } = context;
  const set = await kube.get<StatefulSet>(getStatefulSetRef(namespace, name));
  const own = resolveClusterForMember(cluster, { name, group });
  if (set === undefined || isClaimTemplateOutdated(set, own) || isTemplateTooLarge(set, next))
    return { waitsFor: `StatefulSet ${name} to be recreated` };
  const hold =
    (await dryRunClaim(context, instance, set)) ??
    (await checkReplacement(context, instance, { replacesVolume: true })) ??
    (await tryDataVolume(context, instance, set.spec?.volumeClaimTemplates?.[0]?.spec));
  if (hold) return { waitsFor: hold.waitsFor, problem: hold.problem };
  const ref = getDataClaimRef(namespace, name);
  const claim = await kube.get<KubeObject>(ref);
  if (claim) await kube.delete(ref, claim.metadata.uid);
  // The status no longer shows the old class, so that the plan of a revert counts this volume.
  return { waitsFor: `pod ${resourceNames.pod(name)} to be recreated`, storageClass: undefined };
}

/** Finds a LimitRange or admission policy that would reject the new claim. */
async function dryRunClaim(
  { kube, namespace, cluster }: ReconcileContext,
  instance: ObservedInstance,
  set: StatefulSet,
): Promise<PreflightHold | undefined> {
  if (cluster.spec.update.preflight === "none") return undefined;
  const { field, claimName } = buildDataVolumeRequest(cluster, instance);
  const { metadata, spec } = set.spec?.volumeClaimTemplates?.[0] ?? {};
  const labels = { ...metadata?.labels, ...set.spec?.selector.matchLabels };
  try {
    await kube.dryRunCreate({
      apiVersion: "v1",
      kind: "PersistentVolumeClaim",
      metadata: { name: `${claimName}-next`, namespace, labels },
      spec,
    });
    return undefined;
  } catch (error) {
    const rejection = findPersistentApiRejection([error]);
    if (!rejection) throw error;
    // The API server counts the old claim too, so quotas are left to holdImpossibleReplacements.
    if (rejection.reason === "QuotaExceeded") return undefined;
    return { waitsFor: "the API server to accept the new claim", problem: `${field}: ${rejection.message}` };
  }
}
