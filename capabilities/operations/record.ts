/** Builds MySQLOperation.status for each phase of an operation. Pure. */
import { GOOD, setCondition, type Condition, type Reason } from "../../api/kinds/conditions";
import { formatDuration, parseDurationMs } from "../../api/kinds/duration";
import type { DefaultedMySQLOperationSpec } from "../../api/generated/mysqloperation";
import {
  timeoutOf,
  withOperationDefaults,
  type MySQLOperation,
  type MySQLOperationStatus,
} from "../../api/kinds/mysqloperation";
import { rfc3339 } from "../../kube/time";

export interface Operation extends MySQLOperation {
  readonly spec: DefaultedMySQLOperationSpec;
}

export type RecordStatus = MySQLOperationStatus;
export type RecordStep = NonNullable<RecordStatus["steps"]>[number];

/** A step as a procedure reports it. Timestamps are added when it is stored. */
export interface StepNow {
  readonly name: string;
  readonly phase: RecordStep["phase"];
  readonly message?: string;
}

export interface End {
  readonly phase: "Succeeded" | "Failed" | "Cancelled";
  /** The reason of the Failed condition. */
  readonly why?: "Refused" | "TimedOut" | "Cancelled" | "ClusterMissing" | "Error";
  /** The text of `status.result`, as complete sentences. */
  readonly result: string;
}

const MESSAGE_MAX = 1_000;
const ENDED = ["Succeeded", "Failed", "Cancelled"];

/** Applies the schema's defaults and caps the timeout. */
export function defaultedOperation(operation: MySQLOperation): Operation {
  const spec = withOperationDefaults(operation.spec);
  return { ...operation, spec: { ...spec, timeout: timeoutOf(spec) } };
}

export function isEnded({ status }: Pick<MySQLOperation, "status">): boolean {
  return ENDED.includes(status?.phase ?? "");
}

/**
 * The timeout counts from creation, so that an operation cannot run unexpectedly hours after it was
 * requested. With `at: window` it counts from the start instead, because the windows decide when the
 * operation may run.
 */
export function isTimedOut({ metadata, spec, status }: Operation, now: Date): boolean {
  const start = spec.at === "window" ? status?.startTime : metadata.creationTimestamp;
  const from = Date.parse(start ?? "") || now.getTime();
  return now.getTime() - from >= parseDurationMs(spec.timeout);
}

/** Whether a finished operation has outlived its `ttl`. */
export function isExpired({ spec, status }: Operation, now: Date): boolean {
  const ended = Date.parse(status?.completionTime ?? "");
  return !Number.isNaN(ended) && now.getTime() - ended >= parseDurationMs(spec.ttl);
}

export function queued({ metadata, status = {} }: Operation, waitsFor: string, now: Date): RecordStatus {
  const conditions = told(status, { reason: "Queued", message: `Waiting for ${waitsFor}.` }, now);
  return { ...status, phase: "Queued", observedGeneration: metadata.generation, conditions };
}

/** This status is stored before the operation changes anything. */
export function begun(
  { metadata, status = {} }: Operation,
  {
    steps,
    before,
  }: { readonly steps: readonly StepNow[]; readonly before: Readonly<Record<string, string>> },
  now: Date,
): RecordStatus {
  const next: RecordStatus = { ...status, phase: "Running", startTime: rfc3339(now), before };
  return withSteps({ ...next, observedGeneration: metadata.generation }, steps, { now });
}

/** `waitsFor` is what the next step is waiting for. It is absent while the step is executing. */
export function withSteps(
  status: RecordStatus,
  steps: readonly StepNow[],
  { now, waitsFor }: { readonly now: Date; readonly waitsFor?: string },
): RecordStatus {
  const dated = steps.map((step) => datedStep(step, status.steps, now));
  const done = dated.filter(({ phase }) => phase === "Succeeded" || phase === "Skipped").length;
  const message = waitsFor === undefined ? "The operation is in progress." : `Waiting for ${waitsFor}.`;
  const conditions = told(status, { reason: "Running", message }, now);
  return { ...status, steps: dated, progress: `${done}/${dated.length}`, conditions };
}

/** Running steps succeed or fail with the operation, and pending steps are skipped. */
export function ended(status: RecordStatus, { phase, why = "Error", result }: End, now: Date): RecordStatus {
  const text = result.slice(0, 4_000);
  const isDone = phase === "Succeeded";
  const close = ({ phase: was }: RecordStep): RecordStep["phase"] =>
    was === "Running" ? (isDone ? "Succeeded" : "Failed") : was === "Pending" ? "Skipped" : was;
  const steps = (status.steps ?? []).map((step) =>
    datedStep({ ...step, phase: close(step) }, status.steps, now),
  );
  const at = rfc3339(now);
  const start = status.startTime ?? at;
  // The start time has a resolution of one second.
  const seconds = Math.max(1, Math.round((now.getTime() - Date.parse(start)) / 1_000));
  const complete = { type: "Complete", status: isDone ? "True" : "False", message: text } as const;
  const failed = { type: "Failed", status: isDone ? "False" : "True", message: text } as const;
  const conditions = both(
    status,
    [
      { ...complete, reason: isDone ? GOOD : "NotDone" },
      { ...failed, reason: isDone ? GOOD : why },
    ],
    now,
  );
  return {
    ...status,
    phase,
    ...(steps.length > 0 && { steps }),
    conditions,
    result: text,
    completionTime: at,
    ...(status.startTime !== undefined && { duration: formatDuration(seconds * 1_000) }),
  };
}

function datedStep(step: StepNow, before: RecordStatus["steps"], now: Date): RecordStep {
  const { startTime, endTime } = before?.find(({ name }) => name === step.name) ?? {};
  const at = rfc3339(now);
  const message = step.message?.slice(0, MESSAGE_MAX);
  const base = { name: step.name, phase: step.phase, ...(message !== undefined && { message }) };
  if (step.phase === "Pending") return base;
  if (step.phase === "Running") return { ...base, startTime: startTime ?? at };
  if (step.phase === "Skipped") return base;
  return { ...base, startTime: startTime ?? at, endTime: endTime ?? at };
}

type Said = Pick<Condition, "type" | "status" | "reason" | "message">;

function told(
  status: RecordStatus,
  { reason, message }: { readonly reason: Reason; readonly message: string },
  now: Date,
): RecordStatus["conditions"] {
  const text = message.slice(0, 4_000);
  return both(
    status,
    [
      { type: "Complete", status: "False", reason, message: text },
      { type: "Failed", status: "False", reason: GOOD, message: "The operation has not failed." },
    ],
    now,
  );
}

function both(
  { conditions = [] }: RecordStatus,
  said: readonly Said[],
  now: Date,
): RecordStatus["conditions"] {
  const known = conditions as readonly Condition[];
  return said.reduce((list, one) => setCondition(list, one, rfc3339(now)), known);
}
