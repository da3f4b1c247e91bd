/** Determines how long the cluster had no writable primary (ADR 0052). */
import type { FailoverRecord } from "../../../api/wire/memberStatus";
import { measureSwitchoverMs, getElectionDurationMs } from "../../core/cluster/members/leadership";
import type { ClusterMembers } from "../../core/cluster/members/members";
import type { ClusterStatus, ClusterStatusContext } from "../../core/run/status/facts";

type WriteOutage = Pick<NonNullable<ClusterStatus["lastFailover"]>, "outage" | "outageIsMinimum">;

/** The controller's observation overrides an agent's measurement only if it is longer by this much. */
const CLOCK_TOLERANCE_MS = 1_000;

/** Returns when the controller first saw that there is no primary. The agents forget this when they restart. */
export function getUnavailableSince(facts: ClusterStatusContext): string | undefined {
  const { cluster, members, initialised, now } = facts;
  if (!initialised || members.writers.length > 0) return undefined;
  return cluster.status?.unavailableSince ?? (mayHaveUnseenPrimary(members) ? undefined : now.toISOString());
}

/** An instance that the controller cannot reach may still be serving clients. */
const mayHaveUnseenPrimary = ({ all, answers }: ClusterMembers): boolean =>
  all.some(
    ({ name, kind, pod, member }) =>
      kind === "voter" &&
      member === undefined &&
      pod?.readySince !== undefined &&
      !pod.terminating &&
      (answers.length === 0 || answers.some(({ leader }) => leader?.startsWith(`${name}.`))),
  );

export function measureWriteOutage(
  record: FailoverRecord,
  { cluster: { status }, members }: ClusterStatusContext,
): WriteOutage {
  const known = status?.lastFailover;
  // The evidence disappears, so each outage is computed only once.
  if (known?.at === record.at && known.to === record.to)
    return { outage: known.outage, outageIsMinimum: known.outageIsMinimum };
  const since = status?.unavailableSince;
  const observedMs = (since && Date.parse(record.at) - Date.parse(since)) || 0;
  const measuredMs =
    record.reason === "transfer" ? measureSwitchoverMs(record, members.answers) : record.outageMs;
  const reportedMs = Math.max(measuredMs ?? 0, getElectionDurationMs(record));
  // A primary whose mysqld or disk hangs keeps sending heartbeats for some time after its last commit.
  const isComplete = measuredMs !== undefined && record.reason !== "stalled";
  if (isComplete && observedMs <= reportedMs + CLOCK_TOLERANCE_MS)
    return { outage: `${Math.round(reportedMs)}ms` };
  return { outage: `${Math.round(Math.max(reportedMs, observedMs))}ms`, outageIsMinimum: true };
}
