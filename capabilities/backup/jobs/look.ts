/** Reads a Job's pods and, while the Job is waiting, the related events. */
import type { Kube } from "../../../kube/port";
import { readEvents, type ToldEvent } from "../../../kube/events";
import type { Pod } from "../../../kube/objects";
import { claimsOf, isPlaced } from "./hindrance";
import type { Job, JobInput } from "./jobs";
import { podsOf } from "./launch";
import { podOf, seenJob, type SeenJob } from "./seen";

/** A younger Job has no useful events yet. */
const LOOKED_AT_MS = 3_000;

export interface Look<Result> {
  readonly seen: SeenJob<Result>;
  readonly pods: readonly Pod[];
}

export async function lookAtJob<Result extends object>(
  kube: Pick<Kube, "list">,
  job: Job,
  { at, now }: { readonly at: Pick<JobInput, "name" | "namespace" | "labels">; readonly now: Date },
): Promise<Look<Result>> {
  const pods = await podsOf(kube, at);
  const seen = seenJob<Result>(job, pods);
  const ageMs = now.getTime() - (Date.parse(job.metadata.creationTimestamp ?? "") || 0);
  if (seen.is !== "waiting" || ageMs < LOOKED_AT_MS) return { seen, pods };
  return { seen: seenJob<Result>(job, pods, await readTold(kube, job, podOf(job, pods))), pods };
}

/**
 * Reads the pod's events, or the Job's if there is no pod. For an unschedulable pod, also reads its claims'
 * events.
 */
async function readTold(
  kube: Pick<Kube, "list">,
  { metadata, spec }: Job,
  pod: Pod | undefined,
): Promise<readonly ToldEvent[]> {
  const { namespace } = metadata;
  const claims = pod && !isPlaced(pod) ? claimsOf({ spec }, pod.metadata.name) : [];
  const about = [
    { "involvedObject.uid": (pod ?? { metadata }).metadata.uid ?? "" },
    ...claims.map((name) => ({
      "involvedObject.kind": "PersistentVolumeClaim",
      "involvedObject.name": name,
    })),
  ];
  const lists = about.map((fields) => readEvents(kube, namespace, fields));
  return (await Promise.all(lists)).flat();
}
