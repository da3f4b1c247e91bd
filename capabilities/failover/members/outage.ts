/** Determines why and for how long the cluster had no writable primary (ADR 0052). */
import type { FailoverRecord } from "../../../api/wire/memberStatus";
import { findPreviousPrimaryClosing, getElectionDurationMs } from "../../core/cluster/members/leadership";
import type { ClusterMembers } from "../../core/cluster/members/members";
import type { ClusterStatus, ClusterStatusContext } from "../../core/reconciler/statusFacts";

type WriteOutage = Pick<NonNullable<ClusterStatus["lastFailover"]>, "reason" | "outage" | "outageIsMinimum">;

/** The controller's observation overrides an agent's measurement only if it is longer by this much. */
const CLOCK_TOLERANCE_MS = 1_000;

/** Returns when the controller first saw that there is no primary. The agents forget this when they restart. */
export function getUnavailableSince(facts: ClusterStatusContext): string | undefined {
  const { cluster, members, initialised, now } = facts;
  if (!initialised || members.writers.length > 0) return undefined;
  return cluster.status?.unavailableSince ?? (mayHaveUnseenPrimary(members) ? undefined : now.toISOString());
}

/** An instance that the controller cannot reach may still be serving clients. */
const mayHaveUnseenPrimary = ({ all, statuses }: ClusterMembers): boolean =>
  all.some(
    ({ name, kind, pod, member }) =>
      kind === "voter" &&
      member === undefined &&
      pod?.readySince !== undefined &&
      !pod.terminating &&
      (statuses.length === 0 || statuses.some(({ leader }) => leader?.startsWith(`${name}.`))),
  );

export function measureWriteOutage(record: FailoverRecord, facts: ClusterStatusContext): WriteOutage {
  const known = facts.cluster.status?.lastFailover;
  // The evidence disappears, so each outage is computed only once.
  const outage =
    known?.at === record.at && known.to === record.to
      ? { reason: known.reason, outage: known.outage, outageIsMinimum: known.outageIsMinimum }
      : measureNewOutage(record, facts);
  return applyPreviousPrimaryReport(outage, record, facts.members);
}

function measureNewOutage(record: FailoverRecord, { cluster, members }: ClusterStatusContext): WriteOutage {
  const { reason } = record;
  const since = cluster.status?.unavailableSince;
  const observedMs = (since && Date.parse(record.at) - Date.parse(since)) || 0;
  const measuredMs = reason === "transfer" ? measureSwitchoverMs(record, members) : record.outageMs;
  const reportedMs = Math.max(measuredMs ?? 0, getElectionDurationMs(record));
  const isComplete = measuredMs !== undefined && !mayHaveBegunEarlier(record);
  if (isComplete && observedMs <= reportedMs + CLOCK_TOLERANCE_MS)
    return { reason, outage: formatOutage(reportedMs) };
  return { reason, outage: formatOutage(Math.max(reportedMs, observedMs)), outageIsMinimum: true };
}

/**
 * The old primary knows best when writes stopped. An agent that reports no `fromTerm` also counts the
 * heartbeats that it received after that.
 */
function measureSwitchoverMs(record: FailoverRecord, { statuses }: ClusterMembers): number | undefined {
  const closed = findPreviousPrimaryClosing(record, statuses);
  if (closed) return Date.parse(record.at) - Date.parse(closed.at);
  return record.fromTerm === undefined ? undefined : record.outageMs;
}

/** A primary whose mysqld or disk hangs keeps sending heartbeats for some time after its last commit. */
const mayHaveBegunEarlier = ({ reason, outageIsMinimum }: FailoverRecord): boolean =>
  reason === "stalled" || (reason !== "transfer" && outageIsMinimum === true);

/**
 * Only the previous primary may know that it crashed or stalled, or that it sent heartbeats without a lease.
 * It may not be reachable until later, so its report also corrects an outage that is already in the status.
 */
function applyPreviousPrimaryReport(
  outage: WriteOutage,
  record: FailoverRecord,
  { statuses }: ClusterMembers,
): WriteOutage {
  const closed = findPreviousPrimaryClosing(record, statuses);
  if (closed?.cause === undefined) return outage;
  if (closed.cause === "mysqld-died") return { ...outage, reason: closed.cause };
  const knownMs = Number.parseFloat(outage.outage ?? "0");
  const closedMs = Date.parse(record.at) - Date.parse(closed.at);
  const isStall = closed.cause === "stalled";
  if (!isStall && closedMs <= knownMs) return outage;
  return {
    reason: isStall ? closed.cause : outage.reason,
    outage: formatOutage(Math.max(knownMs, closedMs)),
    outageIsMinimum: true,
  };
}

const formatOutage = (ms: number): string => `${Math.round(ms)}ms`;

/** Plans use this as their estimate, so it outlives later failovers and ignores incomplete measurements. */
export function getLastSwitchover(
  last: ClusterStatus["lastFailover"],
  previous: ClusterStatus | undefined,
): ClusterStatus["lastSwitchover"] {
  const isMeasured = last?.reason === "transfer" && last.outageIsMinimum !== true && last.from !== last.to;
  return isMeasured ? { at: last.at, outage: last.outage } : previous?.lastSwitchover;
}
