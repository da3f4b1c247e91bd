/**
 * The core's only entry point. It dispatches each event to its handler and returns the new state and the
 * actions.
 */
import { onBootstrapMessage, onHelloMessage, onHelloTimer, onIntentReceived } from "./bootstrap";
import { onCloneFinished, onTransactionsDiscarded, onRebuildRequested, onCloneAborted } from "./cloning";
import { recordPromotionFailure } from "./electionBackOff";
import {
  requestPreVotes,
  requestVotes,
  onElectionTimeout,
  adoptConfigAndAnswerPreVote,
  onPreVoteReply,
  onTimeoutNow,
  onVoteReply,
  reelectAfterAbandonedSwitchover,
} from "./election";
import {
  onHeartbeat,
  reportMarkerReceived,
  sendImmediateHeartbeatReply,
  reportNotAcknowledging,
} from "./heartbeat";
import {
  checkLocalTransactions,
  commitHarmlessGtids,
  onEmptyTransactionsCommitted,
  onEmptyTransactionsFailed,
  onTransactionsClassified,
} from "./harmless";
import { recordFollowerPoll } from "./repeatedStalls";
import { onHeartbeatReply, onLeaseDeadline } from "./leader";
import { onLeaderProbeTimer, onLeaderQuery, onNotLeader, onVotersProbed } from "./leaderStall";
import { sendHeartbeats } from "./sendHeartbeats";
import {
  onRequiredAcksSet,
  onMemberReadmitted,
  onMemberExcluded,
  onMarkerCommitted,
  onMembershipActionFailed,
  reconcileMembership,
} from "./membership";
import { getFlagsAfterPowerLoss, onDataRecovered, onDataUnrecoverable } from "./powerLoss";
import { advancePromotion, onClosedForDrain, onPromotionStepDone, onPromotionFailed } from "./promotion";
import {
  onDataLost,
  onGtidsReset,
  onDivergenceDetected,
  onMysqldFenced,
  onFollowSucceeded,
  onMarkerReply,
  onMysqldDown,
  onMysqldReady,
  onReceiverLost,
  onFollowerActionFailed,
  onRewindFinished,
  reconcileFollowerMysqld,
} from "./recovery";
import { onQuorumRecoveryConfirmed } from "./quorumLoss";
import { buildMarkerGtid } from "./logComparison";
import {
  chainSteps,
  withDeadlines,
  isDeadlineDue,
  persistState,
  buildSendAction,
  withoutActions,
  startMysqldAction,
} from "./state";
import { fenceIfWritable, resetElectionTimer, withdrawCandidacy } from "./term";
import {
  finishSwitchoverIfCaughtUp,
  onLeaderMysqldExited,
  onLeaderQuiesced,
  onPodShutdown,
  onPrimaryGtidsReset,
  onLeaderStalled,
  onSwitchoverRequested,
  onSwitchoverTimeout,
  onSwitchoverPreparationTimeout,
} from "./transfer";
import { onLeaderWaitTimeout, onQuorumRecoveryPlanned } from "./startWithTail";
import { onKeepAlive, onKeepAliveReply } from "./keepAlive";
import { markSwitchoverTargetReady, onSwitchoverTargetClosed } from "./prepareSwitchover";
import { replyToPendingPreVotes, continuePendingVote, decidePendingVote, onVoteRequest } from "./vote";
import type {
  RaftAction,
  RaftEvent,
  RaftStepInput,
  MarkerRequest,
  RaftMessage,
  RaftState,
  RaftStepResult,
  MysqldActionName,
} from "./types";

type EventHandlers = {
  readonly [T in RaftEvent["type"]]: (
    state: RaftState,
    event: Extract<RaftEvent, { type: T }>,
    input: RaftStepInput,
  ) => RaftStepResult;
};
type MessageHandlers = {
  readonly [T in RaftMessage["type"]]: (
    state: RaftState,
    message: Extract<RaftMessage, { type: T }>,
    input: RaftStepInput,
  ) => RaftStepResult;
};

/** A pure function. See types.ts for the caller's contract. */
export function step(state: RaftState, event: RaftEvent, input: RaftStepInput): RaftStepResult {
  if (state.isExiting) return stepWhileStopping(state, event, input);
  const handle = eventHandlers[event.type] as (
    state: RaftState,
    event: RaftEvent,
    input: RaftStepInput,
  ) => RaftStepResult;
  const [after, actions] = handle(state, event, input);
  return [after, actions.length > 1 ? dropSupersededWrites(actions) : actions];
}

/** These actions only stop or read, so they may run before the state is on disk. */
const SAFE_BEFORE_PERSIST: ReadonlySet<MysqldActionName> = new Set([
  "stopReceiver",
  "readReceived",
  "drain",
  "fence",
]);

/**
 * A state that is superseded before anything depends on it need not be written. This saves one of two writes
 * when a follower enters a new term.
 */
function dropSupersededWrites(actions: readonly RaftAction[]): readonly RaftAction[] {
  const dependsOnDisk = (action: RaftAction): boolean =>
    action.do !== "mysqld" || !SAFE_BEFORE_PERSIST.has(action.mysqldAction.name);
  return actions.filter(
    (action, i) => action.do !== "persist" || actions.slice(i + 1).find(dependsOnDisk)?.do !== "persist",
  );
}

/**
 * While mysqld is stopping, the member replies to heartbeats but neither votes nor starts actions. A node
 * drain makes one of three members unavailable for ten seconds. If it stopped replying immediately, the lease
 * would depend on a single other member replying in time, and a new leader could be lost straight away.
 */
function stepWhileStopping(state: RaftState, event: RaftEvent, input: RaftStepInput): RaftStepResult {
  if (event.type !== "message" || !["heartbeat", "leaderQuery"].includes(event.message.type))
    return withoutActions(state);
  return chainSteps(onMessage(state, event.message, input), (current) =>
    withoutActions({ ...current, deadlines: {} }),
  );
}

/** Returns the monotonic time by which the next `timer` event must arrive, or undefined if none is needed. */
export function getNextTimerDeadline({ deadlines }: RaftState): number | undefined {
  let next: number | undefined;
  for (const at of Object.values(deadlines))
    if (at !== undefined && (next === undefined || at < next)) next = at;
  return next;
}

/** Ignores the result of an action from another term. */
const ifCurrentTerm =
  <E extends { readonly term: number }>(
    handle: (state: RaftState, event: E, input: RaftStepInput) => RaftStepResult,
  ) =>
  (state: RaftState, event: E, input: RaftStepInput): RaftStepResult =>
    event.term === state.durable.term ? handle(state, event, input) : withoutActions(state);

/** Runs the handler, then decides what mysqld should do next. */
const thenReconcileMysqld =
  <E>(handle: (state: RaftState, event: E, input: RaftStepInput) => RaftStepResult) =>
  (state: RaftState, event: E, input: RaftStepInput): RaftStepResult =>
    chainSteps(handle(state, event, input), (current) => reconcileFollowerMysqld(current, input));

const eventHandlers: EventHandlers = {
  started: (state, event, input) => onStarted(state, event, input),
  timer: (state, _event, input) => onTimer(state, input),
  message: (state, { message }, input) => onMessage(state, message, input),
  intent: onIntentReceived,
  transfer: (state, { to, reason }, input) => onSwitchoverRequested(state, to, reason, input),
  shutdown: (state, _event, input) => onPodShutdown(state, input),
  rebuild: (state, { serverUuid }) => onRebuildRequested(state, serverUuid),
  gtidsReset: thenReconcileMysqld((state, _event, input) => onGtidsReset(state, input)),
  primaryGtidsReset: ifCurrentTerm((state, { isKilled }, input) =>
    onPrimaryGtidsReset(state, isKilled, input),
  ),
  observed: thenReconcileMysqld((state, { received, executed = "", health }, { now }) => {
    const serving = health.serving && state.isCorrupt !== true;
    const observed: RaftState = {
      ...recordFollowerPoll(state, now),
      executed,
      health: { ...health, serving },
      observedAt: now,
    };
    // A pending vote or candidacy must keep the set that was read for it.
    return state.pendingVote === undefined && state.role.role !== "candidate"
      ? checkLocalTransactions({ ...observed, received })
      : withoutActions(observed);
  }),
  classified: thenReconcileMysqld((state, event) =>
    chainSteps(onTransactionsClassified(state, event), checkLocalTransactions),
  ),
  emptyCommitted: ifCurrentTerm((state, { gtids }) => onEmptyTransactionsCommitted(state, gtids)),
  corruption: (state, { isCorrupt }) =>
    withoutActions({
      ...state,
      isCorrupt,
      health: { ...state.health, serving: state.health.serving && !isCorrupt },
    }),
  votersProbed: onVotersProbed,
  mysqldExited: thenReconcileMysqld((state, _event, input) => onMysqldExited(state, input)),
  mysqldReady: thenReconcileMysqld((state, { received, executed = "", serverUuid }) =>
    chainSteps(onMysqldReady({ ...state, executed }, received, serverUuid), continuePendingVote),
  ),
  receiverStopped: ifCurrentTerm((state, { received, executed = "" }, input) =>
    chainSteps(
      decidePendingVote(recordReceiverStopped({ ...state, executed }, received), input),
      (current) => requestVotes(current, input),
      reportNotAcknowledging,
    ),
  ),
  receivedRead: ifCurrentTerm((state, { received }, input) =>
    chainSteps(
      replyToPendingPreVotes({ ...state, received }, input),
      (current) => requestPreVotes(current, input),
      reportMarkerReceived,
    ),
  ),
  fenced: thenReconcileMysqld((state, { killed }, input) =>
    chainSteps(onMysqldFenced(state, killed, input), continuePendingVote, (current) =>
      reelectAfterAbandonedSwitchover(current, input),
    ),
  ),
  closedAhead: ifCurrentTerm((state, _event, input) => onSwitchoverTargetClosed(state, input)),
  closedForDrain: ifCurrentTerm(onClosedForDrain),
  drained: ifCurrentTerm((state, _event, input) => onPromotionStepDone(state, "drained", input)),
  armed: ifCurrentTerm((state, _event, input) => onPromotionStepDone(state, "armed", input)),
  barrierAcked: ifCurrentTerm((state, _event, input) => onPromotionStepDone(state, "barrierAcked", input)),
  opened: ifCurrentTerm((state, _event, input) => onPromotionStepDone(state, "opened", input)),
  stalled: ifCurrentTerm((state, _event, input) => onLeaderStalled(state, input)),
  blocked: ifCurrentTerm((state, { blocker }) =>
    state.role.role === "leader"
      ? [state, [{ do: "announce", event: { type: "WritesBlocked", blocker } }]]
      : withoutActions(state),
  ),
  receiverLost: ifCurrentTerm(
    thenReconcileMysqld((state, { purged }, input) => onReceiverLost(state, purged, input)),
  ),
  quiesced: ifCurrentTerm((state, { executed }, input) => onLeaderQuiesced(state, executed, input)),
  followed: ifCurrentTerm(
    thenReconcileMysqld((state) => chainSteps(onFollowSucceeded(state), sendImmediateHeartbeatReply)),
  ),
  diverged: ifCurrentTerm((state, { errant }, input) => onDivergenceDetected(state, errant, input)),
  rewound: thenReconcileMysqld(onRewindFinished),
  dataRecovered: thenReconcileMysqld(onDataRecovered),
  dataUnrecoverable: thenReconcileMysqld(onDataUnrecoverable),
  discarded: onTransactionsDiscarded,
  cloned: thenReconcileMysqld(onCloneFinished),
  cloneAborted: thenReconcileMysqld(onCloneAborted),
  marked: (state, _, input) => onMarkerCommitted(state, input),
  acksSet: ifCurrentTerm((state, { requiredAcks }, input) =>
    chainSteps(onRequiredAcksSet(state, requiredAcks, input), (current) => advancePromotion(current, input)),
  ),
  excluded: ifCurrentTerm((state, { member }, input) =>
    chainSteps(onMemberExcluded(state, member, input), (current) => advancePromotion(current, input)),
  ),
  admitted: ifCurrentTerm((state, { member }) => onMemberReadmitted(state, member)),
  recoveryPlanned: onQuorumRecoveryPlanned,
  recover: onQuorumRecoveryConfirmed,
  failed: thenReconcileMysqld((state, { actionName: name, term, reason, dataLost = false }, input) =>
    chainSteps([state, [{ do: "announce", event: { type: "VerbFailed", verb: name, reason } }]], (current) =>
      dataLost ? onDataLost(current, input) : onFailed(current, { name, term, reason }, input),
    ),
  ),
};

const messageHandlers: MessageHandlers = {
  hello: onHelloMessage,
  bootstrap: onBootstrapMessage,
  preVote: adoptConfigAndAnswerPreVote,
  preVoteReply: onPreVoteReply,
  vote: onVoteRequest,
  voteReply: onVoteReply,
  heartbeat: onHeartbeat,
  heartbeatReply: onHeartbeatReply,
  keepAlive: onKeepAlive,
  keepAliveReply: onKeepAliveReply,
  leaderQuery: onLeaderQuery,
  notLeader: onNotLeader,
  timeoutNow: onTimeoutNow,
  markerRequest: (state, request) =>
    state.role.role === "leader" && state.role.phase === "open" && request.term === state.durable.term
      ? writeMarker(state, request)
      : withoutActions(state),
  markerReply: onMarkerReply,
};

/** A `follow` that was requested in the meantime runs after the stop, so the member may acknowledge again. */
function recordReceiverStopped(state: RaftState, received: string): RaftState {
  const { role } = state;
  const follows = role.role === "follower" && role.followStatus === "requested";
  return {
    ...state,
    received,
    acknowledging: follows && role.acknowledge === true,
    isReceiverStopped: !follows,
  };
}

/** Chooses the next marker's GTID and starts writing it. */
function writeMarker(state: RaftState, { from: forMember, asked }: MarkerRequest): RaftStepResult {
  const { role, durable } = state;
  if (role.role !== "leader") return withoutActions(state);
  const markerCount = role.markerCount + 1;
  const marker = buildMarkerGtid(durable.clusterId, durable.term, markerCount);
  return [
    { ...state, role: { ...role, markerCount, pendingMarkers: role.pendingMarkers + 1 } },
    // The GTID is announced before the write, because the commit may be waiting for other members. Receiving
    // the marker proves that it was written.
    [
      startMysqldAction(state, { name: "mark", forMember, marker }),
      buildSendAction(state, forMember, { type: "markerReply", term: durable.term, marker, asked }),
    ],
  ];
}

/** Messages from another cluster are ignored. */
function onMessage(state: RaftState, message: RaftMessage, input: RaftStepInput): RaftStepResult {
  const own = state.durable.clusterId === "" ? state.intent?.clusterId : state.durable.clusterId;
  if (message.clusterId !== own || message.from === state.durable.memberId) return withoutActions(state);
  const receive = messageHandlers[message.type] as (
    state: RaftState,
    message: RaftMessage,
    input: RaftStepInput,
  ) => RaftStepResult;
  return receive(state, message, input);
}

/** An agent starts as a follower: it fences a writable mysqld and never resumes leading. */
function onStarted(
  state: RaftState,
  event: Extract<RaftEvent, { type: "started" }>,
  input: RaftStepInput,
): RaftStepResult {
  if (state.dataless) return withoutActions(resetElectionTimer({ ...state, startedAt: input.now }, input));
  const running = event.mysqld === "running";
  const writable = running && event.writable;
  const next: RaftState = {
    ...state,
    startedAt: input.now,
    mysqld: running && writable ? "running" : "down",
    writable,
    acknowledging: running,
  };
  // After a power loss, a relaxed replica's data cannot be trusted (protocol.md, Power loss).
  const unsafe = event.unsafeData ? getFlagsAfterPowerLoss(state.durable) : {};
  return chainSteps(persistState(resetElectionTimer(next, input), unsafe), fenceIfWritable, (current) =>
    running && !writable ? adoptRunningMysqld(current) : reconcileFollowerMysqld(current, input),
  );
}

/** Also runs the steps that normally follow a reply, because a leader without other members receives none. */
const onHeartbeatTimer = (state: RaftState, input: RaftStepInput): RaftStepResult =>
  chainSteps(
    sendHeartbeats(state, input),
    (current) => commitHarmlessGtids(current, input),
    (current) => reconcileMembership(current, input),
    (current) => advancePromotion(current, input),
    (current) => finishSwitchoverIfCaughtUp(current, input),
  );

const onPreparationTimer = (state: RaftState, input: RaftStepInput): RaftStepResult =>
  state.role.role === "leader"
    ? onSwitchoverPreparationTimeout(state, state.role, input)
    : sendImmediateHeartbeatReply(markSwitchoverTargetReady(state));

/** `startMysqld` adopts a mysqld that is already running. */
const adoptRunningMysqld = (state: RaftState): RaftStepResult => [
  { ...state, mysqld: "starting" },
  [startMysqldAction(state, { name: "startMysqld" })],
];

function onTimer(state: RaftState, input: RaftStepInput): RaftStepResult {
  return chainSteps(
    isDeadlineDue(state.deadlines.lease, input) ? onLeaseDeadline(state, input) : withoutActions(state),
    (current) =>
      isDeadlineDue(current.deadlines.transfer, input)
        ? onSwitchoverTimeout(current, input)
        : withoutActions(current),
    (current) =>
      isDeadlineDue(current.deadlines.switchoverPreparation, input)
        ? onPreparationTimer(current, input)
        : withoutActions(current),
    (current) =>
      isDeadlineDue(current.deadlines.heartbeat, input)
        ? onHeartbeatTimer(current, input)
        : withoutActions(current),
    (current) =>
      isDeadlineDue(current.deadlines.probe, input)
        ? onLeaderProbeTimer(current, input)
        : withoutActions(current),
    (current) =>
      isDeadlineDue(current.deadlines.election, input)
        ? onElectionTimeout(current, input)
        : withoutActions(current),
    (current) =>
      isDeadlineDue(current.deadlines.hello, input) ? onHelloTimer(current, input) : withoutActions(current),
    (current) =>
      isDeadlineDue(current.deadlines.leaderWait, input)
        ? onLeaderWaitTimeout(current, input)
        : withoutActions(current),
    (current) =>
      reconcileFollowerMysqld(
        isDeadlineDue(current.deadlines.retry, input)
          ? withDeadlines(current, { retry: undefined })
          : current,
        input,
      ),
  );
}

function onMysqldExited(state: RaftState, input: RaftStepInput): RaftStepResult {
  if (state.mysqld !== "running") return withoutActions(state);
  const wasLeader = state.role.role === "leader";
  return chainSteps(onMysqldDown(state, input), (current) =>
    wasLeader ? onLeaderMysqldExited(current, input) : withoutActions(withdrawCandidacy(current, input)),
  );
}

interface ActionFailure<Name = MysqldActionName> {
  readonly name: Name;
  readonly term: number;
  readonly reason: string;
}

function onFailed(
  state: RaftState,
  { name, term, reason }: ActionFailure,
  input: RaftStepInput,
): RaftStepResult {
  switch (name) {
    case "startMysqld":
    case "rewind":
    case "recoverData":
    case "clone":
      return onFollowerActionFailed({ ...state, startError: reason }, name, input);
    case "fence": // Always retried. Meanwhile the watchdog kills mysqld, unless this is the only voter.
      return fenceIfWritable({ ...state, fencing: false });
    case "classify": // The next poll or pre-vote repeats it.
      return withoutActions({ ...state, isClassifying: undefined });
    default:
      return term === state.durable.term
        ? onTermActionFailed(state, { name, term, reason }, input)
        : withoutActions(state);
  }
}

// oxlint-disable-next-line complexity -- one case for each action
function onTermActionFailed(
  state: RaftState,
  {
    name,
    reason,
  }: ActionFailure<
    Exclude<MysqldActionName, "startMysqld" | "rewind" | "recoverData" | "clone" | "fence" | "classify">
  >,
  input: RaftStepInput,
): RaftStepResult {
  switch (name) {
    case "follow":
      return onFollowerActionFailed(state, name, input);
    case "stopReceiver":
    case "readReceived":
      return withoutActions(withdrawCandidacy({ ...state, pendingVote: undefined, preVotes: [] }, input));
    case "drain":
    case "arm":
    case "barrier":
    case "open":
      return onPromotionFailed(
        recordPromotionFailure(state, reason, input),
        `promotion failed in the ${name} step: ${reason}`,
        input,
      );
    case "commitEmpty":
      return onEmptyTransactionsFailed(state, input);
    case "closeAhead": // The switchover proceeds without preparation.
      return withoutActions(state);
    case "quiesce":
      return onPromotionFailed(state, "failed to close mysqld to clients gracefully", input);
    case "mark":
    case "setAcks":
    case "exclude":
    case "admit":
      return onMembershipActionFailed(state, name, input);
  }
}
