/**
 * A volume's StorageClass is immutable, so each instance in turn gets a new volume and clones the data onto
 * it. This module only deletes the next claim, once the StatefulSet's template has the new class and all
 * members are healthy. Kubernetes keeps the claim while it is in use. The rolling restart then replaces the
 * pod with its usual precautions for deleted volumes, the primary last and after a switchover.
 */
import { names } from "../../api/kinds/names";
import { parseQuantity } from "../../api/kinds/quantity";
import { restartOrder } from "../../api/plan/rollout";
import { memberCluster, type Cluster } from "../cluster/cluster";
import { isTemplateBehind } from "../cluster/dataClaim";
import type { ObservedInstance } from "../cluster/instance";
import type { Members } from "../cluster/members/members";
import type { Context } from "../run/context";
import { afterDisruption } from "../run/disruption";
import type { Observed, VolumeState } from "../run/observed";
import { restartsOf } from "../run/restarts";
import type { KubeObject, StatefulSet } from "../../kube/objects";
import { isReplaced } from "./growth";
import type { Volume } from "./volume";

/**
 * Returns the StorageClass that a volume must move to, if any. Only a spec change (template.ts) triggers a
 * move, so a volume that a user manually created on another class stays there.
 */
export function classFor({ spec }: Cluster, { storageClass, movesTo }: Volume): string | undefined {
  const wanted = spec.storage.storageClass;
  return wanted !== undefined && wanted === movesTo && wanted !== storageClass ? wanted : undefined;
}

export const templateClassOf = ({ spec }: StatefulSet): string | undefined =>
  spec?.volumeClaimTemplates?.[0]?.spec?.storageClassName;

/** The class in the spec, if it has changed since the StatefulSet was created. */
export function otherClass(set: StatefulSet, { spec: { storage } }: Cluster): string | undefined {
  return storage.storageClass === templateClassOf(set) ? undefined : storage.storageClass;
}

export interface MoveSituation {
  readonly members: Members;
  readonly exchange?: Observed["exchange"];
  /** A `waitsFor` phrase for another disruptive action in this reconcile. */
  readonly busy?: string;
}

/**
 * Returns what to wait for before the instance's claim can be deleted, or undefined if that is safe now.
 * Pure.
 */
export function moveWaits(
  instance: ObservedInstance,
  { members, exchange, busy }: MoveSituation,
): string | undefined {
  const { all, leader, change } = members;
  if (leader === undefined) return "a primary";
  if (exchange) return `MySQLRestore ${exchange.name} to be concluded`;
  if (change) return `the membership change of ${change.name}, which is waiting for ${change.waitsFor}`;
  const emptied = all.find(({ volumeDeleted, fillsFrom }) => volumeDeleted ?? fillsFrom !== undefined);
  if (emptied) return `${emptied.name} to get its new volume`;
  const unfit = all.find((one) => members.lacks(one) !== undefined);
  if (unfit) return `all instances to be healthy (${unfit.name}: ${members.lacks(unfit)})`;
  if (restartsOf(all).outdated.size > 0) return "the rolling restart to finish";
  const isAlone = !all.some(({ kind, name }) => kind === "voter" && name !== instance.name);
  const mayGo = leader.name === instance.name ? !isAlone : members.mayLose(instance);
  return mayGo ? busy : `enough healthy voters to keep quorum without ${instance.name}`;
}

/** Deletes at most one claim. Returns the volume states with what each is waiting for. */
export async function moveNext(
  context: Context,
  volumes: readonly VolumeState[],
): Promise<readonly VolumeState[]> {
  const { members, observed, disruption } = context;
  const moving = new Map(volumes.flatMap((one) => (isMoving(one) ? [[one.instance, one]] : [])));
  const order = restartOrder(members.all, members.leader?.name).filter(({ name }) => moving.has(name));
  const [first] = order;
  if (first === undefined) return volumes;
  const busy = afterDisruption(disruption);
  const { exchange } = observed;
  const situation = { members, ...(exchange && { exchange }), ...(busy !== undefined && { busy }) };
  const next = moving.get(first.name);
  const waitsFor = moveWaits(first, situation) ?? (await giveUp(context, first, next));
  const turn = `the volume of ${first.name} to be replaced first`;
  return volumes.map((one) =>
    isMoving(one) ? { ...one, waitsFor: one.instance === first.name ? waitsFor : turn } : one,
  );
}

/** A volume that needs user action is not moved. */
const isMoving = (one: VolumeState): boolean => isReplaced(one) && one.isStuck === undefined;

/** Returns whether the StatefulSet would create a volume that is larger than the desired size. */
function isTooLarge({ spec }: StatefulSet, next: VolumeState | undefined): boolean {
  const size = spec?.volumeClaimTemplates?.[0]?.spec?.resources?.requests?.["storage"];
  return next?.shrinks === true && parseQuantity(size ?? "0") > next.wantedBytes;
}

/** Returns what the move waits for next. */
async function giveUp(
  context: Context,
  { name, group }: ObservedInstance,
  next: VolumeState | undefined,
): Promise<string> {
  const { kube, namespace, cluster } = context;
  const set = await kube.get<StatefulSet>({ apiVersion: "apps/v1", kind: "StatefulSet", namespace, name });
  const own = memberCluster(cluster, { name, group });
  if (set === undefined || isTemplateBehind(set, own) || isTooLarge(set, next))
    return `StatefulSet ${name} to be recreated`;
  const ref = { apiVersion: "v1", kind: "PersistentVolumeClaim", namespace, name: names.dataVolume(name) };
  const claim = await kube.get<KubeObject>(ref);
  if (claim) await kube.delete(ref, claim.metadata.uid);
  return `pod ${names.pod(name)} to be recreated`;
}
