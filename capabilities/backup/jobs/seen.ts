/** Derives a Job's state and result from its Kubernetes objects. Pure. */
import type { V1ContainerStatus } from "@kubernetes/client-node";
import { JOB_PROGRESS, PROGRESS_ANNOTATION, type JobProgress } from "../../../api/wire/jobProgress";
import { messageInText } from "../../../api/wire/schema";
import type { Pod } from "../../../kube/objects";
import { hindrance } from "./hindrance";
import type { ToldEvent } from "../../../kube/events";
import type { Job } from "./jobs";

export type SeenJob<Result> =
  /** `why` is a `waitsFor` phrase. `isHindered` means that the blocker may not resolve automatically. */
  | { readonly is: "waiting"; readonly why: string; readonly pod?: string; readonly isHindered?: true }
  | { readonly is: "running"; readonly pod: string; readonly progress?: JobProgress }
  | { readonly is: "done"; readonly result: Result }
  | { readonly is: "failed"; readonly why: string; readonly reason?: "DeadlineExceeded" };

export const podOf = ({ metadata }: Job, pods: readonly Pod[]): Pod | undefined =>
  pods.find((pod) => pod.metadata.ownerReferences?.some(({ uid }) => uid === metadata.uid));

/** `events` are the events about a waiting Job, which observe.ts reads. */
export function seenJob<Result extends object>(
  job: Job,
  pods: readonly Pod[],
  told: readonly ToldEvent[] = [],
): SeenJob<Result> {
  const pod = podOf(job, pods);
  if (!pod) return withoutPod(job, told);
  const { name, deletionTimestamp } = pod.metadata;
  const { phase, containerStatuses = [] } = pod.status ?? {};
  const ended = containerStatuses.find((one) => one.name === "backup")?.state?.terminated;
  if (ended) return answerOf(ended);
  if (isOver(job)) return TIMED_OUT;
  if (deletionTimestamp !== undefined) return { is: "failed", why: `Job pod ${name} was deleted.` };
  if (phase === "Failed") return { is: "failed", why: failureOf(pod) };
  if (phase === "Running") return running(pod);
  const why = hindrance(job, pod, told);
  if (why !== undefined) return { is: "waiting", pod: name, why, isHindered: true };
  return { is: "waiting", pod: name, why: `pod ${name} to start (see kubectl describe pod ${name})` };
}

function running<Result>({ metadata: { name, annotations } }: Pod): SeenJob<Result> {
  const progress = progressIn(annotations?.[PROGRESS_ANNOTATION]);
  return { is: "running", pod: name, ...(progress && { progress }) };
}

/** Describes a pod that failed before backup.js could report a result. */
function failureOf({ metadata, status }: Pod): string {
  const { reason, message, initContainerStatuses = [] } = status ?? {};
  const first = initContainerStatuses.find(({ state }) => (state?.terminated?.exitCode ?? 0) !== 0);
  if (first) return endText(first.state?.terminated);
  const why = [reason, message].filter((one) => one !== undefined && one !== "").join(": ");
  return `Job pod ${metadata.name} failed: ${why}.`;
}

/** Kubernetes has terminated the Job and its pod. */
const TIMED_OUT = {
  is: "failed",
  reason: "DeadlineExceeded",
  why: "The Job exceeded its deadline.",
} as const;

const failureIn = ({ status }: Job) =>
  status?.conditions?.find(({ type, status: is }) => type === "Failed" && is === "True");

const isOver = (job: Job): boolean => failureIn(job)?.reason === "DeadlineExceeded";

function withoutPod<Result>(job: Job, told: readonly ToldEvent[]): SeenJob<Result> {
  const { metadata, status } = job;
  if (isOver(job)) return TIMED_OUT;
  const failed = failureIn(job);
  // The Job had a pod, but the pod or its node was deleted.
  if (failed || (status?.failed ?? 0) > 0)
    return { is: "failed", why: `The pod of Job ${metadata.name} no longer exists.` };
  const why = hindrance(job, undefined, told);
  if (why !== undefined) return { is: "waiting", why, isHindered: true };
  return {
    is: "waiting",
    why: `Kubernetes to create the Job's pod (see kubectl describe job ${metadata.name})`,
  };
}

type Terminated = NonNullable<V1ContainerStatus["state"]>["terminated"];

/** backup.js writes its result to the termination message. */
function answerOf<Result extends object>(ended: NonNullable<Terminated>): SeenJob<Result> {
  const answer = parsed(ended.message);
  const error = answer && (answer as { readonly error?: unknown }).error;
  if (typeof error === "string") return { is: "failed", why: error };
  if (ended.exitCode !== 0 || !answer) return { is: "failed", why: endText(ended) };
  return { is: "done", result: answer as Result };
}

function endText(ended: Terminated): string {
  const why = ended?.reason === undefined ? "" : ` (${ended.reason})`;
  const hint = ended?.reason === "OOMKilled" ? " It ran out of memory." : "";
  return `The Job's container exited with code ${ended?.exitCode ?? "unknown"}${why} without reporting an error.${hint}`;
}

function parsed(text: string | undefined): object | undefined {
  try {
    const value: unknown = JSON.parse(text ?? "");
    return typeof value === "object" && value !== null ? value : undefined;
  } catch {
    return undefined;
  }
}

function progressIn(text: string | undefined): JobProgress | undefined {
  const progress = messageInText(JOB_PROGRESS, text);
  return typeof progress === "string" ? undefined : progress;
}
