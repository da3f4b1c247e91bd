/** Sends heartbeats to all members, and renews the lease from their replies. */
import { getInstanceName } from "../../../api/kinds/names";
import { computeElectionQuorum } from "../../../api/plan/quorum";
import { isMemberResponsive } from "./eligibleMembers";
import { withHarmless } from "./harmless";
import { recordLeaseRenewal } from "./repeatedStalls";
import { hasAllServerUuids, listKnownServerUuids, trackServerUuidRound } from "./serverUuids";
import {
  chainSteps,
  addMessageEnvelope,
  isClosedToClients,
  isVoter,
  listOtherVoters,
  listHeartbeatRecipients,
  withoutActions,
  listVoters,
} from "./state";
import type {
  RaftAction,
  HeartbeatMessage,
  RaftStepInput,
  LeaderRole,
  MemberId,
  RaftState,
  RaftStepResult,
} from "./types";
import { canRideOutStall, getMaxVotePromiseMs, computeLeaseFromPromises } from "./votePromise";
import { computeZoneAckRestriction } from "./zones";

/** The number of rounds whose send time is kept. A reply to an older round proves nothing useful. */
const ROUNDS_KEPT = 64;

/** An older observation of mysqld's GTID set is out of date. */
const MAX_OBSERVATION_AGE_MS = 1_000;

/**
 * Writers are blocked while a switchover waits for its target to catch up, so heartbeats are sent more often.
 */
const SWITCHOVER_HEARTBEAT_MS = 50;

/** Sends one round of heartbeats and schedules the next. */
export function sendHeartbeats(state: RaftState, input: RaftStepInput): RaftStepResult {
  const { role } = state;
  if (role.role !== "leader") return withoutActions(state);
  const { round, rounds } = startRound(role, input.now);
  const ackRestriction = computeZoneAckRestriction(state, role, { round, now: input.now });
  const next: RaftState = {
    ...state,
    role: { ...role, round, rounds, ackRestriction, sentUuids: trackServerUuidRound(state, role, round) },
    deadlines: { ...state.deadlines, heartbeat: input.now + heartbeatIntervalMs(role, state) },
  };
  const body = buildHeartbeat(next, round, input);
  const message = addMessageEnvelope(next, body);
  const withoutUuids = addMessageEnvelope(next, { ...body, knownUuids: [] });
  const known = listHeartbeatRecipients(next);
  const sends = known.map((to): RaftAction => ({
    do: "send",
    to,
    message: hasAllServerUuids(next, to) ? withoutUuids : message,
  }));
  const sendsByName = listInstancesWithoutId(next, known).map((to): RaftAction => ({
    do: "sendByName",
    to,
    message,
  }));
  return chainSteps([next, [...sends, ...sendsByName]], (current) => renewLease(current, input));
}

/** Numbers the next round of heartbeats or keep-alive messages and records its start time. */
export function startRound({ round, rounds }: LeaderRole, now: number): Pick<LeaderRole, "round" | "rounds"> {
  return { round: round + 1, rounds: [...rounds.slice(1 - ROUNDS_KEPT), { round: round + 1, sentAt: now }] };
}

const heartbeatIntervalMs = ({ executed }: LeaderRole, { tuning }: RaftState): number =>
  executed === undefined ? tuning.heartbeatMs : Math.min(tuning.heartbeatMs, SWITCHOVER_HEARTBEAT_MS);

/**
 * Lists the instances in the intent whose member IDs are unknown, because they are new or were unavailable
 * when they left the configuration.
 */
function listInstancesWithoutId(
  { intent, durable }: RaftState,
  known: readonly MemberId[],
): readonly string[] {
  if (intent?.clusterId !== durable.clusterId) return [];
  const names = [durable.memberId, ...known].map(getInstanceName);
  return intent.members.map(({ name }) => name).filter((name) => !names.includes(name));
}

function buildHeartbeat(
  state: RaftState,
  round: number,
  { now, isCpuStarved = false }: RaftStepInput,
): Omit<HeartbeatMessage, "clusterId" | "from"> {
  const { durable, serverUuid } = state;
  const role = state.role as LeaderRole;
  if (durable.config === undefined) throw new Error("bug: a leader without a configuration");
  return {
    type: "heartbeat",
    term: durable.term,
    round,
    config: durable.config,
    electedSet: withHarmless(state, role.electedSet),
    harmless: state.harmless,
    marker: role.executed ?? role.change?.marker,
    serverUuid,
    receivable: !["draining", "arming"].includes(role.phase),
    open: role.phase === "open",
    knownUuids: listKnownServerUuids(state),
    donor: selectDonor(state, role, now),
    addresses: collectAddresses(state, role, now),
    needed: isLeaderIrreplaceable(state, role, now) || (isCpuStarved && isScaling(state, role)),
    silent: role.ackRestriction?.members.length ? role.ackRestriction.members : undefined,
    held: now - (state.observedAt ?? -Infinity) < MAX_OBSERVATION_AGE_MS ? state.received : undefined,
    turn: role.pendingSwitchover,
    canSuspend: canRideOutStall(role) || undefined,
    isSuspended: (canRideOutStall(role) && role.leaseUntil <= now) || undefined,
    isYielding: state.hasYielded,
    isCorrupt: state.isCorrupt,
  };
}

/**
 * Checks whether too few other voters could elect a replacement. A new leader assumes for one election
 * timeout that voters which have not replied are available. A terminating pod reports that it cannot vote
 * seconds before it stops responding, which lets the others extend their promises in time.
 */
function isLeaderIrreplaceable(state: RaftState, { electedAt, peers }: LeaderRole, now: number): boolean {
  const isFresh = now - electedAt < state.tuning.electionMinMs;
  const available = listOtherVoters(state).filter((id) => {
    const peer = peers[id];
    return peer === undefined ? isFresh : peer.canVote && isMemberResponsive(state, id, now);
  });
  return available.length < computeElectionQuorum(listVoters(state).length);
}

/**
 * Checks whether voters are being added or removed. That brings bursts of work, and on a node that is short
 * of CPU a single burst can outlast the lease before the followers have seen any late heartbeat (ADR 0060).
 */
function isScaling(state: RaftState, { change }: LeaderRole): boolean {
  const intended = state.intent?.members.filter(({ role }) => role === "voter" || role === "witness");
  return change !== undefined || (intended !== undefined && intended.length !== listVoters(state).length);
}

/**
 * Returns the addresses of this member and of those that responded recently. The address of an unresponsive
 * member may now belong to another pod.
 */
function collectAddresses(state: RaftState, { peers }: LeaderRole, now: number): Record<MemberId, string> {
  const { durable, health } = state;
  const responsive = Object.values(peers).filter(({ id }) => isMemberResponsive(state, id, now));
  const all = [{ id: durable.memberId, health }, ...responsive];
  return Object.fromEntries(
    all.flatMap((one) => (one.health?.address ? [[one.id, one.health.address]] : [])),
  );
}

/**
 * A healthy follower can bear the load of a clone better than the leader. Instead of a corrupt leader, even
 * a read replica is named.
 */
function selectDonor(state: RaftState, { peers }: LeaderRole, now: number): MemberId {
  const { durable } = state;
  const serving = Object.values(peers)
    .filter((peer) => isMemberResponsive(state, peer.id, now) && !peer.abstain && peer.isCorrupt !== true)
    .filter(({ receivingTerm, health }) => receivingTerm === durable.term && health?.serving)
    .sort((a, b) => (a.health?.lagMs ?? 0) - (b.health?.lagMs ?? 0));
  const voter = serving.find(({ id }) => durable.config?.voters.includes(id));
  return (voter ?? (state.isCorrupt === true ? serving[0] : undefined))?.id ?? durable.memberId;
}

/**
 * The lease expires when a majority of voters may be free to vote for another member, minus the time for
 * fencing (I7).
 */
export function renewLease(state: RaftState, input: RaftStepInput): RaftStepResult {
  const { role } = state;
  if (role.role !== "leader") return withoutActions(state);
  const leaseUntil = Math.max(role.leaseUntil, computeLeaseFromPromises(state, role, input.now));
  if (leaseUntil === role.leaseUntil) return withoutActions(state);
  // A promise that has already run out neither resumes mysqld nor postpones the step-down.
  const renewed = leaseUntil > input.now ? { leaseRenewedAt: input.now, isSuspended: undefined } : {};
  const next: RaftState = {
    ...state,
    role: { ...role, ...renewed, leaseUntil },
    deadlines: { ...state.deadlines, lease: computeStepDownDeadline(role, leaseUntil, state) },
  };
  const isMeasured = leaseUntil > input.now && !isSoleVoter(state);
  return [
    isMeasured ? recordLeaseRenewal(next, role, input.now) : next,
    state.writable ? [buildLeaseAction(state, leaseUntil)] : [],
  ];
}

/** No other member can be elected in place of the only voter, so its lease need not expire (I7). */
export const isSoleVoter = (state: RaftState): boolean =>
  isVoter(state) && listOtherVoters(state).length === 0;

export const buildLeaseAction = (state: RaftState, leaseUntil: number): RaftAction => ({
  do: "lease",
  until: isSoleVoter(state) ? Infinity : leaseUntil,
});

/**
 * Until it opens, a leader may wait for a majority for as long as the maximum promise, because it is closed
 * and blocks no candidate. While pods are restarting, the others may need half a second to persist its first
 * heartbeat, and giving up then would block writes for seconds.
 */
export const computeStepDownDeadline = (
  role: LeaderRole,
  leaseUntil: number,
  { tuning }: RaftState,
): number =>
  isClosedToClients(role) ? Math.max(leaseUntil, role.electedAt + getMaxVotePromiseMs(tuning)) : leaseUntil;
