/** Decides when a schedule's restore test is due, and builds `status.restoreTest`. Pure. */
import { parseCronSchedule, validateCronSchedule } from "../../../api/kinds/cronSchedule";
import { ANNOTATION } from "../../../api/kinds/labels";
import type { MySQLBackupSchedule } from "../../../api/kinds/mysqlbackupschedule";
import {
  getRestoreTestTimes,
  type RestoreTestRun,
  type RestoreTestStatus,
} from "../../../api/kinds/restoreTest";
import type { RestoreTestResult } from "../../../api/wire/restoreTest";
import { formatRfc3339 } from "../../../lib/kube/time";
import { ensureFullStop } from "../jobs/progress";

/** The limits of the schema. */
const MAX_REQUEST_LENGTH = 256;
const MAX_MESSAGE_LENGTH = 4_096;

function findNewRequest({ metadata, status }: MySQLBackupSchedule): string | undefined {
  const request = metadata.annotations?.[ANNOTATION.testRestore]?.slice(0, MAX_REQUEST_LENGTH);
  return request === status?.restoreTest?.observedRequest ? undefined : request;
}

const hasRunArrived = ({ nextRun = "" }: RestoreTestStatus, now: Date): boolean =>
  Date.parse(nextRun) <= now.getTime();

export function needsRestoreTestReconcile(schedule: MySQLBackupSchedule, now: Date): boolean {
  const { generation, deletionTimestamp } = schedule.metadata;
  const { observedGeneration, restoreTest: status } = schedule.status ?? {};
  // The backup loop handles a changed spec first, so that the two status writes do not conflict.
  if (deletionTimestamp !== undefined || observedGeneration !== generation) return false;
  if (!status) return getRestoreTestTimes(schedule) !== undefined;
  if (status.observedGeneration !== generation || status.current || status.phase === "Pending") return true;
  return hasRunArrived(status, now) || (status.phase !== "Invalid" && findNewRequest(schedule) !== undefined);
}

/**
 * Returns the status with the next run, in phase Pending if a test is due, or undefined if tests are disabled.
 * Missed runs result in one late test. A run that arrives during a test is skipped, but a request waits.
 */
export function planRestoreTest(schedule: MySQLBackupSchedule, now: Date): RestoreTestStatus | undefined {
  const times = getRestoreTestTimes(schedule);
  if (!times) return undefined;
  const stored = schedule.status?.restoreTest;
  const problem = validateCronSchedule(times);
  const isActive = !problem && schedule.spec.suspend !== true;
  const next = isActive ? parseCronSchedule(times).nextRun(now) : undefined;
  const status: RestoreTestStatus = {
    ...stored,
    observedGeneration: schedule.metadata.generation,
    activeSince: isActive ? (stored?.activeSince ?? formatRfc3339(now)) : undefined,
    nextRun: next && formatRfc3339(next),
  };
  if (status.current) return status;
  if (!problem) return { ...status, message: undefined, ...decideStart(schedule, now) };
  const field = problem.field === "schedule" ? "spec.restoreTest.schedule" : "spec.timeZone";
  const message = `${field}: ${problem.message}; got ${times[problem.field]}. No restore tests run until this is corrected.`;
  return { ...status, phase: "Invalid", message };
}

function decideStart(schedule: MySQLBackupSchedule, now: Date): RestoreTestStatus {
  const { suspend, immediate } = schedule.spec;
  const stored = schedule.status?.restoreTest;
  const observedRequest = findNewRequest(schedule);
  if (observedRequest !== undefined) return { phase: "Pending", observedRequest };
  if (stored?.phase === "Pending") return { phase: "Pending" };
  if (suspend === true) return { phase: "Suspended" };
  const isDue = stored ? hasRunArrived(stored, now) : immediate === true;
  return { phase: isDue ? "Pending" : "Scheduled" };
}

export type RestoreTestObservation =
  | { readonly kind: "waiting"; readonly waitsFor: string }
  | { readonly kind: "running"; readonly message: string }
  | { readonly kind: "failed"; readonly reason: "NotStarted" | "RestoreFailed"; readonly message: string }
  | {
      readonly kind: "restored";
      readonly result: RestoreTestResult;
      /** The time of the backup's data, which is the recovery point unless binary logs were replayed. */
      readonly dataTime?: string | undefined;
    };

export const buildWaitingTestStatus = (status: RestoreTestStatus, waitsFor: string): RestoreTestStatus => ({
  ...status,
  message: `Waiting for ${waitsFor}.`.slice(0, MAX_MESSAGE_LENGTH),
});

/** A finished test stays `current` until its Job is deleted, so that a restarted controller still deletes it. */
export function buildObservedTestStatus(
  status: RestoreTestStatus,
  { backup }: RestoreTestRun,
  observation: RestoreTestObservation,
  now: Date,
): RestoreTestStatus {
  if (observation.kind === "waiting") return buildWaitingTestStatus(status, observation.waitsFor);
  if (observation.kind === "running")
    return { ...status, phase: "Running", message: observation.message.slice(0, MAX_MESSAGE_LENGTH) };
  const endTime = formatRfc3339(now);
  const finished = { ...status, phase: "CleaningUp", message: undefined } as const;
  const fail = ({ reason, message }: Omit<NonNullable<RestoreTestStatus["lastResult"]>, "endTime">) => {
    const text = `The restore test of backup ${backup} failed: ${ensureFullStop(message)}`;
    return { ...finished, lastResult: { reason, endTime, message: text.slice(0, MAX_MESSAGE_LENGTH) } };
  };
  if (observation.kind === "failed") return fail(observation);
  const { fault, recoverySeconds, restoredTo } = observation.result;
  const point = restoredTo ?? observation.dataTime;
  const source = restoredTo === undefined ? "the time of the backup's data" : "the last archived commit";
  const pointNote = point === undefined ? "" : ` The recovery point was ${point}, ${source}.`;
  if (fault) return fail({ reason: fault.reason, message: `${ensureFullStop(fault.message)}${pointNote}` });
  const logs = restoredTo === undefined ? "without binary logs" : "and the binary logs";
  const message = `The restore test passed: backup ${backup} ${logs} took ${recoverySeconds} s to restore.${pointNote}`;
  return {
    ...finished,
    lastResult: { reason: "Succeeded", message, endTime },
    lastSuccess: { backup, endTime, recoverySeconds, restoredTo },
  };
}
