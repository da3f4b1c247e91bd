/**
 * Determines which members may join or leave the configuration now, from what the leader knows about them.
 */
import { getInstanceName } from "../../../api/kinds/names";
import { countRequiredAcks, computeElectionQuorum } from "../../../api/plan/quorum";
import { listDataVoters } from "./state";
import type { RaftConfiguration, MemberId, NonVotingMember, RaftState } from "./types";

type Voters = Pick<RaftConfiguration, "voters" | "witnesses" | "lossy">;

/** Returns the k for a configuration with these voters. */
export const computeRequiredAcks = (config: Voters): number =>
  config.lossy === true ? 0 : computeLosslessAcks(config);

/** Returns the k that puts an acknowledged commit in every majority, ignoring the lossy flag. */
export const computeLosslessAcks = ({ voters, witnesses }: Voters): number =>
  countRequiredAcks(voters.length, voters.length - witnesses.length);

/**
 * Lists the non-voters that the intent names as voters and that are ready to become one, even if their
 * instance's previous member is still a voter.
 */
export function listPromotableNonVoters(state: RaftState, now: number): readonly NonVotingMember[] {
  const { role, durable, intent } = state;
  if (role.role !== "leader") return [];
  const isReady = ({ id, dataless }: NonVotingMember): boolean => {
    const peer = role.peers[id];
    if (peer === undefined || !isMemberResponsive(state, id, now)) return false;
    return dataless || (peer.receivingTerm === durable.term && !peer.abstain);
  };
  const isIntended = ({ id, dataless }: NonVotingMember): boolean =>
    intent?.members.some(
      ({ name, role: as }) => name === getInstanceName(id) && as === (dataless ? "witness" : "voter"),
    ) ?? false;
  const { voters = [] } = durable.config ?? {};
  return state.nonVoters.filter((one) => !voters.includes(one.id) && isIntended(one) && isReady(one));
}

/** Checks whether the configuration could elect and commit now if this member were added. */
export function canAddVoter(state: RaftState, { id, dataless }: NonVotingMember, now: number): boolean {
  const { config } = state.durable;
  if (config === undefined || config.voters.some((one) => getInstanceName(one) === getInstanceName(id)))
    return false;
  const witnesses = dataless ? [...config.witnesses, id] : config.witnesses;
  return canElectAndCommit(state, { ...config, voters: [...config.voters, id], witnesses }, now);
}

/** Lists the voters that the intent does not have in their current role, least recently responsive first. */
export function listVotersToRemove({ durable, intent, role }: RaftState): readonly MemberId[] {
  const { config } = durable;
  if (config === undefined || intent === undefined || role.role !== "leader") return [];
  // An intent without voters is always a mistake.
  if (!intent.members.some(({ role: as }) => as === "voter")) return [];
  const isIntended = (id: MemberId): boolean => {
    const as = config.witnesses.includes(id) ? "witness" : "voter";
    return intent.members.some((one) => one.name === getInstanceName(id) && one.role === as);
  };
  const getLastReplyAt = (id: MemberId): number => role.peers[id]?.lastReplyAt ?? -Infinity;
  return config.voters.filter((id) => !isIntended(id)).sort((a, b) => getLastReplyAt(a) - getLastReplyAt(b));
}

/** Checks whether the configuration could elect and commit now without this voter. */
export function canRemoveVoter(state: RaftState, id: MemberId, now: number): boolean {
  const rest = withoutVoter(state, id);
  return rest !== undefined && id !== state.durable.memberId && canElectAndCommit(state, rest, now);
}

export function canElectWithoutVoter(state: RaftState, id: MemberId, now: number): boolean {
  const rest = withoutVoter(state, id);
  return rest !== undefined && id !== state.durable.memberId && hasMajority(state, rest, now);
}

function withoutVoter({ durable: { config } }: RaftState, id: MemberId): Voters | undefined {
  if (config === undefined) return undefined;
  const keep = (one: MemberId): boolean => one !== id;
  return { ...config, voters: config.voters.filter(keep), witnesses: config.witnesses.filter(keep) };
}

function canElectAndCommit(state: RaftState, voters: Voters, now: number): boolean {
  const { role, durable } = state;
  if (role.role !== "leader") return false;
  const follow = listDataVoters(voters).filter(
    (id) => role.peers[id]?.receivingTerm === durable.term && isMemberResponsive(state, id, now),
  );
  return hasMajority(state, voters, now) && follow.length >= computeRequiredAcks(voters);
}

const hasMajority = (state: RaftState, { voters }: Voters, now: number): boolean =>
  voters.filter((id) => isMemberResponsive(state, id, now)).length >= computeElectionQuorum(voters.length);

/**
 * True for this member, and for a member that responded to this leader within the minimum election timeout.
 */
export function isMemberResponsive({ role, durable, tuning }: RaftState, id: MemberId, now: number): boolean {
  if (id === durable.memberId) return true;
  return role.role === "leader" && now - (role.peers[id]?.lastReplyAt ?? -Infinity) < tuning.electionMinMs;
}
