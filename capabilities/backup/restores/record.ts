/** Builds MySQLRestore.status for each stage of an in-place restore. Pure. */
import {
  GOOD,
  setCondition,
  type Condition,
  type Observed,
  type Reason,
} from "../../../api/kinds/conditions";
import type { MySQLRestore, MySQLRestoreStatus } from "../../../api/kinds/mysqlrestore";
import { rfc3339 } from "../../../kube/time";
import { attemptError, lastErrorIn } from "../jobs/lastError";
import { ensureFullStop } from "../jobs/progress";

/** The limit in the CRD schema. */
const MESSAGE_MAX = 4_000;

export type FailedWhy = "Refused" | "ClusterMissing" | "Error";

const NO_ERROR: Observed = {
  type: "Failed",
  status: "False",
  reason: GOOD,
  message: "No errors.",
};

const withCondition = (status: MySQLRestoreStatus, condition: Observed, now: Date): MySQLRestoreStatus => ({
  ...status,
  conditions: said(status, [condition], now),
});

/**
 * Builds the status of an unfinished restore. With `isHeldUp`, the Failed condition repeats the message
 * instead of reporting no errors.
 */
export function told(
  { metadata, status = {} }: MySQLRestore,
  {
    reason,
    message,
    isHeldUp = false,
  }: { readonly reason: Reason; readonly message: string; readonly isHeldUp?: boolean },
  now: Date,
): MySQLRestoreStatus {
  const all: readonly Observed[] = [
    { type: "Complete", status: "False", reason, message },
    lastErrorIn(status) ?? (isHeldUp ? { ...NO_ERROR, message } : NO_ERROR),
  ];
  return { ...status, observedGeneration: metadata.generation, conditions: said(status, all, now) };
}

export function waiting(restore: MySQLRestore, waitsFor: string, now: Date): MySQLRestoreStatus {
  const reason = restore.status?.startTime === undefined ? "Queued" : "Running";
  const status = told(
    restore,
    { reason, message: ensureFullStop(`Waiting for ${waitsFor}`), isHeldUp: true },
    now,
  );
  return { ...status, phase: status.phase ?? "Pending" };
}

/** A step has failed and will be retried. Its error stays visible until the step succeeds. */
export const retrying = (restore: MySQLRestore, why: string, now: Date): MySQLRestoreStatus =>
  withCondition(
    waiting(restore, `a retry after this error: ${why}`, now),
    attemptError(ensureFullStop(why)),
    now,
  );

/** This status is written before the Job is created. */
export function begun(
  restore: MySQLRestore,
  { instance, origin }: { readonly instance: string; readonly origin: string },
  now: Date,
): MySQLRestoreStatus {
  const message = `Preparing the restored data${origin} alongside the current data on ${instance}.`;
  const status = told(restore, { reason: "Running", message }, now);
  return { ...status, phase: "Preparing", instance, startTime: rfc3339(now) };
}

/** The restored data is complete but not in use yet. */
export const prepared = (status: MySQLRestoreStatus, restoredTo: string): MySQLRestoreStatus => ({
  ...status,
  restoredTo: restoredTo.slice(0, 1_024),
});

/** From this status on, only a member with the new `clusterId` may become the primary. */
export function closed(
  restore: MySQLRestore,
  { clusterId, failure }: { readonly clusterId: string; readonly failure?: string },
  now: Date,
): MySQLRestoreStatus {
  const why = failure === undefined ? "" : ` ${failure}`;
  const message = `Swapping the data. The cluster is unavailable until the swap completes.${why}`;
  const status = told(restore, { reason: "Running", message }, now);
  const swap = { clusterId, closedTime: rfc3339(now), ...(failure !== undefined && { failure }) };
  return {
    ...(failure === undefined ? status : withCondition(status, attemptError(ensureFullStop(failure)), now)),
    phase: "Swapping",
    swap,
  };
}

/**
 * This status is written before the swap request is sent, so that any controller knows that it may have
 * arrived.
 */
export const ordered = ({ status = {} }: MySQLRestore, now: Date): MySQLRestoreStatus => ({
  ...status,
  swap: { ...status.swap, orderedTime: status.swap?.orderedTime ?? rfc3339(now) },
});

/** The cluster resumes with its current data. The time of the attempt is kept to delay the next one. */
export function reopened(restore: MySQLRestore, why: string, now: Date): MySQLRestoreStatus {
  const isBack = restore.spec.conclude === "revert";
  const message = `Cancelled the data swap: ${why}. The cluster continues with its current data. Retrying in one minute.`;
  const status = told(restore, { reason: isBack ? "AwaitingConclusion" : "Running", message }, now);
  const { closedTime } = status.swap ?? {};
  const swap = closedTime === undefined ? {} : { closedTime };
  return {
    ...withCondition(status, attemptError(`Cancelled the data swap: ${ensureFullStop(why)}`), now),
    phase: isBack ? "AwaitingConclusion" : "Preparing",
    swap,
  };
}

/** The message tells the user how to conclude the restore. */
export function awaiting(restore: MySQLRestore, origin: string, now: Date): MySQLRestoreStatus {
  const { restoredTo = "", instance = "" } = restore.status ?? {};
  const back =
    restore.spec.followed === true
      ? ""
      : '; "revert" switches back to it and discards all writes since the restore';
  const message =
    `The cluster is serving the restored data${origin} as of ${restoredTo}. Check the data, then set spec.conclude: ` +
    `"accept" deletes the pre-restore data on ${instance}${back}.`;
  const status = told(restore, { reason: "AwaitingConclusion", message }, now);
  return { ...withCondition(status, NO_ERROR, now), phase: "AwaitingConclusion" };
}

/** This status is written before any object is created for the restore. */
export function begunDatabases(restore: MySQLRestore, now: Date): MySQLRestoreStatus {
  const status = told(
    restore,
    { reason: "Running", message: "Loading the restored databases alongside the current ones." },
    now,
  );
  return { ...status, phase: "Preparing", startTime: rfc3339(now) };
}

/** The databases cannot be restored. The restore fails once the partly loaded data is dropped. */
export function givenUp(restore: MySQLRestore, failure: string, now: Date): MySQLRestoreStatus {
  const status = told(
    restore,
    { reason: "Running", message: `Cleaning up after the restore failed: ${ensureFullStop(failure)}` },
    now,
  );
  return {
    ...withCondition(status, attemptError(ensureFullStop(failure)), now),
    phase: "Preparing",
    swap: { failure: failure.slice(0, MESSAGE_MAX), closedTime: rfc3339(now) },
  };
}

export interface Taken {
  /** The result of `describeRestoreOrigin`. */
  readonly origin: string;
  readonly databases: string;
  readonly former: string;
  /** The objects that MySQL could not recreate. */
  readonly refused: readonly string[];
}

export function awaitingDatabases(
  restore: MySQLRestore,
  { databases, former, refused, origin }: Taken,
  now: Date,
): MySQLRestoreStatus {
  const broken = refused.length === 0 ? "" : ` MySQL could not recreate: ${refused.join("; ")}.`;
  const message =
    `Restored ${databases}${origin} as of ${restore.status?.restoredTo ?? ""}. Check the data, then set spec.conclude: "accept" deletes the ` +
    `pre-restore data in ${former}; "revert" switches back to it and discards all writes to ${databases} since the restore.${broken}`;
  const status = told(restore, { reason: "AwaitingConclusion", message }, now);
  return { ...withCondition(status, NO_ERROR, now), phase: "AwaitingConclusion" };
}

export interface End {
  readonly phase: "Accepted" | "Reverted" | "Failed";
  readonly why?: FailedWhy;
  /** A complete sentence. */
  readonly message: string;
}

export function ended(
  { metadata, status = {} }: MySQLRestore,
  { phase, why = "Error", message }: End,
  now: Date,
): MySQLRestoreStatus {
  const isDone = phase !== "Failed";
  const all: readonly Observed[] = [
    { type: "Complete", status: isDone ? "True" : "False", reason: isDone ? GOOD : "NotDone", message },
    { type: "Failed", status: isDone ? "False" : "True", reason: isDone ? GOOD : why, message },
  ];
  const conditions = said(status, all, now);
  return { ...status, phase, endTime: rfc3339(now), observedGeneration: metadata.generation, conditions };
}

function said(
  { conditions = [] }: MySQLRestoreStatus,
  all: readonly Observed[],
  now: Date,
): MySQLRestoreStatus["conditions"] {
  const short = all.map((one) => ({ ...one, message: one.message.slice(0, MESSAGE_MAX) }));
  const known = conditions as readonly Condition[];
  return short.reduce((list, one) => setCondition(list, one, rfc3339(now)), known);
}
