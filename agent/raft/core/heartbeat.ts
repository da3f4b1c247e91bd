/** The follower's side of a heartbeat. */
import { computeRemovedVoters } from "./stopAcknowledging";
import { findUnannouncedHarmless, learnHarmless } from "./harmless";
import { reportStalledMs } from "./repeatedStalls";
import { canOpenInsteadOfLeader } from "./laggingLeader";
import { scheduleLeaderProbe } from "./leaderStall";
import { isNewerConfig, containsGtidText } from "./logComparison";
import { computeVotePromiseMs, updateHeartbeatHistory, persistVotePromise } from "./votePromise";
import { reconcileFollowerMysqld } from "./recovery";
import {
  chainSteps,
  createFollowerRole,
  isDataVoter,
  isVoter,
  sortedUnion,
  persistState,
  buildSendAction,
  withoutActions,
  startMysqldAction,
} from "./state";
import { computeElectionDeadline } from "./term";
import { closeSwitchoverTargetIfDue, enterHeartbeatTerm } from "./prepareSwitchover";
import type {
  RaftAction,
  DurableRaftState,
  FollowerRole,
  HeartbeatMessage,
  RaftStepInput,
  RaftState,
  RaftStepResult,
} from "./types";
import { canVote } from "./vote";

export function onHeartbeat(
  state: RaftState,
  heartbeat: HeartbeatMessage,
  input: RaftStepInput,
): RaftStepResult {
  if (!isFromOwnCluster(state, heartbeat)) return withoutActions(state);
  // I7: the sender may lead the current term too, and must not take this for a reply to one of its new rounds.
  if (heartbeat.term < state.durable.term) return [state, [buildReply(state, { ...heartbeat, round: 0 })]];
  // I10: the sender may have been replaced. A wiped member that followed it would pass its tail on to any
  // receiver that still points to this instance from a later term.
  if (heartbeat.isSuspended === true && heartbeat.term > state.durable.term) return withoutActions(state);
  return chainSteps(
    enterHeartbeatTerm(state, heartbeat, input),
    (current) => persistState(current, getDurableChanges(current, heartbeat)),
    (current) => recordHeartbeat(learnHarmless(current, heartbeat.harmless), heartbeat, input),
    (current) => withoutActions(scheduleLeaderProbe(current, input)),
    // This runs before the reply, so that both changes are persisted in one write.
    (current) => reconcileFollowerMysqld(current, input),
    (current) => closeSwitchoverTargetIfDue(current, heartbeat),
    (current) => [current, [buildReply(current, heartbeat), ...readForMarker(current, heartbeat)]],
    (current) => persistVotePromise(current, input),
  );
}

/**
 * A member without a cluster joins the one that its intent names, either as a learner or as a voter whose
 * `bootstrap` message was lost.
 */
function isFromOwnCluster({ durable, intent }: RaftState, { clusterId, config }: HeartbeatMessage): boolean {
  if (durable.clusterId !== "") return true; // `step` has already dropped other clusters' messages.
  return intent?.clusterId === clusterId && config.term > 0;
}

function getDurableChanges({ durable }: RaftState, heartbeat: HeartbeatMessage): Partial<DurableRaftState> {
  const { addresses, clusterId, config, knownUuids } = heartbeat;
  const newer = isNewerConfig(config, durable.config);
  return {
    clusterId,
    ...(newer ? { config, removedVoters: computeRemovedVoters(durable, config, addresses) } : {}),
    knownUuids: sortedUnion(durable.knownUuids, knownUuids),
  };
}

function recordHeartbeat(
  state: RaftState,
  heartbeat: HeartbeatMessage,
  input: RaftStepInput,
): RaftStepResult {
  const { role } = state;
  if (role.role === "leader") throw new Error(`bug: two leaders in term ${heartbeat.term}`);
  const { now } = input;
  const known: FollowerRole =
    role.role === "follower" && role.leader === heartbeat.from ? role : createFollowerRole(heartbeat.from);
  // An out-of-order heartbeat must not repeat a re-pointing that the leader has since cancelled.
  const latest =
    known.lastHeartbeat !== undefined && known.lastHeartbeat.round > heartbeat.round
      ? known.lastHeartbeat
      : heartbeat;
  const listening: FollowerRole = {
    ...known,
    lastHeartbeat: latest,
    firstHeartbeatAt: known.firstHeartbeatAt ?? now,
  };
  // A learner that loses contact with its leader sends `hello` to find the next one.
  const hello = isVoter(state) ? undefined : now + 2 * state.tuning.electionMaxMs;
  const withHistory: RaftState = {
    ...state,
    heartbeats: updateHeartbeatHistory(state, heartbeat, now),
    role: listening,
  };
  const next: RaftState = {
    ...withHistory,
    role: {
      ...listening,
      lastReplyAt: now,
      votePromiseMs: computeVotePromiseMs(withHistory, heartbeat.from, now),
    },
    pendingVote: undefined,
    electionCause: undefined,
    leaderlessSince: undefined,
    hasYielded: undefined,
    hasLeaderYielded: latest.isYielding,
    promotionFailures: heartbeat.open ? undefined : state.promotionFailures,
    preVotes: [],
  };
  const election = computeElectionDeadline(next, input);
  return withoutActions({
    ...next,
    deadlines: { ...state.deadlines, hello, leaderWait: undefined, election },
  });
}

/** The leader is waiting for a marker that this member may have received by now. */
function readForMarker(state: RaftState, { marker }: HeartbeatMessage): RaftAction[] {
  const { role, received, mysqld } = state;
  const follows = role.role === "follower" && role.followStatus === "done" && mysqld === "running";
  if (!follows || marker === undefined || containsGtidText(received, marker)) return [];
  return [startMysqldAction(state, { name: "readReceived" })];
}

/** The received set was read because of a marker, so the reply must not wait for the next heartbeat. */
export function reportMarkerReceived(state: RaftState): RaftStepResult {
  const { role, received } = state;
  const marker = role.role === "follower" ? role.lastHeartbeat?.marker : undefined;
  return marker !== undefined && containsGtidText(received, marker)
    ? sendImmediateHeartbeatReply(state)
    : withoutActions(state);
}

/** Notifies the leader once a member that is not a data voter has stopped acknowledging. */
export const reportNotAcknowledging = (state: RaftState): RaftStepResult =>
  isDataVoter(state) || state.acknowledging ? withoutActions(state) : sendImmediateHeartbeatReply(state);

function buildReply(state: RaftState, heartbeat: HeartbeatMessage) {
  const { from, round } = heartbeat;
  const { durable, role, received, health, acknowledging } = state;
  const follows = role.role === "follower" && role.followStatus === "done";
  return buildSendAction(state, from, {
    type: "heartbeatReply",
    term: durable.term,
    round,
    receiving: follows ? durable.term : 0,
    via: follows ? (role.switchoverStage === "ready" ? durable.memberId : role.repointTarget) : undefined,
    received,
    health,
    abstain: durable.abstain || state.isExiting,
    serverUuids: durable.serverUuids,
    configTerm: durable.config?.term ?? 0,
    configVersion: durable.config?.version ?? 0,
    acknowledging,
    dataless: state.dataless,
    patienceMs: role.role === "follower" ? role.votePromiseMs : 0,
    canVote: canVote(state),
    canOpen: canOpenInsteadOfLeader(state, heartbeat) || undefined,
    isCorrupt: state.isCorrupt,
    harmless: findUnannouncedHarmless(state, heartbeat.harmless),
    stalledMs: reportStalledMs(state),
  });
}

/**
 * Replies to the last heartbeat again without waiting for the next. For example, the leader's barrier waits
 * to learn that the receiver is running.
 */
export function sendImmediateHeartbeatReply(state: RaftState): RaftStepResult {
  const { role } = state;
  return role.role === "follower" && role.lastHeartbeat !== undefined
    ? [state, [buildReply(state, role.lastHeartbeat)]]
    : withoutActions(state);
}
