/**
 * The view of a cluster's members that all reconcilers share: which is the primary, which are healthy, and
 * which can be disrupted. Knowledge of elections, terms and votes stays in this folder.
 */
import { buildElectorate, canElectPrimary } from "../../../../api/plan/recovery";
import {
  canServeWithout,
  isRecovering,
  type AssessedCluster,
  assessMembers,
  type AssessedMember,
} from "../../../../api/plan/memberAssessment";
import type { MemberStatus } from "../../../../api/wire/memberStatus";
import { getMaxReplicaLagMs, type DefaultedCluster } from "../cluster";
import type { ObservedInstance } from "../instance";
import { canRestartVoterAgent, findMemberHealthProblem } from "./health";
import { listWritablePrimaries } from "./leadership";
import {
  getPendingMembershipChange,
  isVoterIdInConfiguration,
  countVoters,
  listElectableInstances,
  isVoterInConfiguration,
  type PendingMembershipChange,
  type QuorumCount,
} from "./votes";

export interface ClusterMembers {
  /** The members in the spec, in spec order. */
  readonly all: readonly ObservedInstance[];
  /** The members in the spec that are ready. */
  readonly ready: readonly ObservedInstance[];
  /** The reports of all responding agents, including members that are being removed. */
  readonly statuses: readonly MemberStatus[];
  /** The members that accept writes. Empty without a primary, and in a replica cluster. */
  readonly writers: readonly MemberStatus[];
  /** The member to use where exactly one is needed, such as for a Service endpoint or to create accounts. */
  readonly writer?: MemberStatus;
  /**
   * The authority on membership, which must switch over before its pod is deleted. While there is no leader,
   * no voter is removed.
   */
  readonly leader?: MemberStatus;
  /** The leader's count is preferred, because it hears from the voters within milliseconds. */
  readonly quorum: QuorumCount;
  /** The voters that are unresponsive, or were replaced by a new member with an empty volume. */
  readonly missingVoters: readonly string[];
  /** The members that could be elected now or soon. */
  readonly electable: readonly ObservedInstance[];
  readonly pendingChange?: PendingMembershipChange;
  /** What each member can do, including those that are being removed. */
  readonly assessments: readonly AssessedMember[];
  readonly assessed: AssessedCluster;
  /** No member has been elected, and those that respond cannot elect one. */
  readonly needsRecovery: boolean;
  /** Whether a member without a vote has failed or lacks an intact donor, as opposed to being added. */
  hasDroppedOut(name: string): boolean;
  getAssessment(name: string): AssessedMember | undefined;
  /** Uses the leader's configuration, and returns true if that is unknown. */
  hasVote(name: string): boolean;
  /** Checks whether the leader's configuration still has this member ID, whose volume may be gone. */
  hasVoterId(memberId: string): boolean;
  /** A member that still considers itself a voter could start an election, even after its removal. */
  considersItselfVoter(instance: Pick<ObservedInstance, "name" | "member">): boolean;
  /** Returns a phrase to print after "<name>: ", or undefined if the member is healthy. */
  findHealthProblem(instance: ObservedInstance): string | undefined;
  /** Whether the cluster can continue without the member's pod or volume. Always false for the leader. */
  canTolerateLossOf(instance: Pick<ObservedInstance, "name" | "kind">): boolean;
  /** Checks whether the member's agent can be briefly unresponsive while mysqld keeps running. */
  canRestartAgent(instance: Pick<ObservedInstance, "kind">): boolean;
}

/** `instances` includes those that are no longer in the spec. */
export function buildClusterMembers(
  cluster: Pick<DefaultedCluster, "spec" | "status">,
  instances: readonly ObservedInstance[],
): ClusterMembers {
  const all = instances.filter(({ isInSpec }) => isInSpec);
  const statuses = instances.flatMap(({ member }) => member ?? []);
  const writers = listWritablePrimaries(statuses).slice(0, 1);
  const [leader] = writers;
  const lastVoterCount = cluster.status?.term ? cluster.status.quorum?.voters : undefined;
  const { quorum, missingVoters } = countVoters(all, statuses, lastVoterCount);
  const assessments = assessMembers(cluster, instances);
  const assessed = {
    members: assessments,
    topology: cluster.spec.topology,
    isOpen: leader !== undefined,
    quorum: leader?.quorum ?? quorum,
  };
  return {
    all,
    ready: all.filter(({ member }) => member?.ready === true),
    statuses,
    writers,
    writer: leader,
    leader,
    quorum: leader?.quorum ?? quorum,
    missingVoters,
    electable: listElectableInstances(instances, statuses),
    pendingChange: leader && getPendingMembershipChange(leader),
    assessments,
    assessed,
    needsRecovery: !assessments.some(({ elected }) => elected) && !canElect(statuses, quorum, cluster.spec),
    hasDroppedOut: (name) =>
      !assessments.some(({ canDonate }) => canDonate) ||
      assessments.some((one) => one.name === name && hasDroppedOut(one, cluster)),
    getAssessment: (name) => assessments.find((one) => one.name === name),
    hasVote: (name) => leader === undefined || isVoterInConfiguration(leader, name),
    hasVoterId: (memberId) => leader !== undefined && isVoterIdInConfiguration(leader, memberId),
    considersItselfVoter: ({ name, member }) =>
      member !== undefined && member.clusterId === leader?.clusterId && isVoterInConfiguration(member, name),
    findHealthProblem: (instance) => findMemberHealthProblem(instance, leader, getMaxReplicaLagMs(cluster)),
    canTolerateLossOf: ({ name, kind }) =>
      kind === "learner" ||
      (leader?.quorum !== undefined && leader.name !== name && canServeWithout(assessed, [name])),
    canRestartAgent: ({ kind }) =>
      leader !== undefined && (kind === "learner" || canRestartVoterAgent(leader, all)),
  };
}

function canElect(
  statuses: readonly MemberStatus[],
  { alive, needed }: QuorumCount,
  { topology, instances }: DefaultedCluster["spec"],
): boolean {
  const configured = statuses.filter(({ configuration }) => configuration !== undefined);
  if (configured.length === 0) return alive >= needed;
  const groupSize = topology === "group" ? instances : undefined;
  return configured.some((one) => canElectPrimary(buildElectorate(one, statuses, groupSize)));
}

/** A group lists only its live members, so only the previous status shows whether a member is new. */
function hasDroppedOut(
  member: AssessedMember,
  { spec, status }: Pick<DefaultedCluster, "spec" | "status">,
): boolean {
  const { name, state } = member;
  if (!isRecovering(member) && !["Healthy", "Unreachable", "StartFailed"].includes(state)) return true;
  const previous = status?.members?.find((one) => one.name === name);
  if (state === "Unreachable" && previous?.silentSince !== undefined) return true;
  if (spec.topology !== "group" || state === "Empty") return false;
  const wasGrowing = status?.conditions?.some(
    ({ type, reason }) => type === "Reconciling" && ["Scaling", "Creating", "Restoring"].includes(reason),
  );
  return previous !== undefined && !wasGrowing;
}
