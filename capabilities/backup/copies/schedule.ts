/** Decides which run of a MySQLBackupSchedule is due and which of its backups have expired. Pure. */
import type { Retention } from "../../../api/wire/backups";
import { GOOD, setCondition, type Condition, type Observed } from "../../../api/kinds/conditions";
import { parseDurationMs } from "../../../api/kinds/duration";
import type { ClusterEvent } from "../../../api/kinds/events";
import { FINALIZER, LABEL } from "../../../api/kinds/labels";
import { MYSQLBACKUP_KIND, type MySQLBackup } from "../../../api/kinds/mysqlbackup";
import type { MySQLBackupSchedule, MySQLBackupScheduleStatus } from "../../../api/kinds/mysqlbackupschedule";
import { API_VERSION } from "../../../api/kinds/names";
import { expired } from "../../../api/plan/retention";
import { rfc3339 } from "../../../kube/time";
import type { Clock } from "../../../api/kinds/clock";
import type { Needed } from "./kind";
import { isBegun, isEnded, isPinned } from "./record";

/** A run that cannot start within this time is skipped. */
const START_DEADLINE = "2m";
/** Leaves space for the rest of the condition message. */
const SAID_MAX = 2_000;
/** Enough failed backups to diagnose the cause. */
const FAILED_KEPT = 3;

export interface Decision {
  readonly make?: MySQLBackup;
  /** The backups to delete, together with any data they have. */
  readonly remove: readonly MySQLBackup[];
  readonly status: MySQLBackupScheduleStatus;
  readonly events: readonly ClusterEvent[];
}

/** `backups` are the backups that the schedule created. */
export function decideSchedule(
  schedule: MySQLBackupSchedule,
  own: readonly MySQLBackup[],
  { clock, now, isNeeded }: { readonly clock: Clock; readonly now: Date; readonly isNeeded?: Needed },
): Decision {
  const due = dueRun(schedule, clock, now);
  const run = due && decideRun(schedule, own, { due, now });
  const remove = noLongerKept(schedule, own, now, isNeeded);
  const next = schedule.spec.suspend === true ? undefined : clock.next(now);
  const expiry = remove
    .filter(({ status }) => status?.phase === "Succeeded")
    .map(({ metadata }) => metadata.name);
  return {
    remove,
    ...(run?.make && { make: run.make }),
    status: statusOf(schedule, {
      own,
      next,
      now,
      ...(run?.make && { lastRun: due }),
      ...(run?.event && { leftOut: ` ${run.event.message}` }),
    }),
    events: [
      ...(run?.event ? [run.event] : []),
      ...(expiry.length > 0
        ? [{ reason: "Expired", message: `Deleting expired backups: ${expiry.join(", ")}.` } as const]
        : []),
    ],
  };
}

/** Returns only the latest due run, so that a long outage does not cause a burst of backups. */
function dueRun({ metadata, spec, status }: MySQLBackupSchedule, clock: Clock, now: Date): Date | undefined {
  if (spec.suspend === true) return undefined;
  const isNew = status?.lastRun === undefined && status?.nextRun === undefined;
  if (isNew) return spec.immediate === true ? new Date(metadata.creationTimestamp ?? now) : undefined;
  const isOther = status?.observedGeneration !== metadata.generation;
  const isDue = Date.parse(status?.nextRun ?? "") <= now.getTime();
  return isDue && !isOther ? clock.last(1, now)[0] : undefined;
}

interface Run {
  readonly make?: MySQLBackup;
  readonly event?: ClusterEvent;
}

function decideRun(
  schedule: MySQLBackupSchedule,
  own: readonly MySQLBackup[],
  { due, now }: { readonly due: Date; readonly now: Date },
): Run {
  const { spec, status } = schedule;
  const missed = (why: string): Run => ({
    event: { reason: "Missed", message: `Skipped the backup scheduled for ${rfc3339(due)}: ${why}.` },
  });
  const isFirst = status?.lastRun === undefined && spec.immediate === true;
  const lateMs = now.getTime() - due.getTime();
  if (!isFirst && lateMs > parseDurationMs(spec.startDeadline ?? START_DEADLINE))
    return missed(
      `the controller did not start it within the startDeadline of ${spec.startDeadline ?? START_DEADLINE}`,
    );
  const make = backupOf(schedule, due);
  const open = own.filter((one) => !isEnded(one) && one.metadata.name !== make.metadata.name);
  const [before] = spec.concurrency === "queue" ? open.filter((one) => !isBegun(one)) : open;
  if (before) return missed(`backup ${before.metadata.name} has not finished`);
  return { make };
}

/** Formats a time as 202611210230. */
export const minuteOf = (time: Date): string => time.toISOString().slice(0, 16).replace(/\D/g, "");

/** The name derives from the scheduled time, which makes creation idempotent. */
export function backupOf({ metadata, spec }: MySQLBackupSchedule, due: Date): MySQLBackup {
  const { cluster, clusterNamespace, template = {} } = spec;
  return {
    apiVersion: API_VERSION,
    kind: MYSQLBACKUP_KIND,
    metadata: {
      name: `${metadata.name}-${minuteOf(due)}`,
      namespace: metadata.namespace,
      labels: { [LABEL.cluster]: cluster, [LABEL.schedule]: metadata.name },
      finalizers: [FINALIZER],
    },
    spec: { cluster, ...(clusterNamespace !== undefined && { clusterNamespace }), ...template },
  };
}

/**
 * Applies `spec.keep`, which never expires the last successful backup or one that the archive needs. Also
 * selects all but the newest few failed backups.
 */
export function noLongerKept(
  { spec }: Pick<MySQLBackupSchedule, "spec">,
  own: readonly MySQLBackup[],
  now: Date,
  isNeeded: Needed = () => false,
): readonly MySQLBackup[] {
  const present = own.filter(({ metadata }) => metadata.deletionTimestamp === undefined);
  const good = present.filter(({ status }) => status?.phase === "Succeeded");
  const { for: age, ...rules } = spec.keep ?? {};
  const keep: Retention = { ...rules, ...(age !== undefined && { forMs: parseDurationMs(age) }) };
  const known = good.map((one) => ({
    path: one.metadata.name,
    begunAt: new Date(begunMs(one)),
    pinned: isPinned(one),
  }));
  const gone = new Set(expired(known, keep, now).backups);
  const failed = present
    .filter((one) => one.status?.phase === "Failed" && !isPinned(one))
    .sort((a, b) => begunMs(b) - begunMs(a))
    .slice(FAILED_KEPT);
  return [...good.filter((one) => gone.has(one.metadata.name) && !isNeeded(one)), ...failed];
}

const begunMs = ({ status, metadata }: MySQLBackup): number =>
  Date.parse(status?.startTime ?? metadata.creationTimestamp ?? "") || 0;

/**
 * Returns the end of the Ready message if the latest finished backup failed, and otherwise an empty string.
 */
export function saidOfLast(own: readonly MySQLBackup[]): string {
  const endedMs = ({ status }: MySQLBackup): number => Date.parse(status?.endTime ?? "") || 0;
  const [last] = own.filter(isEnded).sort((a, b) => endedMs(b) - endedMs(a));
  if (last?.status?.phase !== "Failed") return "";
  const why = last.status.conditions?.find(({ type }) => type === "Failed")?.message ?? "";
  return ` The latest backup, ${last.metadata.name}, failed: ${why.slice(0, SAID_MAX)}`;
}

/** Returns when the last successful backup finished. */
export function lastSuccess(own: readonly MySQLBackup[]): string | undefined {
  const ends = own.flatMap(({ status }) => (status?.phase === "Succeeded" ? (status.endTime ?? []) : []));
  return ends.sort((a, b) => Date.parse(b) - Date.parse(a))[0];
}

/**
 * Returns the time since which a backup should have succeeded, allowing one of two consecutive runs to fail.
 * Returns undefined if the schedule is inactive or has not had two runs.
 */
export function expectedSince(
  { metadata, spec }: MySQLBackupSchedule,
  clock: Clock,
  now: Date,
): Date | undefined {
  if (spec.suspend === true || metadata.deletionTimestamp !== undefined) return undefined;
  const since = clock.last(2, now)[1];
  const isOlder = since !== undefined && since.getTime() < Date.parse(metadata.creationTimestamp ?? "");
  return isOlder ? undefined : since;
}

interface Times {
  readonly own: readonly MySQLBackup[];
  readonly next?: Date;
  readonly lastRun?: Date;
  /** The message about a skipped run. */
  readonly leftOut?: string;
  readonly now: Date;
}

function statusOf(
  { metadata, spec, status = {} }: MySQLBackupSchedule,
  { own, next, lastRun, leftOut, now }: Times,
): MySQLBackupScheduleStatus {
  const { nextRun: _before, ...rest } = status;
  const success = lastSuccess(own) ?? status.lastSuccess;
  const isSuspended = spec.suspend === true;
  const known = (status.conditions ?? []) as readonly Condition[];
  const ready: Told = isSuspended
    ? {
        status: "False",
        reason: "Suspended",
        message: "The schedule is suspended. Set spec.suspend: false to resume backups.",
      }
    : next
      ? {
          status: "True",
          reason: GOOD,
          message: `The schedule is active.${leftOut ?? ""}${saidOfLast(own)}`,
        }
      : refusing(
          `spec.schedule: ${spec.schedule} never matches a date. Use a cron expression such as 30 2 * * *.`,
        );
  return {
    ...rest,
    phase: isSuspended ? "Suspended" : next ? "Active" : "Failed",
    observedGeneration: metadata.generation,
    conditions: conditionsWith(known, ready, now),
    ...(lastRun && { lastRun: rfc3339(lastRun) }),
    ...(next && { nextRun: rfc3339(next) }),
    ...(success !== undefined && { lastSuccess: success }),
  };
}

type Told = Omit<Observed, "type">;

const refusing = (message: string): Told => ({ status: "False", reason: "Refused", message });

/** A problem that the user must fix also sets Stalled. */
function conditionsWith(known: readonly Condition[], ready: Told, now: Date): readonly Condition[] {
  const isStuck = ready.reason === "Refused";
  const stalled: Told = isStuck
    ? { ...ready, status: "True" }
    : { status: "False", reason: GOOD, message: "Nothing is blocking the schedule." };
  const all = [
    { type: "Ready", ...ready },
    { type: "Stalled", ...stalled },
  ] as const;
  return all.reduce((list, one) => setCondition(list, one, rfc3339(now)), known);
}

/** The schedule is invalid or admission rejects its backups, so it creates nothing until that is fixed. */
export function stalledStatus(
  { metadata, status = {} }: MySQLBackupSchedule,
  { message, nextRun }: { readonly message: string; readonly nextRun?: string },
  now: Date,
): MySQLBackupScheduleStatus {
  const { nextRun: _before, ...rest } = status;
  return {
    ...rest,
    phase: "Failed",
    observedGeneration: metadata.generation,
    conditions: conditionsWith((status.conditions ?? []) as readonly Condition[], refusing(message), now),
    ...(nextRun !== undefined && { nextRun }),
  };
}
