/**
 * Determines which members may join or leave the configuration now, from what the leader knows about them.
 */
import { instanceOfMember } from "../../api/kinds/names";
import { acknowledgements, electionQuorum } from "../../api/plan/quorum";
import { dataVoters } from "./state";
import type { Configuration, MemberId, Observer, State } from "./types";

type Voters = Pick<Configuration, "voters" | "witnesses" | "lossy">;

/** Returns the k for a configuration with these voters. */
export const fullK = (config: Voters): number => (config.lossy === true ? 0 : safeK(config));

/** Returns the k that puts an acknowledged commit in every majority, ignoring the lossy flag. */
export const safeK = ({ voters, witnesses }: Voters): number =>
  acknowledgements(voters.length, voters.length - witnesses.length);

/**
 * Lists the non-voters that the intent names as voters and that are ready to become one, even if their
 * instance's previous member is still a voter.
 */
export function admissible(state: State, now: number): readonly Observer[] {
  const { role, durable, intent } = state;
  if (role.role !== "leader") return [];
  const able = ({ id, dataless }: Observer): boolean => {
    const peer = role.peers[id];
    if (peer === undefined || !isAlive(state, id, now)) return false;
    return dataless || (peer.receiving === durable.term && !peer.abstain);
  };
  const wanted = ({ id, dataless }: Observer): boolean =>
    intent?.members.some(
      ({ name, role: as }) => name === instanceOfMember(id) && as === (dataless ? "witness" : "voter"),
    ) ?? false;
  const { voters = [] } = durable.config ?? {};
  return state.observers.filter((one) => !voters.includes(one.id) && wanted(one) && able(one));
}

/** Checks whether the configuration could elect and commit now if this member were added. */
export function canAdd(state: State, { id, dataless }: Observer, now: number): boolean {
  const { config } = state.durable;
  if (config === undefined || config.voters.some((one) => instanceOfMember(one) === instanceOfMember(id)))
    return false;
  const witnesses = dataless ? [...config.witnesses, id] : config.witnesses;
  return canElectAndCommit(state, { ...config, voters: [...config.voters, id], witnesses }, now);
}

/** Lists the voters that the intent does not have in their current role, least recently responsive first. */
export function unwantedVoters({ durable, intent, role }: State): readonly MemberId[] {
  const { config } = durable;
  if (config === undefined || intent === undefined || role.role !== "leader") return [];
  // An intent without voters is always a mistake.
  if (!intent.members.some(({ role: as }) => as === "voter")) return [];
  const wanted = (id: MemberId): boolean => {
    const as = config.witnesses.includes(id) ? "witness" : "voter";
    return intent.members.some((one) => one.name === instanceOfMember(id) && one.role === as);
  };
  const answered = (id: MemberId): number => role.peers[id]?.answeredAt ?? -Infinity;
  return config.voters.filter((id) => !wanted(id)).sort((a, b) => answered(a) - answered(b));
}

/** Checks whether the configuration could elect and commit now without this voter. */
export function canRemove(state: State, id: MemberId, now: number): boolean {
  const rest = without(state, id);
  return rest !== undefined && id !== state.durable.memberId && canElectAndCommit(state, rest, now);
}

export function canElectWithout(state: State, id: MemberId, now: number): boolean {
  const rest = without(state, id);
  return rest !== undefined && id !== state.durable.memberId && hasMajority(state, rest, now);
}

function without({ durable: { config } }: State, id: MemberId): Voters | undefined {
  if (config === undefined) return undefined;
  const keep = (one: MemberId): boolean => one !== id;
  return { ...config, voters: config.voters.filter(keep), witnesses: config.witnesses.filter(keep) };
}

function canElectAndCommit(state: State, voters: Voters, now: number): boolean {
  const { role, durable } = state;
  if (role.role !== "leader") return false;
  const follow = dataVoters(voters).filter(
    (id) => role.peers[id]?.receiving === durable.term && isAlive(state, id, now),
  );
  return hasMajority(state, voters, now) && follow.length >= fullK(voters);
}

const hasMajority = (state: State, { voters }: Voters, now: number): boolean =>
  voters.filter((id) => isAlive(state, id, now)).length >= electionQuorum(voters.length);

/**
 * True for this member, and for a member that responded to this leader within the minimum election timeout.
 */
export function isAlive({ role, durable, tuning }: State, id: MemberId, now: number): boolean {
  if (id === durable.memberId) return true;
  return role.role === "leader" && now - (role.peers[id]?.answeredAt ?? -Infinity) < tuning.electionMinMs;
}
