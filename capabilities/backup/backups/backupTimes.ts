/**
 * Dates a successful backup. The times decide its timeline and when it and other backups expire, so the clocks
 * of the controller and the Job are checked against each other and against the API server's. Pure.
 */
import type { MySQLBackup } from "../../../api/kinds/mysqlbackup";
import { MAX_CLOCK_SKEW_MS } from "../../../api/plan/recoverable";
import { formatRfc3339 } from "../../../lib/kube/time";
import type { SuccessfulJobResult } from "../jobs/progress";

export function decideBackupTimes(
  { metadata, status = {} }: MySQLBackup,
  { begunAt, dataAt, endedAt }: SuccessfulJobResult,
  now: Date,
): Readonly<Record<"startTime" | "dataTime" | "endTime", string>> {
  const createdMs = Date.parse(metadata.creationTimestamp ?? "") || 0;
  const chooseTime = (candidates: readonly (string | undefined)[], latestMs: number): number =>
    candidates
      .map((text) => Date.parse(text ?? ""))
      .find((ms) => ms >= createdMs - MAX_CLOCK_SKEW_MS && ms <= latestMs + MAX_CLOCK_SKEW_MS) ?? latestMs;
  const endMs = chooseTime([endedAt], Math.max(now.getTime(), createdMs));
  const format = (ms: number): string => formatRfc3339(new Date(ms));
  const startTime = format(chooseTime([status.startTime, begunAt], endMs));
  // A snapshot has no dataAt, because it is requested as the backup starts.
  return { startTime, dataTime: format(chooseTime([dataAt, startTime], endMs)), endTime: format(endMs) };
}

/** Returns the time in a backup's path. A clock that is behind must not make it look older than its request. */
export function choosePathTime({ metadata }: MySQLBackup, now: Date): Date {
  const created = new Date(metadata.creationTimestamp ?? now);
  return created.getTime() > now.getTime() + MAX_CLOCK_SKEW_MS ? created : now;
}
