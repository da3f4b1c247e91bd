/** Formats a Job's progress and errors for status messages. Pure. */
import type { JobProgress } from "../../../api/wire/jobProgress";
import type { JobResult } from "../../../api/wire/backups";
import { formatQuantity } from "../../../api/kinds/quantity";
import type { SeenJob } from "./seen";

export type GoodResult = Exclude<JobResult, { readonly error: string }>;

/** Progress as it appears in a status. */
export interface ShownProgress {
  readonly step?: string;
  readonly done?: string;
  readonly total?: string;
  readonly percent?: string;
  readonly rate?: string;
  readonly left?: string;
}

/** The values are rounded, because the status is written at most every few seconds. */
export function shownProgress({
  phase: step,
  bytes,
  totalBytes,
  bytesPerSecond,
}: JobProgress): ShownProgress {
  const done = {
    step: step.slice(0, 32),
    done: formatQuantity(bytes),
    rate: `${formatQuantity(bytesPerSecond)}/s`,
  };
  if (totalBytes === 0) return done;
  const percent = `${Math.min(100, Math.floor((100 * bytes) / totalBytes))}%`;
  const seconds = bytesPerSecond === 0 ? undefined : Math.max(0, totalBytes - bytes) / bytesPerSecond;
  const left = seconds !== undefined && { left: roughly(seconds) };
  return { ...done, total: formatQuantity(totalBytes), percent, ...left };
}

/** Formats an estimate as "40s", "3m" or "2h". More precision would be misleading. */
export function roughly(seconds: number): string {
  const [size, unit] = seconds < 90 ? [10, "s"] : seconds < 5_400 ? [60, "m"] : [3_600, "h"];
  const count = Math.ceil(seconds / size);
  return unit === "s" ? `${count * size}s` : `${count}${unit}`;
}

type UnderWay = Extract<SeenJob<GoodResult>, { is: "waiting" | "running" }>;

/** `activity` describes what the Job is doing, without a full stop. */
export function jobWay(seen: UnderWay, doing: string): string {
  if (seen.is === "waiting") return `${doing}: waiting for ${seen.why}.`;
  if (!seen.progress) return `${doing}.`;
  const { step = "", done = "", total, percent, left } = shownProgress(seen.progress);
  const size = total === undefined ? done : `${done} of ${total}, ${percent ?? ""}`;
  const part = seen.progress.part === undefined ? "" : ` ${seen.progress.part}`;
  return `${doing}: ${step}${part}, ${size}${left === undefined ? "" : `, about ${left} left`}.`;
}

export const restoreWay = (seen: UnderWay, location: string): string => jobWay(seen, `Restoring ${location}`);

/** Errors from Jobs and from Kubernetes may or may not end with a full stop. */
export const ensureFullStop = (text: string): string => (/[.!?]$/.test(text) ? text : `${text}.`);
