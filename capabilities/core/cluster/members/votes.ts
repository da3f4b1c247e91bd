/** Determines the voters from the Raft configurations that the members report. */
import { findNewestConfiguration } from "../../../../api/plan/memberAssessment";
import type { MemberStatus } from "../../../../api/wire/memberStatus";
import { getInstanceName } from "../../../../api/kinds/names";
import { computeElectionQuorum } from "../../../../api/plan/quorum";
import type { ObservedInstance } from "../instance";

export interface QuorumCount {
  readonly voters: number;
  readonly needed: number;
  readonly alive: number;
}

export interface PendingMembershipChange {
  readonly kind: "add" | "remove";
  /** The instance that is being added or removed. */
  readonly name: string;
  /** A noun phrase that follows "Waiting for". */
  readonly waitsFor: string;
}

/**
 * Checks one member's configuration for an instance name. Returns true if there is no configuration, so that
 * no member is removed on a guess. A name remains until the member ID of its old volume is removed too.
 */
export function isVoterInConfiguration(
  { configuration }: Pick<MemberStatus, "configuration">,
  name: string,
): boolean {
  return configuration === undefined || configuration.voters.map(getInstanceName).includes(name);
}

/** Checks for this exact member ID, whose volume may be gone. */
export const isVoterIdInConfiguration = ({ configuration }: MemberStatus, memberId: string): boolean =>
  configuration?.voters.includes(memberId) === true;

export function getPendingMembershipChange({
  membership,
}: Pick<MemberStatus, "membership">): PendingMembershipChange | undefined {
  if (!membership) return undefined;
  const { kind, member, waitsFor } = membership;
  return { kind, name: getInstanceName(member), waitsFor };
}

/** Returns a clause that explains why the leader has not started a membership change, if it reports a reason. */
export function describeMembershipWait(leader: MemberStatus | undefined): string | undefined {
  return leader?.waitsFor === undefined ? undefined : `waiting for ${leader.waitsFor}`;
}

/** A member with an empty volume has no configuration and has never seen an election. */
export const hasEmptyRaftState = ({ configuration, term }: MemberStatus): boolean =>
  configuration === undefined && term === 0;

/**
 * Uses the newest configuration that any member reports, because a member with an emptied volume responds
 * under its instance name but cannot vote. Before a configuration exists, uses the voters in the spec.
 * While no member responds, no voter can be added, so `lastVoterCount` is an upper limit.
 */
export function countVoters(
  instances: readonly ObservedInstance[],
  statuses: readonly MemberStatus[],
  lastVoterCount?: number,
): { readonly quorum: QuorumCount; readonly missingVoters: readonly string[] } {
  const newest = findNewestConfiguration(statuses);
  const present = new Set(statuses.flatMap(({ memberId, fenced }) => (fenced ? [] : [memberId])));
  const voting = instances
    .filter(({ kind }) => kind !== "learner")
    .slice(0, statuses.length === 0 ? lastVoterCount : undefined);
  const unresponsive = voting
    .filter(({ member }) => member === undefined || member.fenced)
    .map(({ name }) => name);
  const voters = newest?.voters.length ?? voting.length;
  const missingVoters = newest?.voters.filter((id) => !present.has(id)).map(getInstanceName) ?? unresponsive;
  return {
    quorum: { voters, needed: computeElectionQuorum(voters), alive: voters - missingVoters.length },
    missingVoters,
  };
}

/** Returns the voters that hold data, and the instances that are about to become voters. */
export function listElectableInstances(
  instances: readonly ObservedInstance[],
  statuses: readonly MemberStatus[],
): readonly ObservedInstance[] {
  const newest = findNewestConfiguration(statuses);
  const names = newest?.voters.filter((id) => !newest.witnesses.includes(id)).map(getInstanceName) ?? [];
  return instances.filter(
    ({ name, kind, isInSpec }) => names.includes(name) || (isInSpec && kind === "voter"),
  );
}
