/**
 * Counts the voters that could keep the cluster writable after another failure. The quorum count is not
 * enough, because an agent keeps responding while its mysqld is down or is being cloned.
 */
import { getInstanceName } from "../../../api/kinds/names";
import type { MemberStatus, MysqldState, PeerStatus } from "../../../api/wire/memberStatus";
import type { ClusterMembers } from "../../core/cluster/members/members";
import type { ClusterStatusContext } from "../../core/reconciler/statusFacts";

export interface VoterCapacity {
  /** The number of voters that respond, can vote and, unless they are witnesses, can acknowledge commits. */
  readonly available: number;
  /** The voters that respond but do not count. `problem` is a clause that follows the name. */
  readonly impaired: readonly { readonly name: string; readonly problem: string }[];
}

type CapacityFacts = Pick<ClusterStatusContext, "members" | "now">;

/** The time that replicas get to start replicating from the new primary after a switchover. */
const REPOINTING_MS = 5_000;

const MYSQLD_PROBLEMS: Readonly<Partial<Record<MysqldState, string>>> = {
  down: "is not running mysqld",
  initialising: "is starting mysqld",
  starting: "is starting mysqld",
  rewinding: "is discarding unacknowledged transactions",
  cloning: "is being cloned",
};

export function assessVoterCapacity(facts: CapacityFacts): VoterCapacity {
  const { members } = facts;
  const silent = listSilentVoters(members);
  const impaired = listVoterIds(members).flatMap((id) => {
    const name = getInstanceName(id);
    const problem = silent.includes(name) ? undefined : findVoterProblem(id, facts);
    return problem === undefined ? [] : [{ name, problem }];
  });
  const { alive, voters } = members.quorum;
  return { available: Math.max(0, Math.min(alive, voters - silent.length - impaired.length)), impaired };
}

const listVoterIds = ({ leader, statuses }: ClusterMembers): readonly string[] =>
  leader?.configuration?.voters ??
  statuses.flatMap(({ memberId, configuration }) =>
    configuration?.voters.includes(memberId) ? [memberId] : [],
  );

/** The leader's count of live voters consists of itself and the peers that responded most recently. */
function listSilentVoters({ leader, missingVoters, quorum }: ClusterMembers): readonly string[] {
  if (leader === undefined) return missingVoters;
  const getAgeMs = ({ answeredMsAgo }: PeerStatus): number => answeredMsAgo ?? Number.MAX_SAFE_INTEGER;
  return (leader.peers ?? [])
    .filter(({ role }) => role !== "learner")
    .sort((a, b) => getAgeMs(a) - getAgeMs(b))
    .slice(Math.max(0, quorum.alive - 1))
    .map(({ name }) => name);
}

/** A voter that is not ready may still count, such as a former primary that is rejecting late writers. */
function findVoterProblem(
  id: string,
  { members: { statuses, leader }, now }: CapacityFacts,
): string | undefined {
  const member = statuses.find(({ memberId }) => memberId === id);
  const own = member && findDataProblem(member);
  if (own !== undefined) return own;
  const peer = leader?.peers?.find(({ memberId }) => memberId === id);
  if (peer?.canVote === false) return "cannot vote at the moment";
  const isDetached = peer?.role === "voter" && !peer.receiving && !isJustSwitchedOver(leader, now);
  return isDetached ? "is not replicating from the primary" : undefined;
}

function findDataProblem({ role, errant, mysqld }: MemberStatus): string | undefined {
  if (role === "witness") return undefined;
  return errant === "" ? MYSQLD_PROBLEMS[mysqld] : "has errant transactions";
}

function isJustSwitchedOver(leader: MemberStatus | undefined, now: Date): boolean {
  const record = leader?.lastFailover;
  return record?.reason === "transfer" && now.getTime() - Date.parse(record.at) < REPOINTING_MS;
}
