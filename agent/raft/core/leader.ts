/** The leader: winning an election, handling heartbeat replies, and lease expiry. */
import { getInstanceName } from "../../../api/kinds/names";
import { reconcileMembership } from "./membership";
import { computeRequiredAcks } from "./eligibleMembers";
import { advancePromotion } from "./promotion";
import { learnHarmless } from "./harmless";
import { findFasterSuccessor } from "./laggingLeader";
import { computePromisedLease, getResumeDeadline } from "./votePromise";
import { isSoleVoter, sendHeartbeats, computeStepDownDeadline, renewLease } from "./sendHeartbeats";
import { isAsyncCluster } from "./lossy";
import { recordServerUuids } from "./serverUuids";
import {
  chainSteps,
  withDeadlines,
  trackNonVoter,
  persistState,
  withoutActions,
  startMysqldAction,
  listVoters,
} from "./state";
import { enterTerm } from "./term";
import {
  finishSwitchoverIfCaughtUp,
  advanceSwitchoverPreparation,
  stepDownAndTransferLeadership,
  yieldIfStallingRepeatedly,
} from "./transfer";
import type {
  CandidateRole,
  ElectionCause,
  HeartbeatReply,
  RaftStepInput,
  LeaderRole,
  MemberId,
  PeerProgress,
  RaftState,
  RaftStepResult,
  ElectionTuning,
} from "./types";

export const ELECTION_REASONS: Readonly<Record<ElectionCause, string>> = {
  "leader-silent": "the previous primary stopped responding",
  "mysqld-died": "mysqld exited on the previous primary",
  stalled: "the previous primary could not make progress",
  transfer: "planned switchover",
};

/**
 * A majority has voted for this member. It drains its relay log and immediately sends heartbeats
 * (protocol.md, Promotion).
 */
export function becomeLeader(
  state: RaftState,
  { logSummary, cause, startedAt }: CandidateRole,
  input: RaftStepInput,
): RaftStepResult {
  const { term, config } = state.durable;
  const role: LeaderRole = {
    role: "leader",
    phase: "draining",
    electedSet: logSummary?.received ?? "",
    electedAt: input.now,
    electionStartedAt: startedAt,
    round: 0,
    rounds: [],
    leaseUntil: -Infinity,
    peers: {},
    markerCount: 0,
    pendingMarkers: 0,
    excluding: [],
    everExcluded: [],
    excluded: [],
    pendingReadmissions: [],
    failures: 0,
    abandonedAdditions: 0,
    reason: ELECTION_REASONS[cause],
    cause,
    mayShareStalls: state.hasLeaderYielded,
  };
  const stamped = config === undefined ? undefined : { ...config, term, k: computeRequiredAcks(config) };
  return chainSteps(
    [state, [startMysqldAction(state, { name: "drain" })]], // The drain creates no new transactions.
    // The tail starts here: until this member follows another leader, its writes may exist on no other
    // member.
    (current) =>
      persistState(current, {
        lastWonTerm: term,
        mayHaveTail: true,
        wasAsyncLeader: isAsyncCluster(current) || undefined,
        config: stamped,
      }),
    (current) => [
      {
        ...withDeadlines(current, {
          election: undefined,
          leaderWait: undefined,
          lease: computeStepDownDeadline(role, -Infinity, current),
        }),
        role,
        preVotes: [],
        pendingVote: undefined,
        leaderlessSince: undefined,
        stalls: undefined,
        hasYielded: undefined,
        hasLeaderYielded: undefined,
      },
      [],
    ],
    (current) => sendHeartbeats(current, input),
  );
}

export function onHeartbeatReply(
  state: RaftState,
  reply: HeartbeatReply,
  input: RaftStepInput,
): RaftStepResult {
  const { role, durable } = state;
  if (reply.term > durable.term) return onHigherTerm(state, reply, input);
  if (role.role !== "leader" || reply.term < durable.term) return withoutActions(state);
  // A round that this leader has not sent must not extend its lease.
  if (reply.round > role.round) return withoutActions(state);
  // A later reply has already arrived.
  if (reply.round < (role.peers[reply.from]?.round ?? 0)) return withoutActions(state);
  const peers = { ...role.peers, [reply.from]: buildPeerProgress(role, reply, state.tuning) };
  const updated = learnHarmless({ ...state, role: { ...role, peers } }, reply.harmless);
  // A non-voter may be replying to a heartbeat that was addressed to its instance's previous volume.
  const next = listVoters(state).includes(reply.from)
    ? updated
    : trackNonVoter(updated, reply.from, reply.dataless);
  return chainSteps(
    recordServerUuids(next, reply.serverUuids),
    (current) => renewLease(current, input),
    (current) => reconcileMembership(current, input),
    (current) => advancePromotion(current, input),
    (current) => advanceSwitchoverPreparation(current, input),
    (current) => finishSwitchoverIfCaughtUp(current, input),
    (current) => transferIfLagging(current, input),
    (current) => yieldIfStallingRepeatedly(current, input),
  );
}

/** The applier keeps running, and this member follows its successor like any other replica. */
function transferIfLagging(state: RaftState, input: RaftStepInput): RaftStepResult {
  const successor = findFasterSuccessor(state, input.now);
  if (successor === undefined || state.role.role !== "leader") return withoutActions(state);
  const reason = `it was still applying its relay log, and ${getInstanceName(successor)} can accept writes sooner`;
  return stepDownAndTransferLeadership(state, { cause: state.role.cause, reason, successor }, input);
}

/** Updates the leader's view of a member from its reply in this term. */
function buildPeerProgress(leader: LeaderRole, reply: HeartbeatReply, tuning: ElectionTuning): PeerProgress {
  const { rounds, peers } = leader;
  const { from: id, round, receiving: receivingTerm, term } = reply;
  const sentAt = rounds.find((one) => one.round === round)?.sentAt ?? -Infinity;
  const { lastReplyAt = -Infinity, followedAt = -Infinity, leaseUntil = -Infinity } = peers[id] ?? {};
  return {
    id,
    round,
    lastReplyAt: Math.max(sentAt, lastReplyAt),
    leaseUntil: Math.max(computePromisedLease(leader, reply, tuning), leaseUntil),
    receivingTerm,
    repointTarget: reply.via,
    received: reply.received,
    abstain: reply.abstain,
    canVote: reply.canVote,
    health: reply.health,
    canOpen: reply.canOpen,
    isCorrupt: reply.isCorrupt,
    stalledMs: reply.stalledMs,
    configTerm: reply.configTerm,
    configVersion: reply.configVersion,
    acknowledging: reply.acknowledging,
    followedAt: receivingTerm === term ? Math.max(sentAt, followedAt) : followedAt,
  };
}

/**
 * A higher term counts only if it comes from a voter or from a member in the intent, which could not follow a
 * leader with a lower term. An unknown member must not depose a leader.
 */
function onHigherTerm(state: RaftState, reply: HeartbeatReply, input: RaftStepInput): RaftStepResult {
  const known = listVoters(state).includes(reply.from) || isIntendedNonVoter(state, reply.from);
  return state.role.role === "leader" && known ? enterTerm(state, reply.term, input) : withoutActions(state);
}

const isIntendedNonVoter = ({ nonVoters, intent }: RaftState, id: MemberId): boolean =>
  nonVoters.some((one) => one.id === id) &&
  (intent?.members.some(({ name }) => name === getInstanceName(id)) ?? false);

/**
 * When the lease expires, the leader suspends mysqld and keeps trying to renew the lease for a short time
 * (protocol.md, Short stalls). After that, or if it cannot suspend mysqld, it steps down, stops sending
 * heartbeats and never leads in this term again.
 */
export function onLeaseDeadline(state: RaftState, input: RaftStepInput): RaftStepResult {
  const { role } = state;
  if (role.role !== "leader") return withoutActions(withDeadlines(state, { lease: undefined }));
  const end = computeStepDownDeadline(role, role.leaseUntil, state);
  if (input.now < end) return withoutActions(withDeadlines(state, { lease: end }));
  if (isSoleVoter(state)) return renewLease(state, input);
  const resumeBy = getResumeDeadline(state, role);
  if (input.now < resumeBy)
    return [
      withDeadlines({ ...state, role: { ...role, isSuspended: true } }, { lease: resumeBy }),
      role.isSuspended === true ? [] : [{ do: "suspend" }], // I7
    ];
  const reason = "a majority of voters did not respond to heartbeats in time";
  return stepDownAndTransferLeadership(state, { cause: "stalled", reason }, input);
}
