/**
 * The followers' side of riding out a short stall (protocol.md, Short stalls).
 *
 * A leader that can suspend its mysqld survives a few seconds without a lease, so its followers wait for it
 * unless they have evidence that it is gone. Waiting only delays an election. It is not a promise and extends
 * no lease, so no invariant depends on the evidence being right.
 */
import { getInstanceName } from "../../../api/kinds/names";
import { computeElectionQuorum } from "../../../api/plan/quorum";
import { STALL_TOLERANCE_MS } from "../../../api/wire/raft";
import {
  buildSendAction,
  isVoter,
  listOtherVoters,
  listVoters,
  withDeadlines,
  withoutActions,
} from "./state";
import type { MemberId, RaftAction, RaftEvent, RaftState, RaftStepInput, RaftStepResult } from "./types";
import { getEffectiveElectionMinMs, getPreRestartPromiseExpiry, getVotePromiseExpiry } from "./votePromise";

/** The probe starts when this fraction of the time between a missed heartbeat and the election has passed. */
const PROBE_START_RATIO = 1 / 3;
/** The probe may use this fraction of the remaining time, so that it never delays an election. */
const PROBE_TIMEOUT_RATIO = 0.9;

/** Returns the time until which this member neither stands for election nor grants a pre-vote. */
export function getStalledLeaderDeadline({ role }: RaftState): number {
  const waits =
    role.role === "follower" && role.lastHeartbeat?.canSuspend === true && role.leaderState !== "gone";
  return waits ? role.lastReplyAt + STALL_TOLERANCE_MS : -Infinity;
}

export const isWaitingForStalledLeader = (state: RaftState, { now }: RaftStepInput): boolean =>
  now < getStalledLeaderDeadline(state);

/** The random delay keeps the followers from splitting the vote. */
export const postponeElection = (state: RaftState, until: number, { random }: RaftStepInput): RaftState =>
  withDeadlines(state, { election: until + random * state.tuning.heartbeatMs });

function computeProbeDelayMs(state: RaftState, now: number): number {
  const { heartbeatMs } = state.tuning;
  return heartbeatMs + (getEffectiveElectionMinMs(state, now) - heartbeatMs) * PROBE_START_RATIO;
}

/** Called when the leader has been heard. Schedules a probe in case it is not heard again. */
export function scheduleLeaderProbe(state: RaftState, input: RaftStepInput): RaftState {
  const { role } = state;
  if (role.role !== "follower") return state;
  const next: RaftState = { ...state, role: { ...role, leaderState: undefined } };
  const probes = isVoter(next) && isWaitingForStalledLeader(next, input);
  return withDeadlines(next, {
    probe: probes ? input.now + computeProbeDelayMs(next, input.now) : undefined,
  });
}

/**
 * A heartbeat is overdue. The voters' machines are probed once. The leader's agent is asked repeatedly whether
 * it still leads, because it may have been restarted or may step down.
 */
export function onLeaderProbeTimer(state: RaftState, input: RaftStepInput): RaftStepResult {
  const { role, tuning, durable } = state;
  if (role.role !== "follower" || role.leader === undefined || !isWaitingForStalledLeader(state, input))
    return withoutActions(withDeadlines(state, { probe: undefined }));
  const { now } = input;
  const remainingMs = getEffectiveElectionMinMs(state, now) - computeProbeDelayMs(state, now);
  const probe: RaftAction = {
    do: "probeVoters",
    voters: listOtherVoters(state),
    timeoutMs: remainingMs * PROBE_TIMEOUT_RATIO,
    silentSince: role.lastReplyAt,
  };
  const query = buildSendAction(state, role.leader, { type: "leaderQuery", term: durable.term });
  return [
    withDeadlines(
      { ...state, role: { ...role, leaderState: "probed" } },
      { probe: now + 2 * tuning.heartbeatMs },
    ),
    role.leaderState === undefined ? [probe, query] : [query],
  ];
}

/**
 * The kernel of a stalled pod still accepts connections, and a lost node does not. A member that reaches no
 * quorum keeps waiting too: it cannot win an election, and the network may return for everyone at once.
 */
export function onVotersProbed(
  state: RaftState,
  { silentSince, listeningVoters, refusingVoters }: Extract<RaftEvent, { type: "votersProbed" }>,
  input: RaftStepInput,
): RaftStepResult {
  const { role } = state;
  if (role.role !== "follower" || role.leader === undefined || role.lastReplyAt !== silentSince)
    return withoutActions(state);
  if (listeningVoters.includes(role.leader)) return withoutActions(state);
  const reachesQuorum =
    listeningVoters.length + refusingVoters.length + 1 >= computeElectionQuorum(listVoters(state).length);
  return withoutActions(
    reachesQuorum || refusingVoters.includes(role.leader) ? stopWaiting(state, input) : state,
  );
}

/** A member that leads no longer says so. */
export function onLeaderQuery(state: RaftState, { from }: { readonly from: MemberId }): RaftStepResult {
  return state.role.role === "leader" ? withoutActions(state) : replyNotLeader(state, from);
}

export const replyNotLeader = (state: RaftState, to: MemberId): RaftStepResult => [
  state,
  [buildSendAction(state, to, { type: "notLeader" })],
];

/** Instances are compared, because the leader's pod may have returned with a new volume. */
export function onNotLeader(
  state: RaftState,
  { from }: { readonly from: MemberId },
  input: RaftStepInput,
): RaftStepResult {
  const { role } = state;
  const isFromLeader =
    role.role === "follower" &&
    role.leader !== undefined &&
    getInstanceName(role.leader) === getInstanceName(from);
  return withoutActions(isFromLeader ? stopWaiting(state, input) : state);
}

/** The promise to the leader still holds (I7). */
function stopWaiting(state: RaftState, input: RaftStepInput): RaftState {
  const { role, deadlines } = state;
  if (role.role !== "follower" || !isWaitingForStalledLeader(state, input)) return state;
  const next = withDeadlines({ ...state, role: { ...role, leaderState: "gone" } }, { probe: undefined });
  const wasPostponed = (deadlines.election ?? -Infinity) >= getStalledLeaderDeadline(state);
  const freeAt = Math.max(input.now, getVotePromiseExpiry(state), getPreRestartPromiseExpiry(state));
  return wasPostponed ? postponeElection(next, freeAt, input) : next;
}
