/**
 * Elections, replication and membership among members that may have different cluster IDs. These are the outcomes of
 * docs/design/protocol.md, without its messages and timers.
 */
import { isNewerConfig } from "../../../../agent/raft/core/logComparison";
import type { DurableRaftState, RaftState } from "../../../../agent/raft/core/types";
import { getInstanceName } from "../../../../api/kinds/names";
import type { ClusterIntent } from "../../../../api/wire/intent";
import type { RestoreSwapRequest } from "../../../../api/wire/restore";
import { EMPTY_DATA, type Data } from "./data";

/** An instance together with its volume. It exists for as long as the volume does. */
export interface Member {
  readonly name: string;
  readonly claimUid: string;
  durable: DurableRaftState;
  storedIntent?: ClusterIntent;
  data: Data;
  prepared?: Data;
  former?: Data;
  /** The restored data that a revert has set aside. */
  undone?: Data;
  pendingSwap?: RestoreSwapRequest;
  /** The last swap, and the state from before it. */
  undo?: RestoreSwapRequest & Pick<Member, "durable">;
  /** The remaining fields belong to the agent's process, which runs in this pod. */
  podUid?: string;
  intent?: RaftState["intent"];
  isReachable: boolean;
  isLeader: boolean;
}

export function persist(member: Member, changes: Partial<DurableRaftState>): void {
  member.durable = { ...member.durable, ...changes };
}

export const listVoterIds = ({ durable }: Member): readonly string[] => durable.config?.voters ?? [];
export const countMajority = (member: Member): number => Math.floor(listVoterIds(member).length / 2) + 1;
export const isVoterOf = (member: Member, other: Member): boolean =>
  listVoterIds(member).includes(other.durable.memberId);
const getClusterId = ({ durable, intent }: Member) => durable.clusterId || intent?.clusterId;
const hasData = ({ durable, data }: Member): boolean => !durable.cloning && data.position > 0;

/** Includes the member itself. */
export const listPeers = (members: readonly Member[], member: Member): Member[] =>
  members.filter((one) => one.isReachable && getClusterId(one) === getClusterId(member));

export const listLiveVoters = (members: readonly Member[], member: Member): Member[] =>
  listPeers(members, member).filter((one) => isVoterOf(member, one) && hasData(one));

const canLead = (members: readonly Member[], member: Member): boolean => {
  const voters = listLiveVoters(members, member);
  return voters.includes(member) && voters.length >= countMajority(member) && member.intent?.stopped !== true;
};

function elect(members: readonly Member[], winner: Member): void {
  const peers = listPeers(members, winner);
  const term = Math.max(...peers.map(({ durable }) => durable.term)) + 1;
  for (const peer of peers) {
    peer.isLeader = peer === winner;
    persist(peer, { term });
  }
  winner.data = { ...winner.data, openedAs: winner.durable.clusterId };
  persist(winner, { lastWonTerm: term, config: { ...winner.durable.config!, term } });
}

/** Returns false if no voter is eligible. */
export function switchOver(
  members: readonly Member[],
  leader: Member,
  isEligible: (name: string) => boolean,
): boolean {
  const target = listLiveVoters(members, leader).find(
    (one) => one !== leader && isEligible(one.name) && canLead(members, one),
  );
  if (!target) return false;
  target.data = leader.data;
  elect(members, target);
  return true;
}

/** Only a majority receives the transaction at once, so every fault finds it on as few members as possible. */
export function commit(members: readonly Member[], leader: Member, changes: Partial<Data>): void {
  const data = { ...leader.data, ...changes, position: leader.data.position + 1 };
  const followers = listLiveVoters(members, leader).filter((one) => one !== leader);
  for (const member of [leader, ...followers].slice(0, countMajority(leader))) member.data = data;
}

function setVoters(member: Member, voters: readonly string[]): void {
  const { term, config } = member.durable;
  const version = (config?.version ?? 0) + 1;
  persist(member, { config: { term, version, voters, witnesses: [], k: Math.floor(voters.length / 2) } });
}

/** The first member forms the cluster, and the others join it. */
function bootstrap(member: Member): void {
  const { intent, durable, data, name } = member;
  if (!intent || intent.initialised || durable.clusterId !== "" || intent.members[0]?.name !== name) return;
  if (intent.restored === true && data.position === 0) return;
  member.data = { ...data, position: data.position + 1 };
  persist(member, { clusterId: intent.clusterId });
  setVoters(member, [durable.memberId]);
}

/** Adds or removes one voter. */
function changeMembership(members: readonly Member[], leader: Member): void {
  if (!leader.intent) return;
  const wanted = leader.intent.members.map(({ name }) => name);
  const voters = listVoterIds(leader);
  const live = listLiveVoters(members, leader).map(({ durable }) => durable.memberId);
  const joining = listPeers(members, leader).find(
    (one) => wanted.includes(one.name) && hasData(one) && !isVoterOf(leader, one),
  );
  const unwanted = voters.filter(
    (id) => !wanted.includes(getInstanceName(id)) || getInstanceName(id) === joining?.name,
  );
  const leaving = unwanted.find((id) => !live.includes(id)) ?? unwanted[0];
  if (joining && !unwanted.some((id) => getInstanceName(id) === joining.name))
    return setVoters(leader, [...voters, joining.durable.memberId]);
  if (leaving === leader.durable.memberId)
    return void switchOver(members, leader, (name) => wanted.includes(name));
  const rest = voters.filter((id) => id !== leaving);
  if (leaving !== undefined && rest.filter((id) => live.includes(id)).length > rest.length / 2)
    setVoters(leader, rest);
}

/** A clone takes two steps, and the member has no data in between. */
function follow(member: Member, leader: Member): void {
  const startsClone = member.durable.cloning === member.data.position > 0;
  member.data = startsClone ? EMPTY_DATA : leader.data;
  persist(member, { clusterId: leader.durable.clusterId, cloning: startsClone });
}

function learnFromPeers(members: readonly Member[], member: Member): void {
  for (const {
    durable: { config, term },
    isLeader,
  } of listPeers(members, member))
    if (config && (isLeader || (member.durable.config && isNewerConfig(config, member.durable.config))))
      persist(member, { config, term: Math.max(term, member.durable.term) });
}

/** Lets every reachable member take its next step. */
export function advanceProtocol(members: readonly Member[]): void {
  const reachable = members.filter(({ isReachable }) => isReachable);
  reachable.forEach(bootstrap);
  for (const member of members) member.isLeader &&= canLead(members, member);
  for (const member of reachable) learnFromPeers(members, member);
  for (const member of reachable) {
    const votes = listLiveVoters(members, member).filter(({ data }) => data.position <= member.data.position);
    const hasLeader = listPeers(members, member).some(({ isLeader }) => isLeader);
    if (!hasLeader && canLead(members, member) && votes.length >= countMajority(member))
      elect(members, member);
  }
  for (const leader of reachable.filter(({ isLeader }) => isLeader)) {
    for (const member of listPeers(members, leader)) if (member !== leader) follow(member, leader);
    changeMembership(members, leader);
  }
  for (const member of reachable) learnFromPeers(members, member);
}
