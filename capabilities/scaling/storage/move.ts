/**
 * A volume's StorageClass is immutable, so each instance in turn gets a new volume and clones the data onto
 * it. This module only deletes the next claim, once the StatefulSet's template has the new class and all
 * members are healthy. Kubernetes keeps the claim while it is in use. The rolling restart then replaces the
 * pod with its usual precautions for deleted volumes, the primary last and after a switchover.
 */
import { resourceNames } from "../../../api/kinds/names";
import { parseQuantity } from "../../../api/kinds/quantity";
import { sortInRestartOrder } from "../../../api/plan/rollout";
import { resolveClusterForMember, type DefaultedCluster } from "../../core/cluster/cluster";
import { isClaimTemplateOutdated } from "../../core/cluster/dataClaim";
import type { ObservedInstance } from "../../core/cluster/instance";
import type { ClusterMembers } from "../../core/cluster/members/members";
import type { ReconcileContext } from "../../core/run/context";
import { describeDisruptionWait } from "../../core/run/disruption";
import type { ObservedClusterState, VolumeState } from "../../core/run/observed";
import { planRollingRestart } from "../../core/run/restarts";
import type { KubeObject, StatefulSet } from "../../../lib/kube/objects";
import { needsVolumeReplacement } from "./status";
import type { ObservedVolume } from "./volume";

/**
 * Returns the StorageClass that a volume must move to, if any. Only a spec change (template.ts) triggers a
 * move, so a volume that a user manually created on another class stays there.
 */
export function getTargetStorageClass(
  { spec }: DefaultedCluster,
  { storageClass, movesTo }: ObservedVolume,
): string | undefined {
  const wanted = spec.storage.storageClass;
  return wanted !== undefined && wanted === movesTo && wanted !== storageClass ? wanted : undefined;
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
  readonly exchange?: ObservedClusterState["exchange"];
  /** A `waitsFor` phrase for another disruptive action in this reconcile. */
  readonly busy?: string;
}

/**
 * Returns what to wait for before the instance's claim can be deleted, or undefined if that is safe now.
 * Pure.
 */
export function findVolumeMoveBlocker(
  instance: ObservedInstance,
  { members, exchange, busy }: VolumeMoveInput,
): string | undefined {
  const { all, leader, change } = members;
  if (leader === undefined) return "a primary";
  if (exchange) return `MySQLRestore ${exchange.name} to be concluded`;
  if (change) return `the membership change of ${change.name}, which is waiting for ${change.waitsFor}`;
  const emptied = all.find(({ volumeDeleted, fillsFrom }) => volumeDeleted ?? fillsFrom !== undefined);
  if (emptied) return `${emptied.name} to get its new volume`;
  const unfit = all.find((one) => members.findHealthProblem(one) !== undefined);
  if (unfit) return `all instances to be healthy (${unfit.name}: ${members.findHealthProblem(unfit)})`;
  if (planRollingRestart(all).outdated.size > 0) return "the rolling restart to finish";
  const isAlone = !all.some(({ kind, name }) => kind === "voter" && name !== instance.name);
  const mayGo = leader.name === instance.name ? !isAlone : members.canTolerateLossOf(instance);
  return mayGo ? busy : `enough healthy voters to keep quorum without ${instance.name}`;
}

/** Deletes at most one claim. Returns the volume states with what each is waiting for. */
export async function replaceNextVolume(
  context: ReconcileContext,
  volumes: readonly VolumeState[],
): Promise<readonly VolumeState[]> {
  const { members, observed, disruption } = context;
  const moving = new Map(volumes.flatMap((one) => (isMoving(one) ? [[one.instance, one]] : [])));
  const order = sortInRestartOrder(members.all, members.leader?.name).filter(({ name }) => moving.has(name));
  const [first] = order;
  if (first === undefined) return volumes;
  const busy = describeDisruptionWait(disruption);
  const { exchange } = observed;
  const situation = { members, ...(exchange && { exchange }), ...(busy !== undefined && { busy }) };
  const next = moving.get(first.name);
  const waitsFor = findVolumeMoveBlocker(first, situation) ?? (await deleteClaim(context, first, next));
  const turn = `the volume of ${first.name} to be replaced first`;
  return volumes.map((one) =>
    isMoving(one) ? { ...one, waitsFor: one.instance === first.name ? waitsFor : turn } : one,
  );
}

/** A volume that needs user action is not moved. */
const isMoving = (one: VolumeState): boolean => needsVolumeReplacement(one) && one.isStuck === undefined;

/** Returns whether the StatefulSet would create a volume that is larger than the desired size. */
function isTemplateTooLarge({ spec }: StatefulSet, next: VolumeState | undefined): boolean {
  const size = spec?.volumeClaimTemplates?.[0]?.spec?.resources?.requests?.["storage"];
  return next?.shrinks === true && parseQuantity(size ?? "0") > next.wantedBytes;
}

/** Returns what the move waits for next. */
async function deleteClaim(
  context: ReconcileContext,
  { name, group }: ObservedInstance,
  next: VolumeState | undefined,
): Promise<string> {
  const { kube, namespace, cluster } = context;
  const set = await kube.get<StatefulSet>({ apiVersion: "apps/v1", kind: "StatefulSet", namespace, name });
  const own = resolveClusterForMember(cluster, { name, group });
  if (set === undefined || isClaimTemplateOutdated(set, own) || isTemplateTooLarge(set, next))
    return `StatefulSet ${name} to be recreated`;
  const ref = {
    apiVersion: "v1",
    kind: "PersistentVolumeClaim",
    namespace,
    name: resourceNames.dataVolume(name),
  };
  const claim = await kube.get<KubeObject>(ref);
  if (claim) await kube.delete(ref, claim.metadata.uid);
  return `pod ${resourceNames.pod(name)} to be recreated`;
}
