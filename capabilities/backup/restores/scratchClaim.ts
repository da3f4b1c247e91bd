/**
 * The temporary volume of a restore of databases or tables. Unlike an ephemeral volume, it belongs to the Job
 * and not to the pod, and an interrupted Job passes it on to its successor.
 */
import type { V1PersistentVolumeClaim, V1Volume } from "@kubernetes/client-node";
import { LABEL, MANAGER_NAME } from "../../../api/kinds/labels";
import type { KubeObjectRef, OwnerReference, Pod, TypedKubeObject } from "../../../lib/kube/objects";
import type { KubeClient } from "../../../lib/kube/port";
import { PVC_TYPE } from "../../core/cluster/objects";
import type { BackupJobInput, Job } from "../jobs/jobs";
import { findScheduledCondition } from "../jobs/podBlockers";

type JobRef = Pick<BackupJobInput, "name" | "namespace">;
type Claim = TypedKubeObject<V1PersistentVolumeClaim>;

export const getScratchClaimRef = ({ name, namespace }: JobRef): KubeObjectRef => ({
  ...PVC_TYPE,
  namespace,
  name: `${name}-scratch`,
});

export const readScratchClaim = (kube: Pick<KubeClient, "get">, job: JobRef): Promise<Claim | undefined> =>
  kube.get<Claim>(getScratchClaimRef(job));

/** Checks a claim whose Job does not exist. If that Job still owns it, Kubernetes is about to delete it. */
export const isClaimDoomed = ({ metadata }: Claim): boolean =>
  metadata.deletionTimestamp !== undefined ||
  (metadata.ownerReferences ?? []).some(({ kind }) => kind === "Job");

/**
 * Creates the claim that an ephemeral volume describes, unless an earlier Job has left it. It has no cluster label,
 * because it is not a volume of the cluster. @returns the volume that mounts it
 */
export async function ensureScratchClaim(
  kube: Pick<KubeClient, "create">,
  job: JobRef & Pick<BackupJobInput, "owner">,
  { name: volumeName, ephemeral }: V1Volume,
): Promise<V1Volume> {
  const { name, namespace } = getScratchClaimRef(job);
  const claim: Claim = {
    ...PVC_TYPE,
    metadata: { name, namespace, labels: { [LABEL.managedBy]: MANAGER_NAME }, ownerReferences: [job.owner] },
    spec: ephemeral?.volumeClaimTemplate?.spec,
  };
  await kube.create(claim);
  return { name: volumeName, persistentVolumeClaim: { claimName: name } };
}

/**
 * Waits until the scheduler has dealt with the pod. It updates the claim itself, and a conflict would delay the
 * pod by a second or more.
 */
export async function passScratchClaimToJob(
  kube: Pick<KubeClient, "get" | "patch">,
  { apiVersion, kind, metadata: { name, namespace = "", uid = "" }, spec }: Job,
  pod: Pod | undefined,
): Promise<void> {
  const hasClaim = spec?.template.spec?.volumes?.some(
    (volume) => volume.persistentVolumeClaim?.claimName === getScratchClaimRef({ name, namespace }).name,
  );
  if (hasClaim && pod && findScheduledCondition(pod))
    await setScratchClaimOwner(kube, { name, namespace }, { apiVersion, kind, name, uid });
}

/** Does nothing if the Job has no such claim. */
export async function setScratchClaimOwner(
  kube: Pick<KubeClient, "get" | "patch">,
  job: JobRef,
  owner: OwnerReference,
): Promise<void> {
  const claim = await readScratchClaim(kube, job);
  if (claim && claim.metadata.ownerReferences?.[0]?.uid !== owner.uid)
    await kube.patch(getScratchClaimRef(job), { metadata: { ownerReferences: [owner] } });
}
