/**
 * A cluster is bootstrapped only once, when all members are present and empty and the intent states that it
 * has never been initialised (protocol.md, Membership). The first voter in the intent creates the
 * configuration, and the others accept it only while they have none. Any member with the configuration
 * returns it in response to a voter's `hello`, so a lost message does no harm.
 */
import { getInstanceName } from "../../../api/kinds/names";
import { computeRequiredAcks } from "./eligibleMembers";
import { reconcileFollowerMysqld } from "./recovery";
import { isClusterSuperseded, joinReplacementCluster } from "./quorumLoss";
import { onClusterStopping } from "./transfer";
import { computeRemovedVoters } from "./stopAcknowledging";
import { isNewerConfig, findLastBarrierTerm } from "./logComparison";
import {
  chainSteps,
  withDeadlines,
  addMessageEnvelope,
  createFollowerRole,
  isVoter,
  trackNonVoter,
  persistState,
  isEqualAsJson,
  buildSendAction,
  withoutActions,
  listOtherVoters,
  listVoters,
} from "./state";
import { isFromVoter, mayLeaderBeAlive, resetElectionTimer, scheduleImmediateElection } from "./term";
import type {
  RaftAction,
  BootstrapMessage,
  RaftConfiguration,
  RaftEvent,
  HelloMessage,
  RaftStepInput,
  MemberId,
  PreVoteRequest,
  RaftState,
  RaftStepResult,
  IntendedMember,
} from "./types";

/** An older `hello` does not prove that its sender is still present. */
const MAX_HELLO_AGE_MS = 5_000;

export function onIntentReceived(
  state: RaftState,
  event: Extract<RaftEvent, { type: "intent" }>,
  input: RaftStepInput,
): RaftStepResult {
  const { clusterId, members, initialised, tuning, stopped, rebuildDiverged, restored, zones, lossy } = event;
  // This intent predates a recovery or data swap that the controller does not know about yet. It is `stopped`,
  // and keeps the member closed, until the new cluster ID is committed.
  if (state.durable.formerClusterIds.includes(clusterId) && stopped !== true)
    return withoutActions(openAfterCommittedRecovery({ ...state, tuning }, input));
  const since = isEqualAsJson(members, state.intent?.members) ? state.intent?.since : input.now;
  const intent = {
    clusterId,
    members,
    initialised,
    since,
    ...(stopped === true && { stopped, isSwapPending: event.isSwapPending }),
    ...(rebuildDiverged === true && { rebuildDiverged }),
    ...(event.isRebuilding === true && { isRebuilding: true }),
    ...(restored === true && { restored }),
    ...(zones && { zones }),
    ...(lossy && { lossy }),
  };
  const withIntent = (current: RaftState): RaftState => ({ ...current, tuning, intent });
  return chainSteps(
    isClusterSuperseded(state, event)
      ? joinReplacementCluster(state, clusterId, input)
      : withoutActions(state),
    (current) =>
      mustSendHello(current) ? onHelloTimer(withIntent(current), input) : withoutActions(withIntent(current)),
    (current) => (stopped === true ? onClusterStopping(current, input) : withoutActions(current)),
    // Clients are waiting after a data swap, and a sole voter has no other leader to wait for.
    (current) =>
      withoutActions(
        state.intent?.isSwapPending === true && listVoters(current).length === 1
          ? scheduleImmediateElection(current, input)
          : current,
      ),
  );
}

function openAfterCommittedRecovery(state: RaftState, input: RaftStepInput): RaftState {
  const { intent } = state;
  if (intent?.stopped !== true || intent.isSwapPending === true) return state;
  return scheduleImmediateElection({ ...state, intent: { ...intent, stopped: undefined } }, input);
}

/**
 * A member without a configuration sends `hello` immediately. So does a restarted learner, which knows no
 * leader to wait for.
 */
const mustSendHello = (state: RaftState): boolean =>
  state.durable.config === undefined || (!isVoter(state) && state.deadlines.hello === undefined);

/**
 * A member outside the configuration announces itself, either to bootstrap a cluster or to become a learner
 * of the next leader.
 */
export function onHelloTimer(state: RaftState, input: RaftStepInput): RaftStepResult {
  const { intent, durable, tuning } = state;
  if (isVoter(state) || intent === undefined)
    return withoutActions(withDeadlines(state, { hello: undefined }));
  const message = addMessageEnvelope(state, {
    type: "hello",
    empty: isEmpty(state),
    dataless: state.dataless,
  });
  const own = getInstanceName(durable.memberId);
  const others = intent.members.filter(({ name }) => name !== own);
  const sends = others.map(({ name: to }): RaftAction => ({
    do: "sendByName",
    to,
    message: { ...message, clusterId: intent.clusterId },
  }));
  return chainSteps([withDeadlines(state, { hello: input.now + 2 * tuning.heartbeatMs }), sends], (current) =>
    tryBootstrap(current, input),
  );
}

const isEmpty = ({ dataless, mysqld, received }: RaftState): boolean =>
  dataless || (mysqld === "running" && received === "");

export function onHelloMessage(
  state: RaftState,
  { from, empty, dataless }: HelloMessage,
  input: RaftStepInput,
): RaftStepResult {
  const { config } = state.durable;
  if (config === undefined) {
    const hellos = { ...state.hellos, [getInstanceName(from)]: { id: from, empty, dataless, at: input.now } };
    return tryBootstrap({ ...state, hellos }, input);
  }
  if (config.voters.includes(from))
    return [state, [buildSendAction(state, from, { type: "bootstrap", config })]];
  return withoutActions(state.role.role === "leader" ? trackNonVoter(state, from, dataless) : state);
}

function tryBootstrap(state: RaftState, input: RaftStepInput): RaftStepResult {
  const { intent, durable } = state;
  if (intent === undefined || intent.initialised || durable.config !== undefined)
    return withoutActions(state);
  const intended = intent.members.filter(({ role }) => role !== "learner");
  const firstVoter = intended.find(({ role }) => role === "voter");
  if (firstVoter?.name !== getInstanceName(durable.memberId)) return withoutActions(state);
  if (state.restored === true) return bootstrapFromBackup(state, intent.clusterId, input);
  if (intent.restored === true || !isEmpty(state)) return withoutActions(state);
  const present = intended.flatMap((one) => findEmptyMember(state, one, input) ?? []);
  if (present.length !== intended.length) return withoutActions(state);
  const voters = present.map(({ id }) => id);
  const witnesses = present.flatMap(({ id, role }) => (role === "witness" ? [id] : []));
  const config = buildInitialConfig(intent, voters, witnesses);
  return chainSteps(adoptInitialConfig(state, intent.clusterId, config, input), (current) => [
    current,
    listVoters(current)
      .filter((id) => id !== durable.memberId)
      .map((to) => buildSendAction(current, to, { type: "bootstrap", config })),
  ]);
}

/**
 * With restored data, the first member forms the cluster alone, because two empty voters could otherwise
 * elect an empty leader. It must not use the backup's cluster ID: the barriers of the first terms would
 * already be in the data, and MySQL skips a known GTID and returns OK (I5).
 */
function bootstrapFromBackup(state: RaftState, clusterId: string, input: RaftStepInput): RaftStepResult {
  if (state.mysqld !== "running" || findLastBarrierTerm(state.received, clusterId) > 0)
    return withoutActions(state);
  const voters = [state.durable.memberId];
  return adoptInitialConfig(state, clusterId, buildInitialConfig(state.intent, voters, []), input);
}

function buildInitialConfig(
  intent: RaftState["intent"],
  voters: readonly MemberId[],
  witnesses: readonly MemberId[],
): RaftConfiguration {
  const mode = intent?.lossy && { lossy: true };
  return {
    term: 1,
    version: 1,
    voters,
    witnesses,
    k: computeRequiredAcks({ voters, witnesses, ...mode }),
    ...mode,
  };
}

/** Returns the member if it has reported that it is present, empty and of the intended kind. */
function findEmptyMember(
  state: RaftState,
  { name, role }: IntendedMember,
  { now }: RaftStepInput,
): { readonly id: MemberId; readonly role: IntendedMember["role"] } | undefined {
  const { memberId } = state.durable;
  if (name === getInstanceName(memberId))
    return state.dataless === (role === "witness") ? { id: memberId, role } : undefined;
  const hello = state.hellos[name];
  if (hello === undefined || !hello.empty || hello.dataless !== (role === "witness")) return undefined;
  return now - hello.at < MAX_HELLO_AGE_MS ? { id: hello.id, role } : undefined;
}

export function onBootstrapMessage(
  state: RaftState,
  message: BootstrapMessage,
  input: RaftStepInput,
): RaftStepResult {
  const { clusterId, config } = message;
  const { durable, intent } = state;
  if (isVoter(state)) return adoptMissedAddition(state, message, input);
  if (durable.config !== undefined) return adoptNewerConfig(state, clusterId, config, input);
  const includesSelf = intent?.clusterId === clusterId && config.voters.includes(durable.memberId);
  if (!includesSelf || !isEmpty(state)) return withoutActions(state);
  return adoptInitialConfig(state, clusterId, config, input);
}

/** A voter that cannot be a candidate, such as a witness, sends no pre-vote that would make its addition known. */
export function announceConfig(state: RaftState): RaftStepResult {
  const { config } = state.durable;
  if (config === undefined || !isVoter(state)) return withoutActions(state);
  return [
    state,
    listOtherVoters(state).map((to) => buildSendAction(state, to, { type: "bootstrap", config })),
  ];
}

/** Without a leader to tell it, a member that has missed an addition would never count on the new voter. */
export function adoptMissedAddition(
  state: RaftState,
  message: BootstrapMessage | PreVoteRequest,
  input: RaftStepInput,
): RaftStepResult {
  const { clusterId, config } = message;
  const transfer = message.type === "preVote" ? message.transfer : 0;
  const isUnexpected = state.durable.config !== undefined && !(isVoter(state) && isFromVoter(state, message));
  return config !== undefined && isUnexpected && !mayLeaderBeAlive(state, transfer, input)
    ? adoptNewerConfig(state, clusterId, config, input)
    : withoutActions(state);
}

/**
 * Adopts a newer configuration from any member. It may show that this member, or every voter that it knew,
 * was removed. It may also show that a leader added this member and failed before notifying it, in which case
 * its vote may be needed. A candidate withdraws, because its votes would be requested under one configuration
 * and counted under another.
 */
export function adoptNewerConfig(
  state: RaftState,
  clusterId: string,
  config: RaftConfiguration,
  input: RaftStepInput,
): RaftStepResult {
  const { durable, role } = state;
  const isNewer = clusterId === durable.clusterId && isNewerConfig(config, durable.config);
  if (!isNewer || role.role === "leader") return withoutActions(state);
  const isCandidate = role.role === "preCandidate" || role.role === "candidate";
  return chainSteps(
    persistState(state, { config, removedVoters: computeRemovedVoters(durable, config) }),
    (current) => {
      const next = isCandidate
        ? scheduleImmediateElection({ ...current, role: createFollowerRole() }, input)
        : current;
      return withoutActions(withDeadlines(next, { hello: isVoter(next) ? undefined : input.now }));
    },
  );
}

function adoptInitialConfig(
  state: RaftState,
  clusterId: string,
  config: RaftConfiguration,
  input: RaftStepInput,
): RaftStepResult {
  return chainSteps(
    persistState({ ...state, hellos: {} }, { clusterId, config }),
    (current) =>
      withoutActions(
        isVoter(current) ? resetElectionTimer(withDeadlines(current, { hello: undefined }), input) : current,
      ),
    (current) => reconcileFollowerMysqld(current, input),
  );
}
