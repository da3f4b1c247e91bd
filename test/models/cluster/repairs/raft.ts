/** The outcomes of docs/design/protocol.md for `raft` and `async`, without its messages and timers. */
import { getInstanceName } from "../../../../api/kinds/names";
import { computeElectionQuorum, countRequiredAcks } from "../../../../api/plan/quorum";
import type { MemberStatus, PeerStatus } from "../../../../api/wire/memberStatus";
import { formatCount } from "../../../../utils/formatCount";
import {
  advanceClone,
  APPLIER_ERROR,
  elect,
  findLeader,
  getLagMs,
  inform,
  isVoter,
  isWitness,
  listMissing,
  listResponsive,
  replicate,
  STOPPED_BY_FULL_DISK,
  WITHOUT_MYSQLD,
  WITNESS,
  type ClusterState,
  type Configuration,
  type Member,
  type Protocol,
} from "./members";

const canVote = ({ isFull, clone }: Member): boolean => !isFull && clone === undefined;
const canFollow = (member: Member): boolean => canVote(member) && !isWitness(member) && member.errant === "";
const canStand = (member: Member): boolean =>
  canFollow(member) && !member.isApplierStopped && !member.abstains;
const getLastCommit = ({ received }: Member): number => received.at(-1) ?? 0;
const isAsync = ({ members }: ClusterState): boolean => members.some(({ intent }) => intent?.lossy);

const listLiveVoters = (cluster: ClusterState, { voters } = cluster.configuration): Member[] =>
  listResponsive(cluster).filter(({ id }) => voters.includes(id));

const hasMajority = (cluster: ClusterState, configuration = cluster.configuration): boolean =>
  listLiveVoters(cluster, configuration).length >= computeElectionQuorum(configuration.voters.length);

const listFollowers = (cluster: ClusterState): Member[] =>
  listResponsive(cluster).filter(
    (one) => one.id !== (cluster.leaderId ?? one.id) && canFollow(one) && one.receivedTerm === cluster.term,
  );

const listAcknowledgers = (cluster: ClusterState, { voters } = cluster.configuration): Member[] =>
  listFollowers(cluster).filter(({ id }) => voters.includes(id));

const canCommit = (cluster: ClusterState, configuration = cluster.configuration): boolean =>
  hasMajority(cluster, configuration) && listAcknowledgers(cluster, configuration).length >= configuration.k;

/** I11, and protocol.md, Abstaining. */
const grantsVote = (voter: Member, candidate: Member): boolean =>
  canVote(voter) &&
  (voter.abstains
    ? candidate.wonTerm >= voter.receivedTerm || candidate.barrierTerm > voter.receivedTerm
    : getLastCommit(candidate) >= getLastCommit(voter));

/** Lists the members that could win an election, the most likely winner first. */
function listElectable(cluster: ClusterState): Member[] {
  const voters = listLiveVoters(cluster);
  const quorum = computeElectionQuorum(cluster.configuration.voters.length);
  const getDelay = ({ isCorrupt, isLagging }: Member): number => (isCorrupt ? 2 : isLagging ? 1 : 0);
  return voters
    .filter((one) => canStand(one) && voters.filter((voter) => grantsVote(voter, one)).length >= quorum)
    .sort((a, b) => getDelay(a) - getDelay(b));
}

function buildConfiguration(cluster: ClusterState, voters: readonly string[]): Configuration {
  const witnesses = voters.filter((id) => getInstanceName(id) === WITNESS);
  const k = isAsync(cluster) ? 0 : countRequiredAcks(voters.length, voters.length - witnesses.length);
  return { term: cluster.term, version: cluster.configuration.version + 1, voters, witnesses, k };
}

/** protocol.md, Clone, and protocol.md, Corrupt members. */
function findDonor(cluster: ClusterState, member: Member, leader: Member): Member | undefined {
  const intact = [...listFollowers(cluster), leader].find((one) => canStand(one) && !one.isCorrupt);
  return intact ?? (isVoter(cluster, member) ? leader : undefined);
}

/** A member gives up its data for a corrupt copy only if writes depend on that. */
const keepsOwnData = (cluster: ClusterState, member: Member, leader: Member): boolean =>
  (cluster.isOpen || cluster.configuration.k === 0) &&
  (findDonor(cluster, member, leader) ?? leader).isCorrupt === true;

/** The history is taken to be too long to replay, so an empty member always clones. */
function follow(cluster: ClusterState, member: Member, leader: Member): void {
  if (isWitness(member) || member.isFull) return;
  const hasTail = canFollow(member) && listMissing(member.received, leader).length > 0;
  if (hasTail && keepsOwnData(cluster, member, leader)) return;
  if (hasTail || member.received.length === 0) member.clone ??= "needed";
  const donor = member.clone && findDonor(cluster, member, leader);
  if (donor) {
    member.abstains = true;
    advanceClone(cluster, member, donor);
  } else if (canFollow(member)) {
    replicate(member, leader);
    if (cluster.isOpen) member.abstains = false;
  }
}

/** protocol.md, Membership, and protocol.md, Witness. */
function proposeVoters(cluster: ClusterState): (readonly string[])[] {
  const { voters, witnesses } = cluster.configuration;
  const without = (removed: string) => voters.filter((id) => id !== removed);
  const followers = listFollowers(cluster);
  if (!cluster.isOpen) {
    const working = [cluster.leaderId, ...witnesses, ...followers.map(({ id }) => id)];
    return witnesses.length === 0 ? [] : voters.filter((id) => !working.includes(id)).map(without);
  }
  return listResponsive(cluster)
    .filter((one) => !isVoter(cluster, one) && (isWitness(one) || (followers.includes(one) && !one.abstains)))
    .flatMap(({ id, name, isApplierStopped }) => {
      const former = voters.find((voter) => getInstanceName(voter) === name);
      return former ? [without(former)] : isApplierStopped ? [] : [[...voters, id]];
    });
}

/** Without a leader, the responses to pre-votes carry the newest configuration. */
function spreadConfiguration({ configuration }: ClusterState, responsive: readonly Member[]): void {
  if (responsive.some((one) => one.configuration === configuration))
    for (const member of responsive) member.configuration &&= configuration;
}

function step(cluster: ClusterState): void {
  const responsive = listResponsive(cluster);
  if (cluster.term === 0) cluster.configuration = buildConfiguration(cluster, cluster.configuration.voters);
  const previous = responsive.find(({ id }) => id === cluster.leaderId);
  if (!previous || !canVote(previous) || !hasMajority(cluster)) {
    cluster.leaderId = undefined;
    cluster.isOpen = false;
    const [winner] = listElectable(cluster);
    if (winner) elect(cluster, winner);
  }
  const leader = findLeader(cluster);
  if (leader) lead(cluster, leader, responsive);
  else spreadConfiguration(cluster, responsive);
}

function lead(cluster: ClusterState, leader: Member, responsive: readonly Member[]): void {
  for (const member of responsive) if (member !== leader) follow(cluster, member, leader);
  cluster.isOpen = canCommit(cluster);
  const proposals = proposeVoters(cluster).map((voters) => buildConfiguration(cluster, voters));
  cluster.configuration = proposals.find((one) => canCommit(cluster, one)) ?? cluster.configuration;
  cluster.isOpen = canCommit(cluster);
  if (cluster.isOpen) leader.barrierTerm = cluster.term;
  for (const member of responsive) inform(cluster, member);
}

function listPeers(cluster: ClusterState): PeerStatus[] {
  const { voters, witnesses } = cluster.configuration;
  const responsive = listResponsive(cluster);
  const ids = new Set([...voters, ...responsive.map(({ id }) => id)].filter((id) => id !== cluster.leaderId));
  return [...ids].map((memberId) => {
    const member = responsive.find(({ id }) => id === memberId);
    return {
      memberId,
      name: getInstanceName(memberId),
      role: witnesses.includes(memberId) ? "witness" : voters.includes(memberId) ? "voter" : "learner",
      answeredMsAgo: member && 50,
      receiving: listFollowers(cluster).some(({ id }) => id === memberId),
      canVote: member && canVote(member) && !member.abstains,
      lagMs: member && getLagMs(member),
    };
  });
}

function reportLeader(cluster: ClusterState): Partial<MemberStatus> {
  const {
    isOpen,
    term,
    leaderId,
    configuration: { voters, k },
  } = cluster;
  return {
    role: isOpen ? "primary" : "replica",
    leader: leaderId,
    ready: isOpen,
    phase: isOpen
      ? `primary in term ${term}, open for writes`
      : `elected in term ${term}; waiting for ${formatCount(k, "replica")} to connect`,
    lossy: isAsync(cluster) || undefined,
    peers: listPeers(cluster),
    quorum: {
      voters: voters.length,
      needed: computeElectionQuorum(voters.length),
      alive: listLiveVoters(cluster).length,
    },
  };
}

function describeFollower(member: Member, leader: Member | undefined): string {
  if (member.errant !== "")
    return `diverged: has errant transactions ${member.errant}; rejecting clients until it is rebuilt`;
  if (!member.configuration) return "waiting for the primary to add this member to the cluster";
  if (member.clone) return "cloning data from another member";
  if (!leader) return "no primary is reachable";
  return member.isApplierStopped ? `replication has stopped: ${APPLIER_ERROR}` : `following ${leader.name}`;
}

function getFollowerRole(member: Member): MemberStatus["role"] {
  if (isWitness(member)) return "witness";
  if (member.errant !== "" || !member.configuration) return "unknown";
  return member.configuration.voters.includes(member.id) ? "replica" : "learner";
}

function reportFollower(cluster: ClusterState, member: Member): Partial<MemberStatus> {
  const leader = listResponsive(cluster).includes(member) ? findLeader(cluster) : undefined;
  const isApplying = listFollowers(cluster).includes(member) && !member.isApplierStopped;
  return {
    role: getFollowerRole(member),
    leader: leader?.id,
    ready: isWitness(member)
      ? leader !== undefined && isVoter(cluster, member)
      : isApplying && !member.isCorrupt,
    phase: describeFollower(member, leader),
    lagMs: isApplying ? getLagMs(member) : undefined,
    abstains: member.abstains || undefined,
    ...(member.isFull && STOPPED_BY_FULL_DISK),
    ...(isWitness(member) && WITHOUT_MYSQLD),
  };
}

/** Mirrors agent/raft/loop/survivorState.ts. */
function assessSurvivor(cluster: ClusterState, member: Member): ReturnType<Protocol["assessSurvivor"]> {
  const { name, configuration } = member;
  const refuse = (reason: string) => ({ blocker: { reason: `${name} ${reason}` } });
  if (isWitness(member)) return refuse("is a witness and has no data");
  if (!configuration) return refuse("has not joined a cluster yet");
  if (member.clone) return refuse("has no usable data because its clone is incomplete");
  if (member.errant !== "") return refuse("has diverged");
  if (member.isApplierStopped) return refuse("cannot apply its relay log");
  if (member.isFull) return refuse("does not run mysqld");
  if (findLeader(cluster))
    return {
      blocker: { code: "HasQuorum", reason: "the cluster has not lost its quorum and nothing is lost" },
    };
  return {};
}

export const RAFT: Protocol = {
  step,
  listCommitHolders: (cluster) =>
    cluster.isOpen
      ? [findLeader(cluster)!, ...listAcknowledgers(cluster).reverse().slice(0, cluster.configuration.k)]
      : [],
  listSuccessors: (cluster) =>
    listElectable(cluster).filter((one) => listFollowers(cluster).includes(one) && !one.isLagging),
  report: (cluster, member) => ({
    rebuildsInPlace: true,
    lastTerms: { won: member.wonTerm, received: member.receivedTerm, barrier: member.barrierTerm },
    ...(member.id === cluster.leaderId ? reportLeader(cluster) : reportFollower(cluster, member)),
  }),
  assessSurvivor,
};
