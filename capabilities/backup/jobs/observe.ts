/** Reads a Job's pods and, while the Job is waiting, the related events. */
import type { KubeClient } from "../../../lib/kube/port";
import { listKubeEvents, type StoredKubeEvent } from "../../../lib/kube/events";
import type { Pod } from "../../../lib/kube/objects";
import { listPodClaimNames, isPodSchedulable } from "./podBlockers";
import type { Job, BackupJobInput } from "./jobs";
import { listJobPods } from "./launch";
import { findPodOwnedByJob, deriveJobState, type BackupJobState } from "./jobState";

/** A younger Job has no useful events yet. */
const MIN_AGE_FOR_EVENTS_MS = 3_000;

export interface JobObservation<Result> {
  readonly jobState: BackupJobState<Result>;
  readonly pods: readonly Pod[];
}

export async function observeJob<Result extends object>(
  kube: Pick<KubeClient, "list">,
  job: Job,
  {
    jobRef,
    now,
  }: { readonly jobRef: Pick<BackupJobInput, "name" | "namespace" | "labels">; readonly now: Date },
): Promise<JobObservation<Result>> {
  const pods = await listJobPods(kube, jobRef);
  const jobState = deriveJobState<Result>(job, pods);
  const ageMs = now.getTime() - (Date.parse(job.metadata.creationTimestamp ?? "") || 0);
  if (jobState.kind !== "waiting" || ageMs < MIN_AGE_FOR_EVENTS_MS) return { jobState, pods };
  return {
    jobState: deriveJobState<Result>(
      job,
      pods,
      await readRelatedEvents(kube, job, findPodOwnedByJob(job, pods)),
    ),
    pods,
  };
}

/**
 * Reads the pod's events, or the Job's if there is no pod. For an unschedulable pod, also reads its claims'
 * events.
 */
async function readRelatedEvents(
  kube: Pick<KubeClient, "list">,
  { metadata, spec }: Job,
  pod: Pod | undefined,
): Promise<readonly StoredKubeEvent[]> {
  const { namespace } = metadata;
  const claims = pod && !isPodSchedulable(pod) ? listPodClaimNames({ spec }, pod.metadata.name) : [];
  const involvedObjects = [
    { "involvedObject.uid": (pod ?? { metadata }).metadata.uid ?? "" },
    ...claims.map((name) => ({
      "involvedObject.kind": "PersistentVolumeClaim",
      "involvedObject.name": name,
    })),
  ];
  const lists = involvedObjects.map((fields) => listKubeEvents(kube, namespace, fields));
  return (await Promise.all(lists)).flat();
}
