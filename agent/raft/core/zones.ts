/**
 * Stores every commit in two zones (`spec.failover.zones`; protocol.md, Zones). At most k - 1 voters in the
 * leader's zone acknowledge, so any k acknowledgements include one from another zone. Neither k nor anything
 * else that elections rely on changes.
 *
 * The leader's heartbeats list the voters that must not acknowledge, so a voter knows this before it follows.
 */
import { getInstanceName } from "../../../api/kinds/names";
import { ZONE_DURABILITY, type ZoneDurabilityStatus } from "../../../api/wire/memberStatus";
import { computeRequiredAcks, isMemberResponsive } from "./eligibleMembers";
import { countMissingGtids } from "./logComparison";
import { listDataVoters, isDataVoter, isEqualAsJson } from "./state";
import type {
  RaftConfiguration,
  HeartbeatMessage,
  LeaderRole,
  MemberId,
  PeerProgress,
  ZoneAckRestriction,
  RaftState,
} from "./types";

/** A voter that is further behind would block every commit until it has caught up. */
const MAX_MISSING_TRANSACTIONS = 1_000;

interface VotersByZone {
  /** The other data voters in the leader's zone, including those whose zone is unknown. */
  readonly sameZone: readonly MemberId[];
  readonly otherZones: readonly MemberId[];
}

/** Returns undefined if the rule is not enabled or no voter is known to be in another zone. */
function groupVotersByZone(state: RaftState): VotersByZone | undefined {
  const { intent, durable } = state;
  const getZone = (id: MemberId): string | undefined => intent?.zones?.of[getInstanceName(id)];
  const own = getZone(durable.memberId);
  if (own === undefined || durable.config === undefined) return undefined;
  const others = listDataVoters(durable.config)
    .filter((id) => id !== durable.memberId)
    .sort();
  const isInOtherZone = (id: MemberId): boolean => ![undefined, own].includes(getZone(id));
  const otherZones = others.filter(
    (id) => isInOtherZone(id) && !hasLostData(state, id, others.every(isInOtherZone)),
  );
  return otherZones.length === 0
    ? undefined
    : { otherZones, sameZone: others.filter((id) => !isInOtherZone(id)) };
}

/**
 * Checks whether the voter's volume was wiped or it must be cloned from this leader. A commit waiting for
 * that voter would prevent it from rejoining.
 */
function hasLostData({ role, nonVoters }: RaftState, id: MemberId, isLeaderDonor: boolean): boolean {
  if (nonVoters.some((one) => getInstanceName(one.id) === getInstanceName(id))) return true;
  return isLeaderDonor && role.role === "leader" && role.peers[id]?.abstain === true;
}

/** Returns k, or the lower value that it will have after the change in progress. */
const getLowestPendingAcks = (config: RaftConfiguration): number =>
  Math.min(config.k, computeRequiredAcks(config));

/** Determines which voters must not acknowledge, for the heartbeats of `round`. */
export function computeZoneAckRestriction(
  state: RaftState,
  role: LeaderRole,
  { round, now }: { readonly round: number; readonly now: number },
): ZoneAckRestriction | undefined {
  const { config } = state.durable;
  const votersByZone = groupVotersByZone(state);
  if (!config || !votersByZone) return undefined;
  const requiredAcks = getLowestPendingAcks(config);
  const maxLocalAcks = Math.max(0, requiredAcks - 1);
  const ids = [...votersByZone.otherZones, ...votersByZone.sameZone.slice(0, maxLocalAcks)];
  const isSuspended =
    state.intent?.zones?.rule === "preferred" &&
    !hasEnoughAcknowledgers(state, role, { ids, requiredAcks, now });
  const members = isSuspended ? [] : votersByZone.sameZone.slice(maxLocalAcks);
  const { ackRestriction: current } = role;
  return current && isEqualAsJson(current.members, members) && current.isSuspended === isSuspended
    ? current
    : { members, firstRound: round, isSuspended };
}

/**
 * Checks whether enough of the given voters are following. After a long absence, a voter counts again only
 * once it has nearly caught up, because every commit would otherwise wait for it.
 */
function hasEnoughAcknowledgers(
  state: RaftState,
  role: LeaderRole,
  { ids, requiredAcks, now }: Readonly<{ ids: readonly MemberId[]; requiredAcks: number; now: number }>,
): boolean {
  const since = now - 2 * state.tuning.electionMaxMs;
  const follows = (id: MemberId): boolean => {
    const peer = role.peers[id];
    const followedAt = peer?.followedAt ?? -Infinity;
    if (role.ackRestriction?.isSuspended !== true) return Math.max(followedAt, role.electedAt) >= since;
    return (
      peer !== undefined && followedAt >= now - state.tuning.electionMinMs && isNearlyCaughtUp(state, peer)
    );
  };
  return ids.filter(follows).length >= requiredAcks;
}

const isNearlyCaughtUp = ({ received }: RaftState, peer: PeerProgress): boolean =>
  countMissingGtids(received, peer.received) <= MAX_MISSING_TRANSACTIONS;

/**
 * Lists the responsive voters that must not acknowledge but may still do so. An unresponsive voter has
 * received no heartbeat that would make it follow.
 */
export function listPendingAckRestrictions(state: RaftState, now: number): readonly MemberId[] {
  if (state.role.role !== "leader" || state.role.ackRestriction === undefined) return [];
  const { ackRestriction, peers } = state.role;
  return ackRestriction.members.filter((id) => {
    const peer = peers[id];
    const mayAcknowledge =
      peer !== undefined && (peer.round < ackRestriction.firstRound || peer.acknowledging);
    return mayAcknowledge && isMemberResponsive(state, id, now);
  });
}

export const mustNotAcknowledge = ({ ackRestriction }: LeaderRole, id: MemberId): boolean =>
  ackRestriction?.members.includes(id) === true;

/** Checks whether this member's receiver should acknowledge to the sender of the heartbeat (I6). */
export const shouldAcknowledgeCommits = (state: RaftState, { silent = [] }: HeartbeatMessage): boolean =>
  isDataVoter(state) && !silent.includes(state.durable.memberId);

/**
 * Lists the voters of which at least one must have each commit. The list is empty if the rule is disabled or
 * suspended.
 */
export const listVotersInOtherZones = (state: RaftState): readonly MemberId[] =>
  state.role.role === "leader" && state.role.ackRestriction?.isSuspended === false
    ? (groupVotersByZone(state)?.otherZones ?? [])
    : [];

/** Checks whether writes must wait for this voter rather than continue without it. */
export function isLastRequiredRemoteVoter(state: RaftState, id: MemberId): boolean {
  const votersByZone = state.intent?.zones?.rule === "required" ? groupVotersByZone(state) : undefined;
  return votersByZone !== undefined && votersByZone.otherZones.every((one) => one === id);
}

/**
 * Checks whether the rule is `required` and too few of the voters that may acknowledge are following, so that
 * writes are blocked.
 */
export function isWaitingForOtherZone(state: RaftState, now: number): boolean {
  const { role, durable, intent } = state;
  if (role.role !== "leader" || !role.ackRestriction || intent?.zones?.rule !== "required") return false;
  const { config } = durable;
  const acknowledgers = config ? listDataVoters(config).filter((id) => !mustNotAcknowledge(role, id)) : [];
  const since = now - 2 * state.tuning.electionMaxMs;
  const follow = acknowledgers.filter(
    (id) => Math.max(role.peers[id]?.followedAt ?? -Infinity, role.electedAt) >= since,
  );
  return follow.filter((id) => id !== durable.memberId).length < (config?.k ?? 0);
}

/** Returns undefined if this member is not the leader or the rule is not enabled. */
export function buildZoneDurabilityStatus(state: RaftState, now: number): ZoneDurabilityStatus | undefined {
  const { role, durable, intent } = state;
  if (role.role !== "leader" || intent?.zones === undefined || durable.config === undefined) return undefined;
  const votersByZone = groupVotersByZone(state);
  if (!votersByZone) return { is: ZONE_DURABILITY.impossible, members: [] };
  const members = votersByZone.otherZones.map(getInstanceName);
  if (role.ackRestriction?.isSuspended) return { is: ZONE_DURABILITY.suspended, members };
  if (isWaitingForOtherZone(state, now)) return { is: ZONE_DURABILITY.waiting, members };
  const late = listPendingAckRestrictions(state, now);
  return role.ackRestriction === undefined || late.length > 0
    ? { is: ZONE_DURABILITY.starting, members: late.map(getInstanceName) }
    : { is: ZONE_DURABILITY.enforced, members };
}
