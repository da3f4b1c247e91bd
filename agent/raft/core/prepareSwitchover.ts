/**
 * Prepares a switchover while clients are still writing (protocol.md, Preparing a switchover). The voters
 * that commits do not need re-point their receivers to the target, and then the primary Service is pointed
 * there. The target's first commit then waits for no new connection, and its clients wait for no proxy.
 */
import { isMemberResponsive } from "./eligibleMembers";
import {
  chainSteps,
  listDataVoters,
  withDeadlines,
  createFollowerRole,
  listOtherVoters,
  persistState,
  withoutActions,
  startMysqldAction,
} from "./state";
import { sendHeartbeats } from "./sendHeartbeats";
import { enterTerm } from "./term";
import type {
  HeartbeatMessage,
  RaftStepInput,
  LeaderRole,
  MemberId,
  PeerProgress,
  RaftState,
  RaftStepResult,
  SwitchoverPreparation,
} from "./types";
import { canBeCandidate } from "./vote";

/**
 * The limit for each step: re-pointing the replicas, updating the Service, and closing the gate. Meanwhile
 * every commit depends on the target.
 */
export const SWITCHOVER_PREPARATION_TIMEOUT_MS = 700;

/**
 * The time that the API server and the node proxies need on busy CPUs. Waiting longer would not shorten the
 * outage, and new connections would be held long before the existing ones are closed (adr/0036).
 */
const SERVICE_UPDATE_WAIT_MS = 200;

/** The re-pointed replicas receive everything through the target's applier, so its lag must be low. */
const MAX_TARGET_LAG_MS = 250;

/**
 * Returns undefined if the cluster is asynchronous or not steady. The switchover then proceeds without
 * preparation. With two data voters no replica re-points, but the Service still moves early.
 */
export function planSwitchoverPreparation(
  state: RaftState,
  role: LeaderRole,
  target: PeerProgress,
  now: number,
): SwitchoverPreparation | undefined {
  const { config, memberId } = state.durable;
  if (config === undefined || !isClusterSteady(state, role, now)) return undefined;
  if ((target.health?.lagMs ?? 0) > MAX_TARGET_LAG_MS) return undefined;
  const others = listDataVoters(config).filter((id) => id !== memberId && id !== target.id);
  return config.k > 0 ? { to: target.id, members: others.slice(config.k - 1) } : undefined;
}

/**
 * Checks that every voter is available and has the current configuration, that no zone rule applies, and that
 * no change is in progress.
 */
function isClusterSteady(state: RaftState, role: LeaderRole, now: number): boolean {
  const { config, term } = state.durable;
  const isReady = (peer: PeerProgress | undefined): boolean =>
    peer?.canVote === true &&
    isMemberResponsive(state, peer.id, now) &&
    peer.configTerm === config?.term &&
    peer.configVersion === config.version &&
    (peer.receivingTerm === term || config.witnesses.includes(peer.id));
  const isSteady =
    role.change === undefined && role.requiredAcks === config?.k && state.intent?.zones === undefined;
  return isSteady && listOtherVoters(state).every((id) => isReady(role.peers[id]));
}

export function announceSwitchoverPreparation(
  state: RaftState,
  role: LeaderRole,
  input: RaftStepInput,
): RaftStepResult {
  const switchoverPreparation = input.now + SWITCHOVER_PREPARATION_TIMEOUT_MS;
  return sendHeartbeats(withDeadlines({ ...state, role }, { switchoverPreparation }), input);
}

/** Notifies the target once the other replicas have re-pointed to it. */
export function notifyTargetWhenRepointed(state: RaftState, input: RaftStepInput): RaftStepResult {
  const { role } = state;
  if (role.role !== "leader" || role.pendingSwitchover === undefined || role.pendingSwitchover.isDue === true)
    return withoutActions(state);
  const { pendingSwitchover: pending, peers } = role;
  return pending.members.every((id) => peers[id]?.repointTarget === pending.to)
    ? announceSwitchoverPreparation(state, { ...role, pendingSwitchover: { ...pending, isDue: true } }, input)
    : withoutActions(state);
}

export const isSwitchoverPrepared = ({ pendingSwitchover, peers }: LeaderRole): boolean =>
  pendingSwitchover?.isDue === true && peers[pendingSwitchover.to]?.repointTarget === pendingSwitchover.to;

/**
 * Called on each heartbeat. The target closes mysqld before the Service points to it, so that writers do not
 * get read-only connections.
 */
export function closeSwitchoverTargetIfDue(state: RaftState, { turn }: HeartbeatMessage): RaftStepResult {
  const { role, durable } = state;
  if (turn?.isDue !== true || turn.to !== durable.memberId || !canBeCandidate(state))
    return withoutActions(state);
  if (role.role !== "follower" || role.followStatus !== "done" || role.switchoverStage !== undefined)
    return withoutActions(state);
  return [
    { ...state, role: { ...role, switchoverStage: "closing" } },
    [startMysqldAction(state, { name: "closeAhead" })],
  ];
}

export function onSwitchoverTargetClosed(state: RaftState, { now }: RaftStepInput): RaftStepResult {
  const { role, durable } = state;
  if (role.role !== "follower" || role.followStatus !== "done" || role.switchoverStage !== "closing")
    return withoutActions(state);
  const next = withDeadlines(
    { ...state, role: { ...role, switchoverStage: "published" } },
    { switchoverPreparation: now + SERVICE_UPDATE_WAIT_MS },
  );
  return [next, [{ do: "publishAhead", term: durable.term }]];
}

/** Called when the Service has had enough time to point to this member. */
export function markSwitchoverTargetReady(state: RaftState): RaftState {
  const { role } = state;
  const hasPublished = role.role === "follower" && role.switchoverStage === "published";
  return withDeadlines(hasPublished ? { ...state, role: { ...role, switchoverStage: "ready" } } : state, {
    switchoverPreparation: undefined,
  });
}

/** The next heartbeat makes the replicas re-point back to the leader. */
export function cancelSwitchoverPreparation(state: RaftState): RaftState {
  if (state.role.role !== "leader") return state;
  return withDeadlines(
    { ...state, role: { ...state.role, pendingSwitchover: undefined } },
    { switchoverPreparation: undefined },
  );
}

/**
 * Returns the member to receive from instead of the leader. An abstaining member never re-points early,
 * because its vote depends on which leader it received from.
 */
export const getEarlyRepointTarget = (
  { durable }: RaftState,
  { turn }: HeartbeatMessage,
): MemberId | undefined =>
  turn?.members.includes(durable.memberId) === true && !durable.abstain ? turn.to : undefined;

/**
 * Like `enterTerm`, but keeps a receiver that is already connected to the new term's leader, which satisfies
 * I8.
 */
export function enterHeartbeatTerm(
  state: RaftState,
  { from, term }: HeartbeatMessage,
  input: RaftStepInput,
): RaftStepResult {
  const { role, durable } = state;
  const isRepointed = role.role === "follower" && role.followStatus === "done" && role.repointTarget === from;
  if (!isRepointed || term !== durable.term + 1) return enterTerm(state, term, input);
  return chainSteps(persistState(state, { term, vote: undefined }), (current) =>
    withoutActions({ ...current, role: { ...createFollowerRole(from), isConnected: true } }),
  );
}
