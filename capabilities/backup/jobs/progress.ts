/** Formats a Job's progress and errors for status messages. Pure. */
import type { JobProgress } from "../../../api/wire/jobProgress";
import type { BackupJobResult } from "../../../api/wire/backups";
import { formatQuantity } from "../../../api/kinds/quantity";
import type { BackupJobState } from "./jobState";

export type SuccessfulJobResult = Exclude<BackupJobResult, { readonly error: string }>;

export interface FormattedJobProgress {
  readonly step?: string;
  readonly done?: string;
  readonly total?: string;
  readonly percent?: string;
  readonly rate?: string;
  readonly left?: string;
}

/** The values are rounded, because the status is written at most every few seconds. */
export function formatJobProgress({
  phase: step,
  bytes,
  totalBytes,
  bytesPerSecond,
}: JobProgress): FormattedJobProgress {
  const rate = `${formatQuantity(bytesPerSecond)}/s`;
  const done = { step: step.slice(0, 32), done: formatQuantity(bytes), rate };
  if (totalBytes === 0) return done;
  const percent = `${Math.min(100, Math.floor((100 * bytes) / totalBytes))}%`;
  const seconds = bytesPerSecond === 0 ? undefined : Math.max(0, totalBytes - bytes) / bytesPerSecond;
  const left = seconds !== undefined && { left: formatRemainingTime(seconds) };
  return { ...done, total: formatQuantity(totalBytes), percent, ...left };
}

/** Formats an estimate as "40s", "3m" or "2h". More precision would be misleading. */
export function formatRemainingTime(seconds: number): string {
  const [size, unit] = seconds < 90 ? [10, "s"] : seconds < 5_400 ? [60, "m"] : [3_600, "h"];
  const count = Math.ceil(seconds / size);
  return unit === "s" ? `${count * size}s` : `${count}${unit}`;
}

type UnfinishedJobState = Extract<BackupJobState<SuccessfulJobResult>, { kind: "waiting" | "running" }>;

/** `activity` describes what the Job is doing, without a full stop. */
export function describeJobProgress(jobState: UnfinishedJobState, activity: string): string {
  if (jobState.kind === "waiting") return `${activity}: waiting for ${jobState.cause}.`;
  if (!jobState.progress) return `${activity}.`;
  const { step = "", done = "", total, percent, left } = formatJobProgress(jobState.progress);
  const soFar = jobState.progress.bytes === 0 ? "" : `, ${done} so far`;
  const size = total === undefined ? soFar : `, ${done} of ${total}, ${percent ?? ""}`;
  const part = jobState.progress.part === undefined ? "" : ` ${jobState.progress.part}`;
  return `${activity}: ${step}${part}${size}${left === undefined ? "" : `, about ${left} left`}.${describeStoreWait(jobState.progress)}`;
}

/** Returns a sentence with a leading space, or nothing if the store is responding. */
export const describeStoreWait = (progress: JobProgress | undefined): string =>
  progress?.storeProblem === undefined
    ? ""
    : ` A request to the backup store has failed (${progress.storeProblem}). The Job is retrying it.`;

export const describeRestoreProgress = (jobState: UnfinishedJobState, location: string): string =>
  describeJobProgress(jobState, `Restoring ${location}`);

/** Errors from Jobs and from Kubernetes may or may not end with a full stop. */
export const ensureFullStop = (text: string): string => (/[.!?]$/.test(text) ? text : `${text}.`);
