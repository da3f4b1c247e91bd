/** Reads, deletes and overwrites instance volumes for the rebuild operation. */
import { getErrorMessage } from "../../utils/errorMessage";
import { findAgentEndpoint } from "../core/lookups/agentEndpoint";
import { ANNOTATION } from "../../api/kinds/labels";
import { usesEphemeralStorage } from "../../api/kinds/ephemeralStorage";
import type { InPlaceRebuildRequest } from "../../api/wire/rebuild";
import type { KubeObject } from "../../lib/kube/objects";
import { getVolumeFillState } from "../backup/jobs/fillVolume";
import type { ObservedInstance } from "../core/cluster/instance";
import {
  findVolumeReplacementProblem,
  readStorageEnvironment,
} from "../core/cluster/volumes/volumeProvisioning";
import type { ReconcileContext } from "../core/reconciler/context";
import type { ObservedClusterState } from "../core/reconciler/observed";
import { findRebuildBackup, type RebuildBackupChoice } from "./chooseBackup";
import type { OperationSituation } from "./decision";
import { getDataClaimRef, getInstancePodRef, getStatefulSetRef } from "../core/cluster/objects";

interface Claim {
  readonly uid: string;
  /** The claim is marked for deletion, and disappears when no pod uses it. */
  readonly isDeleting: boolean;
  /** A backup was restored to it. */
  readonly isRestored: boolean;
  /** The field, cause and remedy if no replacement could be provisioned. */
  readonly problem?: string | undefined;
}

export interface RebuildFacts {
  /** A `waitsFor` phrase, set while the next instance's new pod is not known to be viable. */
  readonly preflightWait?: string;
  /** The data volumes' claims, by instance. */
  readonly claims: ReadonlyMap<string, Claim>;
  /** For `from: backup`: the backup to restore, or why none is usable. */
  readonly backup?: RebuildBackupChoice;
  /** The progress message of each volume that is being restored, by instance. */
  readonly volumePopulation?: ObservedClusterState["volumePopulation"];
}

export type RebuildSituation = OperationSituation & RebuildFacts;

export interface ClaimIdentity {
  readonly name: string;
  readonly uid: string | undefined;
}

export interface WipeVolumeEffect {
  readonly action: "wipe";
  readonly instance: ObservedInstance;
  readonly claim: string;
  readonly pod?: string;
  /** The MySQLBackup to restore onto the new volume. */
  readonly backupName?: string;
  /** Removes the pod without waiting for its kubelet. */
  readonly force?: boolean;
  /** Claims of `storage.extra` that are deleted too. */
  readonly extraClaims?: readonly ClaimIdentity[];
}

export interface CloneInPlaceEffect {
  readonly action: "cloneInPlace";
  readonly name: string;
  readonly request: InPlaceRebuildRequest;
}

export interface DeletePodEffect {
  readonly action: "deletePod";
  readonly name: string;
  /** The pod's UID. */
  readonly pod: string;
}

export type RebuildEffect = WipeVolumeEffect | CloneInPlaceEffect | DeletePodEffect;

export async function deleteInstancePod(
  { kube, namespace }: ReconcileContext,
  { name, pod }: DeletePodEffect,
): Promise<undefined> {
  await kube.delete(getInstancePodRef(namespace, name), pod);
}

/** Returns the reason if the agent did not accept the request. */
export async function requestCloneInPlace(
  context: ReconcileContext,
  { name, request }: CloneInPlaceEffect,
): Promise<string | undefined> {
  const endpoint = findAgentEndpoint(context, name);
  if (!endpoint) return "its pod has no IP address";
  return context.agents.rebuild(...endpoint, request).then(() => undefined, getErrorMessage);
}

export async function readRebuildFacts(
  context: ReconcileContext,
  { operation, members }: OperationSituation,
): Promise<RebuildFacts> {
  const { instances = [], from } = operation.spec.rebuild ?? {};
  const { volumePopulation } = context.observed;
  const claims = await readClaims(context, instances);
  const backup = from === "backup" ? await findRebuildBackup(context, members.leader?.purged) : undefined;
  return {
    claims,
    ...(backup && { backup }),
    ...(volumePopulation && { volumePopulation }),
  };
}

async function readClaims(
  context: ReconcileContext,
  instances: readonly string[],
): Promise<ReadonlyMap<string, Claim>> {
  const claims = new Map<string, Claim>();
  if (usesEphemeralStorage(context.cluster.spec)) return treatPodsAsClaims(context, instances);
  const environment = await readStorageEnvironment(context.kube, context.cluster);
  for (const instance of instances) {
    const claim = await context.kube.get<KubeObject>(getDataClaimRef(context.namespace, instance));
    const { uid, deletionTimestamp } = claim?.metadata ?? {};
    const isRestored = getVolumeFillState(claim) === "filled";
    const member = context.members.all.find(({ name }) => name === instance);
    const problem = member && findVolumeReplacementProblem(context.cluster, member, environment);
    if (uid !== undefined)
      claims.set(instance, { uid, isRestored, problem, isDeleting: deletionTimestamp !== undefined });
  }
  return claims;
}

/** With ephemeral storage a new pod has an empty volume, so the pod stands in for the claim. */
function treatPodsAsClaims(
  { observed: { instances = [] } }: Pick<ReconcileContext, "observed">,
  targets: readonly string[],
): ReadonlyMap<string, Claim> {
  const entries = instances.flatMap(({ name, pod }): [string, Claim][] =>
    targets.includes(name) && pod?.uid !== undefined
      ? [[name, { uid: pod.uid, isRestored: false, isDeleting: pod.terminating }]]
      : [],
  );
  return new Map(entries);
}

/**
 * Deletes the claim first, so that Kubernetes waits for a new claim before it re-creates the pod. Deletions
 * are conditional on the UID. If the new volume will be restored from a backup, the StatefulSet is scaled to
 * zero instead of deleting the pod.
 */
export async function wipeInstanceVolume(
  context: ReconcileContext,
  { instance: { name }, claim, pod, backupName, force, extraClaims = [] }: WipeVolumeEffect,
): Promise<undefined> {
  const { kube, namespace, applier } = context;
  const claimRef = getDataClaimRef(context.namespace, name);
  for (const extra of extraClaims) await kube.delete({ ...claimRef, name: extra.name }, extra.uid);
  if (!usesEphemeralStorage(context.cluster.spec)) await kube.delete(claimRef, claim);
  if (backupName !== undefined) {
    const set = getStatefulSetRef(namespace, name);
    const annotations = { [ANNOTATION.populateFrom]: backupName };
    await kube.patch(set, { metadata: { annotations }, spec: { replicas: 0 } });
    applier.forget({ ...set, metadata: { name, namespace } });
  } else if (pod !== undefined) {
    const podRef = getInstancePodRef(namespace, name);
    await kube.delete(podRef, pod, force ? { graceSeconds: 0 } : undefined);
  }
}
