/** Decides whether a deleted cluster has closed, and which member has its last commits. Pure. */
import {
  countGtids,
  EMPTY_GTID_SET,
  parseGtidSet,
  unionGtidSets,
  type GtidSet,
} from "../../../api/mysql/gtid";
import { describeInstanceState, type ObservedInstance } from "../../core/cluster/instance";
import { getHighestTerm } from "../../core/cluster/members/leadership";
import type { ReconcileContext } from "../../core/reconciler/context";

export interface ClosedCluster {
  /** The instance to archive from. Absent while a member accepts writes, or if none can be read. */
  readonly source?: string;
  /** The transactions that the readable voters have executed. */
  readonly executed: GtidSet;
  /** Why an acknowledged commit may be missing from `executed`, as a phrase that follows "waiting for". */
  readonly waitsFor?: string;
}

const isOpen = ({ member }: ObservedInstance): boolean => member !== undefined && member.closed !== true;

/** A member without a cluster ID has started on an empty volume. */
const isReadable = ({ member, pod }: ObservedInstance): boolean =>
  member?.mysqld === "running" &&
  member.clusterId !== undefined &&
  member.executed !== undefined &&
  pod?.terminating !== true;

const countHeldTransactions = ({ member }: ObservedInstance): number =>
  countGtids(unionGtidSets(parseGtidSet(member?.executed ?? ""), parseGtidSet(member?.received ?? "")));

export function inspectClosedCluster(
  { cluster: { status }, clusterId }: Pick<ReconcileContext, "cluster" | "clusterId">,
  instances: readonly ObservedInstance[],
): ClosedCluster {
  // A member with another cluster ID or with errant transactions holds a discarded history.
  const voters = instances.filter(
    ({ kind, member }) =>
      kind === "voter" && (member?.clusterId ?? clusterId) === clusterId && (member?.errant ?? "") === "",
  );
  const open = voters.find(isOpen);
  if (open) return { executed: EMPTY_GTID_SET, waitsFor: `${open.name} to close to clients` };
  // The status is no longer updated, so it names the last primary unless there was an election since.
  const isStatusCurrent = getHighestTerm(voters.flatMap(({ member }) => member ?? [])) <= (status?.term ?? 0);
  const lastPrimary = isStatusCurrent ? voters.find(({ name }) => name === status?.primary) : undefined;
  const readable = voters.filter(isReadable);
  const source =
    readable.find((one) => one === lastPrimary) ??
    [...readable].sort((a, b) => countHeldTransactions(b) - countHeldTransactions(a))[0];
  const executed = readable
    .map(({ member }) => parseGtidSet(member?.executed ?? ""))
    .reduce(unionGtidSets, EMPTY_GTID_SET);
  const absent = (lastPrimary ? [lastPrimary] : voters).find((one) => !isReadable(one));
  const waitsFor = absent
    ? `${absent.name}, which may have the last commits (${describeInstanceState(absent)})`
    : "a member that has the cluster's data";
  return { executed, ...(source && { source: source.name }), ...((absent || !source) && { waitsFor }) };
}
