/**
 * Configuration changes (protocol.md, Membership). The leader compares the configuration with the intent and
 * changes one voter at a time. Only `reconcileMembership` decides the next step. It uses the current state
 * rather than an earlier plan, and does nothing if no step is due.
 *
 * A change has three preconditions. A majority of voters has persisted the current configuration, stamped
 * with the leader's term. No removed member can still acknowledge. And everything acknowledged under the old
 * configuration is stored on as many members as the new one requires.
 */
import { getInstanceName } from "../../../api/kinds/names";
import { computeElectionQuorum } from "../../../api/plan/quorum";
import {
  listPromotableNonVoters,
  canAddVoter,
  computeRequiredAcks,
  canRemoveVoter,
  listVotersToRemove,
  canElectWithoutVoter,
} from "./eligibleMembers";
import { isLeaseBackedByCurrentVoters } from "./votePromise";
import { stopRemovedVoterAcks, listUnconfirmedRemovals } from "./stopAcknowledging";
import {
  finishConfigChange,
  enterChangeStage,
  advanceChange,
  abandonConfigChange,
  countMarkerHolders,
  installConfiguration,
  writeChangeMarker,
  raiseRequiredAcks,
  setRequiredAcks,
  withoutConfigChange,
} from "./changeSteps";
import { reconcileCommitMode, continueEnablingSemiSync } from "./commitMode";
import { announceEvent, chainSteps, listDataVoters, withoutActions } from "./state";
import { computeActionRetryDelayMs } from "./timing";
import { switchOverToIntendedVoter } from "./transfer";
import { listVotersInOtherZones, isLastRequiredRemoteVoter, listPendingAckRestrictions } from "./zones";
import type {
  ConfigurationChange,
  RaftConfiguration,
  RaftStepInput,
  LeaderRole,
  MemberId,
  NonVotingMember,
  RaftState,
  RaftStepResult,
  MysqldActionName,
} from "./types";
import { CHANGE_STAGE } from "./basicTypes";

/**
 * The time that a new voter has to receive the marker. If k was raised for it, commits are blocked meanwhile.
 */
const ADDITION_TIMEOUT_MS = 1_500;

/** Decides the leader's next step towards the configuration in the intent. */
export function reconcileMembership(state: RaftState, input: RaftStepInput): RaftStepResult {
  const { role, durable } = state;
  if (role.role !== "leader" || durable.config === undefined || !RECONFIGURABLE_PHASES.has(role.phase))
    return withoutActions(state);
  if (role.pendingSwitchover !== undefined) return withoutActions(state); // Leave changes to the switchover target.
  return chainSteps(stopRemovedVoterAcks(state, input), (current) => proceed(current, input));
}

const RECONFIGURABLE_PHASES: ReadonlySet<LeaderRole["phase"]> = new Set([
  "gathering",
  "barrier",
  "leasing",
  "open",
]);

/**
 * Changes pause after a failed action, and while the lease of an open leader has expired. Such a leader may have
 * been replaced, so its view of the voters may be out of date (I12).
 */
const isPaused = ({ pausedUntil = -Infinity, phase, leaseUntil }: LeaderRole, now: number): boolean =>
  pausedUntil > now || (phase === "open" && leaseUntil <= now);

function proceed(state: RaftState, input: RaftStepInput): RaftStepResult {
  const { role, durable } = state;
  if (role.role !== "leader" || durable.config === undefined) return withoutActions(state);
  if (role.requiredAcks === undefined || isPaused(role, input.now) || !isConfigPersistedByQuorum(state))
    return withoutActions(state);
  const { config } = durable;
  // I7: no further voter change may start while the lease depends on a removed voter. Its promise will
  // expire.
  const mayChangeVoters = isLeaseBackedByCurrentVoters(state, role, input.now);
  const lost = mayChangeVoters ? findLostVoter(state, role, config, input) : undefined;
  if (lost !== undefined) return removeVoter(withoutConfigChange(state), lost, input);
  if (role.change !== undefined) return continueChange(state, role.change, input);
  if (role.requiredAcks !== config.k) return setRequiredAcks(state, config.k);
  const mayStartChange =
    mayChangeVoters && role.phase === "open" && listUnconfirmedRemovals(state).length === 0;
  return mayStartChange ? startNextChange(state, input) : withoutActions(state);
}

/** Checks that a majority of the voters has persisted the configuration, stamped with this leader's term. */
export function isConfigPersistedByQuorum({ role, durable }: RaftState): boolean {
  const { config, memberId, term } = durable;
  if (role.role !== "leader" || config === undefined || config.term !== term) return false;
  const has = (id: MemberId): boolean => {
    const peer = role.peers[id];
    return id === memberId || (peer?.configTerm === config.term && peer.configVersion >= config.version);
  };
  return config.voters.filter(has).length >= computeElectionQuorum(config.voters.length);
}

// -------------------------------------------------------------- losing a voter with a witness

/**
 * With a witness, losing a data voter must not block writes for long. The voter is removed if fewer than k
 * others are following and the remaining voters have a majority. Without a witness, a voter is removed only
 * by the intent or by replacement.
 */
function findLostVoter(
  state: RaftState,
  role: LeaderRole,
  config: RaftConfiguration,
  { now }: RaftStepInput,
): MemberId | undefined {
  if (config.witnesses.length === 0) return undefined;
  const others = listDataVoters(config).filter((id) => id !== state.durable.memberId);
  const limit = now - 2 * state.tuning.electionMaxMs;
  const getFollowedAt = (id: MemberId): number =>
    Math.max(role.peers[id]?.followedAt ?? -Infinity, role.electedAt);
  const silent = others
    .filter((id) => getFollowedAt(id) < limit)
    .sort((a, b) => getFollowedAt(a) - getFollowedAt(b));
  if (others.length - silent.length >= config.k || silent.length === 0) return undefined;
  return silent.find((id) => canElectWithoutVoter(state, id, now) && !isLastRequiredRemoteVoter(state, id));
}

// -------------------------------------------------------------- applying the intent

function startNextChange(state: RaftState, input: RaftStepInput): RaftStepResult {
  const { durable, intent, role } = state;
  const waits = role.role !== "leader" || (role.nextChangeAt ?? -Infinity) > input.now;
  if (waits || intent?.clusterId !== durable.clusterId) return withoutActions(state);
  return reconcileCommitMode(state, input) ?? changeVoters(state, input);
}

function changeVoters(state: RaftState, input: RaftStepInput): RaftStepResult {
  const { durable } = state;
  const { now } = input;
  const promotable = listPromotableNonVoters(state, now);
  const replaced = durable.config?.voters.find((id) => promotable.some((one) => isReplacementFor(one, id)));
  if (replaced !== undefined && replaced !== durable.memberId)
    return canRemoveVoter(state, replaced, now) ? removeVoter(state, replaced, input) : withoutActions(state);
  const addition = startAddition(state, promotable, now);
  if (addition !== undefined) return addition;
  const extra = listVotersToRemove(state);
  const unwanted = extra.filter((id) => id !== durable.memberId);
  const removed = unwanted.find((id) => canRemoveVoter(state, id, now));
  if (removed !== undefined) return removeVoter(state, removed, input);
  return unwanted.length === 0 && extra.length > 0
    ? switchOverToIntendedVoter(state, input)
    : withoutActions(state);
}

/**
 * Additions come before removals, because a voter may have just failed, and a removal could then leave too
 * few voters permanently.
 */
function startAddition(
  state: RaftState,
  promotable: readonly NonVotingMember[],
  now: number,
): RaftStepResult | undefined {
  const added = promotable.find((one) => hasRespondedSinceIntent(state, one) && canAddVoter(state, one, now));
  if (added !== undefined)
    return enterChangeStage(state, {
      kind: "add",
      member: added.id,
      stage: CHANGE_STAGE.catchingUp,
      stageStartedAt: now,
    });
  return promotable.some((one) => !hasRespondedSinceIntent(state, one)) ? withoutActions(state) : undefined;
}

/**
 * A member counts only if it has responded since the intent listed it. Before that, it may have been deleted
 * with its volume, and a voter that never returns would permanently cost a two-voter cluster its majority.
 */
const hasRespondedSinceIntent = ({ role, intent }: RaftState, { id }: NonVotingMember): boolean =>
  role.role === "leader" && (role.peers[id]?.lastReplyAt ?? -Infinity) >= (intent?.since ?? -Infinity);

/** Checks whether the voter's volume was wiped and its instance has returned as this new member. */
const isReplacementFor = (one: NonVotingMember, voter: MemberId): boolean =>
  one.id !== voter && getInstanceName(one.id) === getInstanceName(voter);

// -------------------------------------------------------------- stages

function continueChange(state: RaftState, change: ConfigurationChange, input: RaftStepInput): RaftStepResult {
  if (change.kind === "remove") return continueRemoval(state, change, input);
  if (change.kind === "enableSemiSync") return continueEnablingSemiSync(state, change, input);
  if (change.stage === CHANGE_STAGE.persistingConfig) return finishConfigChange(state); // A quorum has persisted the configuration.
  return canContinueAddition(state, change, input)
    ? continueAddition(state, change, input)
    : abandonConfigChange(state, input);
}

function continueAddition(
  state: RaftState,
  change: ConfigurationChange,
  input: RaftStepInput,
): RaftStepResult {
  const { role } = state;
  const nonVoter = state.nonVoters.find(({ id }) => id === change.member);
  if (role.role !== "leader" || nonVoter === undefined || role.requiredAcks === undefined)
    return finishConfigChange(state);
  const next = withVoter(state, nonVoter);
  if (
    change.stage === CHANGE_STAGE.catchingUp &&
    !nonVoter.dataless &&
    countMarkerHolders(state, change, [change.member]) === 0
  )
    return change.marker === undefined ? writeChangeMarker(state, change, input) : withoutActions(state);
  if (role.requiredAcks < next.k)
    return raiseRequiredAcks(state, role, { change, requiredAcks: next.k }, input);
  // The marker must be written after k is raised. Otherwise some commits could have too few acknowledgements.
  if (change.stage === CHANGE_STAGE.raisingAcks)
    return advanceChange(state, { ...change, marker: undefined }, CHANGE_STAGE.awaitingMarker, input);
  if (change.stage === CHANGE_STAGE.catchingUp)
    return advanceChange(state, change, CHANGE_STAGE.awaitingMarker, input);
  if (!needsMarker(state, nonVoter, next)) return addVoter(state, nonVoter, next, input);
  if (change.marker === undefined) return writeChangeMarker(state, change, input);
  return isMarkerReplicated(state, change, next, nonVoter)
    ? addVoter(state, nonVoter, next, input)
    : withoutActions(state);
}

/** Adding a witness without raising k does not change which members must have which commits. */
const needsMarker = (
  { durable }: RaftState,
  { dataless }: NonVotingMember,
  next: RaftConfiguration,
): boolean => !dataless || next.k > (durable.config?.k ?? 0);

/**
 * Checks that the marker has reached the new k of the other data voters, including the new member if it has
 * data.
 */
function isMarkerReplicated(
  state: RaftState,
  change: ConfigurationChange,
  next: RaftConfiguration,
  nonVoter: NonVotingMember,
): boolean {
  const others = listDataVoters(next).filter((id) => id !== state.durable.memberId);
  const hasReachedNewMember = nonVoter.dataless || countMarkerHolders(state, change, [nonVoter.id]) === 1;
  return hasReachedNewMember && countMarkerHolders(state, change, others) >= next.k;
}

function addVoter(
  state: RaftState,
  { id }: NonVotingMember,
  config: RaftConfiguration,
  input: RaftStepInput,
): RaftStepResult {
  const next: RaftState = { ...state, nonVoters: state.nonVoters.filter((one) => one.id !== id) };
  return chainSteps(
    installConfiguration(next, config, input),
    (current) =>
      withoutActions(
        current.role.role === "leader"
          ? { ...current, role: { ...current.role, abandonedAdditions: 0 } }
          : current,
      ),
    (current) =>
      enterChangeStage(current, {
        kind: "add",
        member: id,
        stage: CHANGE_STAGE.persistingConfig,
        stageStartedAt: input.now,
      }),
    (current) => [current, announceEvent({ type: "MemberJoined", member: id, term: current.durable.term })],
  );
}

function removeVoter(state: RaftState, id: MemberId, input: RaftStepInput): RaftStepResult {
  const { config, removedVoters: left } = state.durable;
  if (config === undefined || state.role.role !== "leader") return withoutActions(state);
  const rest = {
    ...config,
    voters: config.voters.filter((one) => one !== id),
    witnesses: config.witnesses.filter((one) => one !== id),
  };
  const dataless = config.witnesses.includes(id);
  const address = state.role.peers[id]?.health?.address ?? "";
  // If k becomes 0, no separate lowering step is needed: semi-sync is disabled once a majority has persisted
  // this.
  const k = computeRequiredAcks(rest) === 0 ? 0 : config.k;
  const known = state.nonVoters.some((one) => getInstanceName(one.id) === getInstanceName(id));
  const nonVoters = known ? state.nonVoters : [...state.nonVoters, { id, dataless }];
  const removedVoters = dataless
    ? left
    : [...left.filter(({ member }) => member !== id), { member: id, address }];
  const next = { ...rest, version: config.version + 1, k };
  return chainSteps(
    installConfiguration({ ...state, nonVoters }, next, input, removedVoters),
    (current) =>
      enterChangeStage(current, {
        kind: "remove",
        member: id,
        stage: CHANGE_STAGE.persistingConfig,
        stageStartedAt: input.now,
      }),
    (current) => [current, announceEvent({ type: "MemberRemoved", member: id, term: current.durable.term })],
  );
}

/**
 * A majority knows that the member has left the configuration. Commits that only it acknowledged must reach
 * as many remaining voters as their elections require. That must happen before k is lowered and before the
 * next change, even if k stays the same.
 */
function continueRemoval(
  state: RaftState,
  change: ConfigurationChange,
  input: RaftStepInput,
): RaftStepResult {
  const { config, memberId } = state.durable;
  if (config === undefined || state.role.role !== "leader") return finishConfigChange(state);
  const targetAcks = computeRequiredAcks(config);
  switch (change.stage) {
    case CHANGE_STAGE.persistingConfig:
      if (targetAcks === 0) return finishRemoval(state, config);
      return advanceChange(state, change, CHANGE_STAGE.stoppingAcks, input);
    case CHANGE_STAGE.stoppingAcks:
      if (
        listUnconfirmedRemovals(state).length > 0 ||
        listPendingAckRestrictions(state, input.now).length > 0
      )
        return withoutActions(state);
      return advanceChange(state, { ...change, marker: undefined }, CHANGE_STAGE.awaitingMarker, input);
    case CHANGE_STAGE.awaitingMarker: {
      if (change.marker === undefined) return writeChangeMarker(state, change, input);
      const others = listDataVoters(config).filter((id) => id !== memberId);
      if (countMarkerHolders(state, change, others) < targetAcks) return withoutActions(state);
      // I13: the voters that have since stopped acknowledging may be the only ones that acknowledged earlier
      // commits.
      const remoteVoters = listVotersInOtherZones(state);
      if (remoteVoters.length > 0 && countMarkerHolders(state, change, remoteVoters) === 0)
        return withoutActions(state);
      if (config.k === targetAcks) return finishRemoval(state, config);
      return chainSteps(
        installConfiguration(state, { ...config, version: config.version + 1, k: targetAcks }, input),
        (current) => advanceChange(current, change, CHANGE_STAGE.loweringAcks, input),
      );
    }
    default:
      return finishRemoval(state, config);
  }
}

/** A majority has persisted the configuration. Only now may k be lowered. */
function finishRemoval(state: RaftState, { k }: RaftConfiguration): RaftStepResult {
  const lower = state.role.role === "leader" && state.role.requiredAcks !== k;
  return chainSteps(finishConfigChange(state), (current) =>
    lower ? setRequiredAcks(current, k) : withoutActions(current),
  );
}

/** Checks whether the new member is keeping up. If not, the addition is abandoned and k is lowered again. */
function canContinueAddition(state: RaftState, change: ConfigurationChange, { now }: RaftStepInput): boolean {
  const isWithinTimeout =
    change.stage === CHANGE_STAGE.catchingUp || now - change.stageStartedAt < ADDITION_TIMEOUT_MS;
  return isWithinTimeout && listPromotableNonVoters(state, now).some(({ id }) => id === change.member);
}

function withVoter({ durable }: RaftState, { id, dataless }: NonVotingMember): RaftConfiguration {
  const { config } = durable;
  if (config === undefined) throw new Error("bug: a leader without a configuration");
  const voters = [...config.voters, id];
  const witnesses = dataless ? [...config.witnesses, id] : config.witnesses;
  const k = computeRequiredAcks({ ...config, voters, witnesses });
  return { ...config, version: config.version + 1, voters, witnesses, k };
}

// -------------------------------------------------------------- results of mysqld actions

export function onRequiredAcksSet(state: RaftState, k: number, input: RaftStepInput): RaftStepResult {
  const { role } = state;
  if (role.role !== "leader") return withoutActions(state);
  return reconcileMembership({ ...state, role: { ...role, requiredAcks: k, failures: 0 } }, input);
}

/**
 * A marker has been committed, so steps that waited for the commit can continue. Heartbeat replies show which
 * members have it.
 */
export function onMarkerCommitted(state: RaftState, input: RaftStepInput): RaftStepResult {
  const { role } = state;
  return role.role === "leader"
    ? reconcileMembership({ ...state, role: { ...role, pendingMarkers: role.pendingMarkers - 1 } }, input)
    : withoutActions(state);
}

export function onMemberExcluded(state: RaftState, member: MemberId, input: RaftStepInput): RaftStepResult {
  const { role } = state;
  if (role.role !== "leader") return withoutActions(state);
  const excluding = role.excluding.filter((one) => one !== member);
  const excluded = [...new Set([...role.excluded, member])];
  return reconcileMembership({ ...state, role: { ...role, excluding, excluded, failures: 0 } }, input);
}

export function onMemberReadmitted(state: RaftState, member: MemberId): RaftStepResult {
  const { role } = state;
  if (role.role !== "leader") return withoutActions(state);
  const pendingReadmissions = role.pendingReadmissions.filter((one) => one.member !== member || !one.running);
  return withoutActions({ ...state, role: { ...role, pendingReadmissions, failures: 0 } });
}

/** After a delay, `reconcileMembership` finds and retries whatever is still missing. */
export function onMembershipActionFailed(
  state: RaftState,
  failed: MysqldActionName,
  { now }: RaftStepInput,
): RaftStepResult {
  const { role } = state;
  if (role.role !== "leader") return withoutActions(state);
  const failures = role.failures + 1;
  const paused: LeaderRole = { ...role, failures, pausedUntil: now + computeActionRetryDelayMs(failures) };
  // The value in mysqld is now unknown, so the configuration's k must be set again.
  if (failed === "setAcks") return withoutActions({ ...state, role: { ...paused, requiredAcks: -1 } });
  if (failed === "admit") {
    const pendingReadmissions = role.pendingReadmissions.map((one) => ({ ...one, running: false }));
    return withoutActions({ ...state, role: { ...paused, pendingReadmissions } });
  }
  if (failed === "exclude") return withoutActions({ ...state, role: { ...paused, excluding: [] } });
  const change = role.change === undefined ? undefined : { ...role.change, marker: undefined };
  return failed === "mark"
    ? withoutActions({ ...state, role: { ...paused, change, pendingMarkers: role.pendingMarkers - 1 } })
    : withoutActions({ ...state, role: paused });
}
