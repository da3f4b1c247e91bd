/**
 * The view of a cluster's members that all reconcilers share: which is the primary, which are healthy, and
 * which can be disrupted. Knowledge of elections, terms and votes stays in this folder.
 */
import type { MemberStatus } from "../../../api/wire/memberStatus";
import { lagMaxMs, type Cluster } from "../cluster";
import type { ObservedInstance } from "../instance";
import { isSpare, maySilence, unfitness } from "./fitness";
import { openMembers } from "./leadership";
import {
  changeOf,
  countsOn,
  countVoters,
  electable,
  knowsVoteOf,
  type MemberChange,
  type Quorum,
} from "./votes";

export interface Members {
  /** The members in the spec, in spec order. */
  readonly all: readonly ObservedInstance[];
  /** The members in the spec that are ready. */
  readonly ready: readonly ObservedInstance[];
  /** The reports of all responding agents, including members that are being removed. */
  readonly answers: readonly MemberStatus[];
  /** The members that accept writes. Empty without a primary, and in a replica cluster. */
  readonly writers: readonly MemberStatus[];
  /**
   * The member to use where exactly one is needed, such as for a Service endpoint or for creating accounts.
   */
  readonly writer?: MemberStatus;
  /**
   * The authority on membership, which must switch over before its pod is deleted. While there is no leader,
   * no voter is removed.
   */
  readonly leader?: MemberStatus;
  /** The leader's count is preferred, because it hears from the voters within milliseconds. */
  readonly quorum: Quorum;
  /** The voters that are unresponsive, or were replaced by a new member with an empty volume. */
  readonly missing: readonly string[];
  /** The members that could be elected now or soon. */
  readonly electable: readonly ObservedInstance[];
  /** The membership change in progress. */
  readonly change?: MemberChange;
  /** Uses the leader's configuration, and returns true if that is unknown. */
  hasVote(name: string): boolean;
  /** Checks whether the leader's configuration still has this member ID, whose volume may be gone. */
  countsOn(memberId: string): boolean;
  /** A member that still considers itself a voter could start an election, even after its removal. */
  believesInVote(instance: Pick<ObservedInstance, "name" | "member">): boolean;
  /** Returns a phrase to print after "<name>: ", or undefined if the member is healthy. */
  lacks(instance: ObservedInstance): string | undefined;
  /**
   * Checks whether the cluster can continue without the member's pod or volume. Always false for the leader.
   */
  mayLose(instance: Pick<ObservedInstance, "name" | "kind" | "member">): boolean;
  /** Checks whether the member's agent can be briefly unresponsive while mysqld keeps running. */
  mayPause(instance: Pick<ObservedInstance, "kind">): boolean;
}

/** `instances` includes those that are no longer in the spec. */
export function membersFrom(cluster: Pick<Cluster, "spec">, instances: readonly ObservedInstance[]): Members {
  const all = instances.filter(({ wanted }) => wanted);
  const answers = instances.flatMap(({ member }) => member ?? []);
  const writers = openMembers(answers).slice(0, 1);
  const [leader] = writers;
  const { quorum, missing } = countVoters(all, answers);
  return {
    all,
    ready: all.filter(({ member }) => member?.ready === true),
    answers,
    writers,
    writer: leader,
    leader,
    quorum: leader?.quorum ?? quorum,
    missing,
    electable: electable(instances, answers),
    change: leader && changeOf(leader),
    hasVote: (name) => leader === undefined || knowsVoteOf(leader, name),
    countsOn: (memberId) => leader !== undefined && countsOn(leader, memberId),
    believesInVote: ({ name, member }) =>
      member !== undefined && member.clusterId === leader?.clusterId && knowsVoteOf(member, name),
    lacks: (instance) => unfitness(instance, leader, lagMaxMs(cluster)),
    mayLose: (instance) => isSpare(instance, leader, instances),
    mayPause: ({ kind }) => leader !== undefined && (kind === "learner" || maySilence(leader, all)),
  };
}
