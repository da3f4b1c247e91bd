/**
 * Counts the voters that could keep the cluster writable after another failure. The quorum count is not
 * enough, because an agent keeps responding while its mysqld is down or its applier has stopped.
 */
import { needsRebuild, type AssessedMember } from "../../../api/plan/memberAssessment";
import type { MemberStatus } from "../../../api/wire/memberStatus";
import type { ClusterStatusContext } from "../../core/reconciler/statusFacts";

export interface VoterCapacity {
  /** The number of voters that can vote and, unless they are witnesses, acknowledge and apply commits. */
  readonly available: number;
  /** The voters that respond but do not count. `problem` is a clause that follows the name. */
  readonly impaired: readonly { readonly name: string; readonly problem: string }[];
}

/** The time that replicas get to start replicating from the new primary after a switchover. */
const REPOINTING_MS = 5_000;

export function assessVoterCapacity({
  members,
  now,
}: Pick<ClusterStatusContext, "members" | "now">): VoterCapacity {
  const counts = ({ kind, state, canVote, canAcknowledge }: AssessedMember): boolean =>
    canVote &&
    state !== "ApplierStopped" &&
    (kind === "witness" ||
      canAcknowledge ||
      (state !== "Diverged" && isJustSwitchedOver(members.leader, now)));
  const voters = members.assessments.filter(({ kind }) => kind !== "learner");
  const impaired = voters
    .filter((one) => !counts(one) && one.state !== "Unreachable")
    .filter((one) => members.hasVote(one.name) || needsRebuild(one))
    .flatMap(({ name, problem }) => (problem === undefined ? [] : [{ name, problem }]));
  return { available: Math.min(members.quorum.alive, voters.filter(counts).length), impaired };
}

function isJustSwitchedOver(leader: MemberStatus | undefined, now: Date): boolean {
  const record = leader?.lastFailover;
  return record?.reason === "transfer" && now.getTime() - Date.parse(record.at) < REPOINTING_MS;
}
