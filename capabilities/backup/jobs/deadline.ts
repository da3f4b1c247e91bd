/**
 * Lets a Job run for as long as it makes progress (docs/adr/0067-members-with-large-data.md). A stalled
 * Job normally ends itself. Its Kubernetes deadline ends one that never starts or is frozen.
 */
import type { KubeClient } from "../../../lib/kube/port";
import { RESTORE_JOB_DEADLINE_SECONDS, type Job } from "./jobs";
import type { BackupJobState } from "./jobState";

/** Limits the writes to one an hour for each Job. */
const MIN_EXTENSION_SECONDS = 3_600;

const getCreationMs = ({ metadata }: Job): number => Date.parse(metadata.creationTimestamp ?? "") || 0;

/** Returns the deadline that the Job's last progress has earned. The Job's clock is not trusted to be ahead. */
function computeDeadlineSeconds(job: Job, jobState: BackupJobState<unknown>, now: Date): number {
  const current = job.spec?.activeDeadlineSeconds ?? Infinity;
  const progressMs = jobState.kind === "running" ? jobState.progress?.advancedAtMs : undefined;
  if (progressMs === undefined) return current;
  const workedMs = Math.min(progressMs, now.getTime()) - getCreationMs(job);
  const extendedSeconds = Math.ceil(workedMs / 1_000) + RESTORE_JOB_DEADLINE_SECONDS;
  return extendedSeconds - current >= MIN_EXTENSION_SECONDS ? extendedSeconds : current;
}

export const isJobOverdue = (job: Job, jobState: BackupJobState<unknown>, now: Date): boolean =>
  now.getTime() - getCreationMs(job) >= 1_000 * computeDeadlineSeconds(job, jobState, now);

/** Moves the deadline to a day after the Job's last progress. Do not call this if the user set the deadline. */
export async function extendJobDeadline(
  { kube, now }: { readonly kube: Pick<KubeClient, "patch">; readonly now: Date },
  job: Job,
  jobState: BackupJobState<unknown>,
): Promise<void> {
  const { name, namespace } = job.metadata;
  const activeDeadlineSeconds = computeDeadlineSeconds(job, jobState, now);
  if (activeDeadlineSeconds > (job.spec?.activeDeadlineSeconds ?? Infinity))
    await kube.patch(
      { apiVersion: "batch/v1", kind: "Job", name, namespace },
      { spec: { activeDeadlineSeconds } },
    );
}
