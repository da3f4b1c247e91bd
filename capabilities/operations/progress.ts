/**
 * Records whether an operation's long-running work is advancing, which postpones its default timeout. Pure.
 *
 * Work counts only when it passes its highest value so far. A clone that keeps failing and starting again
 * therefore still times out.
 */
import { countGtids, parseGtidSet } from "../../api/mysql/gtid";
import type { MemberStatus } from "../../api/wire/memberStatus";
import { formatRfc3339 } from "../../lib/kube/time";
import type { OperationDecision, OperationSituation } from "./decision";
import { isTimedByProgress, type OperationStatus } from "./status";

/** Each update costs a status write. */
const UPDATE_INTERVAL_MS = 60_000;
/** A member with less lag is not working through a backlog. */
const MIN_BACKLOG_LAG_MS = 10_000;
/** The schema's limit. */
const MAX_COUNTERS = 256;

export function recordOperationProgress(
  status: OperationStatus,
  { operation, instances, members, now }: OperationSituation,
  { workDone }: Pick<OperationDecision, "workDone">,
): OperationStatus {
  const { time = status.startTime ?? "", counters = {} } = status.lastProgress ?? {};
  if (!isTimedByProgress(operation) || now.getTime() - Date.parse(time) < UPDATE_INTERVAL_MS) return status;
  const advanced = [
    ...instances.flatMap(({ member }) => (member ? measureMemberWork(member, members.leader) : [])),
    ...Object.entries(workDone ?? {}),
  ].filter(([name, value]) => value > (counters[name] ?? -Infinity));
  if (advanced.length === 0) return status;
  const highest = Object.entries({ ...counters, ...Object.fromEntries(advanced) }).slice(-MAX_COUNTERS);
  return { ...status, lastProgress: { time: formatRfc3339(now), counters: Object.fromEntries(highest) } };
}

function measureMemberWork(member: MemberStatus, leader: MemberStatus | undefined): [string, number][] {
  const { name, mysqld, clone, disk, executed, lagMs = 0, delayMs = 0 } = member;
  if (mysqld === "cloning") {
    if (clone?.copiedBytes !== undefined) return [[`${name}.clonedBytes`, clone.copiedBytes]];
    // Servers without the Performance Schema do not report a clone's progress.
    return disk ? [[`${name}.usedBytes`, disk.totalBytes - disk.freeBytes]] : [];
  }
  if (lagMs - delayMs < MIN_BACKLOG_LAG_MS || !executed || !leader?.executed) return [];
  // The value is negative, and rises as the member catches up.
  const difference = countGtids(parseGtidSet(executed)) - countGtids(parseGtidSet(leader.executed));
  return [[`${name}.transactionsAhead`, difference]];
}
