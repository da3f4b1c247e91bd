/**
 * Stores every commit in two zones (`spec.failover.zones`; protocol.md, Zones). At most k - 1 voters in the
 * leader's zone acknowledge, so any k acknowledgements include one from another zone. Neither k nor anything
 * else that elections rely on changes.
 *
 * The leader's heartbeats list the voters that must not acknowledge, so a voter knows this before it follows.
 */
import { instanceOfMember } from "../../api/kinds/names";
import type { SecondZone } from "../../api/wire/memberStatus";
import { fullK, isAlive } from "./eligibleMembers";
import { countMissing } from "./logComparison";
import { dataVoters, isDataVoter, same } from "./state";
import type { Configuration, Heartbeat, Leader, MemberId, Peer, Silence, State } from "./types";

/** A voter that is further behind would block every commit until it has caught up. */
const LACKS_MAX = 1_000;

interface Places {
  /** The other data voters in the leader's zone, including those whose zone is unknown. */
  readonly near: readonly MemberId[];
  readonly far: readonly MemberId[];
}

/** Returns undefined if the rule is not enabled or no voter is known to be in another zone. */
function placesIn(state: State): Places | undefined {
  const { intent, durable } = state;
  const zoneOf = (id: MemberId): string | undefined => intent?.zones?.of[instanceOfMember(id)];
  const own = zoneOf(durable.memberId);
  if (own === undefined || durable.config === undefined) return undefined;
  const others = dataVoters(durable.config)
    .filter((id) => id !== durable.memberId)
    .sort();
  const isFar = (id: MemberId): boolean => ![undefined, own].includes(zoneOf(id));
  const far = others.filter((id) => isFar(id) && !isGone(state, id, others.every(isFar)));
  return far.length === 0 ? undefined : { far, near: others.filter((id) => !isFar(id)) };
}

/**
 * Checks whether the voter's volume was wiped or it must be cloned from this leader. A commit waiting for
 * that voter would prevent it from rejoining.
 */
function isGone({ role, observers }: State, id: MemberId, isLeaderDonor: boolean): boolean {
  if (observers.some((one) => instanceOfMember(one.id) === instanceOfMember(id))) return true;
  return isLeaderDonor && role.role === "leader" && role.peers[id]?.abstain === true;
}

/** Returns k, or the lower value that it will have after the change in progress. */
const leastAcks = (config: Configuration): number => Math.min(config.k, fullK(config));

/** Determines which voters must not acknowledge, for the heartbeats of `round`. */
export function silenceAt(
  state: State,
  role: Leader,
  { round, now }: { readonly round: number; readonly now: number },
): Silence | undefined {
  const { config } = state.durable;
  const places = placesIn(state);
  if (!config || !places) return undefined;
  const k = leastAcks(config);
  const speaking = Math.max(0, k - 1);
  const able = [...places.far, ...places.near.slice(0, speaking)];
  const isSuspended = state.intent?.zones?.rule === "preferred" && !canCarry(state, role, { able, k, now });
  const members = isSuspended ? [] : places.near.slice(speaking);
  const { silence } = role;
  return silence && same(silence.members, members) && silence.isSuspended === isSuspended
    ? silence
    : { members, since: round, isSuspended };
}

/**
 * Checks whether enough of the given voters are following. After a long absence, a voter counts again only
 * once it has nearly caught up, because every commit would otherwise wait for it.
 */
function canCarry(
  state: State,
  role: Leader,
  { able, k, now }: { readonly able: readonly MemberId[]; readonly k: number; readonly now: number },
): boolean {
  const since = now - 2 * state.tuning.electionMaxMs;
  const follows = (id: MemberId): boolean => {
    const peer = role.peers[id];
    const followedAt = peer?.followedAt ?? -Infinity;
    if (role.silence?.isSuspended !== true) return Math.max(followedAt, role.electedAt) >= since;
    return peer !== undefined && followedAt >= now - state.tuning.electionMinMs && hasNearly(state, peer);
  };
  return able.filter(follows).length >= k;
}

const hasNearly = ({ received }: State, peer: Peer): boolean =>
  countMissing(received, peer.received) <= LACKS_MAX;

/**
 * Lists the responsive voters that must not acknowledge but may still do so. An unresponsive voter has
 * received no heartbeat that would make it follow.
 */
export function notSilentYet(state: State, now: number): readonly MemberId[] {
  if (state.role.role !== "leader" || state.role.silence === undefined) return [];
  const { silence, peers } = state.role;
  return silence.members.filter((id) => {
    const peer = peers[id];
    const isLoud = peer !== undefined && (peer.round < silence.since || peer.acknowledging);
    return isLoud && isAlive(state, id, now);
  });
}

export const isToBeSilent = ({ silence }: Leader, id: MemberId): boolean =>
  silence?.members.includes(id) === true;

/** Checks whether this member's receiver should acknowledge to the sender of the heartbeat (I6). */
export const acknowledges = (state: State, { silent = [] }: Heartbeat): boolean =>
  isDataVoter(state) && !silent.includes(state.durable.memberId);

/**
 * Lists the voters of which at least one must have each commit. The list is empty if the rule is disabled or
 * suspended.
 */
export const elsewhere = (state: State): readonly MemberId[] =>
  state.role.role === "leader" && state.role.silence?.isSuspended === false
    ? (placesIn(state)?.far ?? [])
    : [];

/** Checks whether writes must wait for this voter rather than continue without it. */
export function isLastElsewhere(state: State, id: MemberId): boolean {
  const places = state.intent?.zones?.rule === "required" ? placesIn(state) : undefined;
  return places !== undefined && places.far.every((one) => one === id);
}

/**
 * Checks whether the rule is `required` and too few of the voters that may acknowledge are following, so that
 * writes are blocked.
 */
export function waitsForZone(state: State, now: number): boolean {
  const { role, durable, intent } = state;
  if (role.role !== "leader" || !role.silence || intent?.zones?.rule !== "required") return false;
  const { config } = durable;
  const able = config ? dataVoters(config).filter((id) => !isToBeSilent(role, id)) : [];
  const since = now - 2 * state.tuning.electionMaxMs;
  const follow = able.filter(
    (id) => Math.max(role.peers[id]?.followedAt ?? -Infinity, role.electedAt) >= since,
  );
  return follow.filter((id) => id !== durable.memberId).length < (config?.k ?? 0);
}

/** Returns undefined if this member is not the leader or the rule is not enabled. */
export function secondZoneOf(state: State, now: number): SecondZone | undefined {
  const { role, durable, intent } = state;
  if (role.role !== "leader" || intent?.zones === undefined || durable.config === undefined) return undefined;
  const places = placesIn(state);
  if (!places) return { is: "impossible", members: [] };
  const names = (ids: readonly MemberId[]): string[] => ids.map(instanceOfMember);
  if (role.silence?.isSuspended) return { is: "suspended", members: names(places.far) };
  if (waitsForZone(state, now)) return { is: "waits", members: names(places.far) };
  const late = notSilentYet(state, now);
  return role.silence === undefined || late.length > 0
    ? { is: "begins", members: names(late) }
    : { is: "kept", members: names(places.far) };
}
