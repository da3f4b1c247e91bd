/** Determines whether a member may hold commits that no other member has (ADR 0100). Pure. */
import type { MemberKind } from "../kinds/members";
import type { MySQLCluster, MySQLClusterStatusMembersItem } from "../kinds/mysqlcluster";
import type { MemberStatus } from "../wire/memberStatus";

type Assessment = NonNullable<MySQLClusterStatusMembersItem["assessment"]>;
type UniqueCommits = Assessment["uniqueCommits"];

interface Holder extends Pick<Assessment, "state"> {
  readonly name: string;
  readonly kind: MemberKind;
  readonly errant: string;
  readonly member?: MemberStatus;
}

interface ClusterReports {
  /** Has the previous status. */
  readonly cluster: Pick<MySQLCluster, "spec" | "status">;
  readonly statuses: readonly MemberStatus[];
  readonly leader: MemberStatus | undefined;
}

/** A finding outlives its cause, such as `topology: async`, until the member rejoins or loses its data. */
export function findUniqueCommits(holder: Holder, reports: ClusterReports): UniqueCommits {
  if (holder.errant !== "") return "Errant";
  if (holder.kind !== "voter" || hasRejoined(holder, reports)) return undefined;
  const { status } = reports.cluster;
  const previous = status?.members?.find(({ name }) => name === holder.name);
  if (!previous) return undefined;
  const recorded = previous.assessment?.uniqueCommits;
  if (recorded !== undefined && recorded !== "Errant") return recorded;
  if (isLeftBehindByRecovery(holder, reports)) return "QuorumRecovery";
  // Under an unchanged primary, a replica can only have received what that primary has.
  if (previous.assessment && hasSamePrimary(reports)) return undefined;
  return isAsynchronous(reports) ? "Asynchronous" : undefined;
}

function hasRejoined({ name, state, member }: Holder, { leader }: ClusterReports): boolean {
  if (state === "Empty" || state === "Cloning" || leader?.name === name) return true;
  if (!leader) return false;
  if (leader.peers?.some((peer) => peer.name === name && peer.receiving)) return true;
  return member?.ready === true && member.clusterId === leader.clusterId && member.term === leader.term;
}

const isLeftBehindByRecovery = ({ member }: Holder, { cluster, statuses }: ClusterReports): boolean =>
  statuses.some(
    ({ clusterId, formerClusterIds = [] }) =>
      formerClusterIds.includes(cluster.status?.clusterId ?? "") && member?.clusterId !== clusterId,
  );

const hasSamePrimary = ({ cluster: { status }, leader }: ClusterReports): boolean =>
  leader !== undefined && status?.primary === leader.name && status.term === leader.term;

const isAsynchronous = ({ cluster: { spec, status }, leader }: ClusterReports): boolean =>
  leader?.lossy === true ||
  status?.commits?.startsWith("lossy") === true ||
  (spec.topology === "async" && Boolean(status?.term));

/** Returns a clause that follows the member's name, or undefined if its volume holds nothing unique. */
export function describeUniqueCommits({
  uniqueCommits,
  errant,
}: Pick<Assessment, "uniqueCommits"> & { readonly errant: string }): string | undefined {
  const clauses = {
    Errant: `has errant transactions (${errant}) that exist on no other instance`,
    Asynchronous: "may hold the only copy of commits from before an asynchronous failover",
    QuorumRecovery: "may hold the only copy of commits from before the recovery from quorum loss",
  };
  return uniqueCommits && clauses[uniqueCommits];
}
