/**
 * The core's only entry point. It dispatches each event to its handler and returns the new state and the
 * actions.
 */
import { onBootstrap, onHello, onHelloTimer, onIntent } from "./bootstrap";
import { onCloned, onDiscarded, onRebuild, onCloneAborted } from "./cloning";
import { onPromotionFailure } from "./electionBackOff";
import {
  askPreVotes,
  askVotes,
  onElectionTimeout,
  onPreVoteReply,
  onTimeoutNow,
  onVoteReply,
  standAgain,
} from "./election";
import { onHeartbeat, reportMarker, reportReceiving, reportNotAcknowledging } from "./heartbeat";
import { onHeartbeatReply, onLeaseEnd } from "./leader";
import { sendHeartbeats } from "./sendHeartbeats";
import {
  onAcksSet,
  onAdmitted,
  onExcluded,
  onMarked,
  onMembershipFailed,
  changeMembership,
} from "./membership";
import { advance, onPromoted, onPromotionFailed } from "./promotion";
import {
  onDataLost,
  onDiverged,
  onFenced,
  onFollowed,
  onMarkerReply,
  onMysqldDown,
  onMysqldReady,
  onReceiverLost,
  onRecoveryFailed,
  onRewound,
  compareAgain,
  tendMysqld,
} from "./recovery";
import { onRecover } from "./majorityLost";
import { markerOf } from "./logComparison";
import { chain, deadline, due, persist, send, unchanged, verb } from "./state";
import { fence, rearmElection, standDown } from "./term";
import {
  handOver,
  onLeadersMysqldDied,
  onQuiesced,
  onShutdown,
  onStalled,
  onTransfer,
  onTransferLimit,
  onTurnLimit,
} from "./transfer";
import { onRecoverTimeout, onRecoveryPlanned } from "./startWithTail";
import { onKeepAlive, onKeepAliveReply } from "./keepAlive";
import { afterPublishing, onClosedAhead } from "./turnAhead";
import { answerPreVotes, continueBallot, decide, onPreVote, onVote } from "./vote";
import type { Action, Event, Input, MarkerRequest, Message, State, Step, VerbName } from "./types";

type Handlers = {
  readonly [T in Event["type"]]: (state: State, event: Extract<Event, { type: T }>, input: Input) => Step;
};
type Receivers = {
  readonly [T in Message["type"]]: (
    state: State,
    message: Extract<Message, { type: T }>,
    input: Input,
  ) => Step;
};

/** A pure function. See types.ts for the caller's contract. */
export function step(state: State, event: Event, input: Input): Step {
  if (state.ended) return stepWhileStopping(state, event, input);
  const handle = handlers[event.type] as (state: State, event: Event, input: Input) => Step;
  const [after, actions] = handle(state, event, input);
  return [after, actions.length > 1 ? withoutOverwritten(actions) : actions];
}

/** These actions only stop or read, so they may run before the state is on disk. */
const STOPS: ReadonlySet<VerbName> = new Set(["stopReceiver", "readReceived", "drain", "fence"]);

/**
 * A state that is superseded before anything depends on it need not be written. This saves one of two writes
 * when a follower enters a new term.
 */
function withoutOverwritten(actions: readonly Action[]): readonly Action[] {
  const builds = (action: Action): boolean => action.do !== "verb" || !STOPS.has(action.verb.verb);
  return actions.filter(
    (action, i) => action.do !== "persist" || actions.slice(i + 1).find(builds)?.do !== "persist",
  );
}

/**
 * While mysqld is stopping, the member replies to heartbeats but neither votes nor starts actions. A node
 * drain makes one of three members unavailable for ten seconds. If it stopped replying immediately, the lease
 * would depend on a single other member replying in time, and a new leader could be lost straight away.
 */
function stepWhileStopping(state: State, event: Event, input: Input): Step {
  if (event.type !== "message" || event.message.type !== "heartbeat") return unchanged(state);
  return chain(onMessage(state, event.message, input), (current) => unchanged({ ...current, deadlines: {} }));
}

/** Returns the monotonic time by which the next `timer` event must arrive, or undefined if none is needed. */
export function nextDeadline({ deadlines }: State): number | undefined {
  let next: number | undefined;
  for (const at of Object.values(deadlines))
    if (at !== undefined && (next === undefined || at < next)) next = at;
  return next;
}

/** Ignores the result of an action from another term. */
const ifCurrentTerm =
  <E extends { readonly term: number }>(handle: (state: State, event: E, input: Input) => Step) =>
  (state: State, event: E, input: Input): Step =>
    event.term === state.durable.term ? handle(state, event, input) : unchanged(state);

/** Runs the handler, then decides what mysqld should do next. */
const thenTendMysqld =
  <E>(handle: (state: State, event: E, input: Input) => Step) =>
  (state: State, event: E, input: Input): Step =>
    chain(handle(state, event, input), (current) => tendMysqld(current, input));

const handlers: Handlers = {
  started: (state, event, input) => onStarted(state, event, input),
  timer: (state, _event, input) => onTimer(state, input),
  message: (state, { message }, input) => onMessage(state, message, input),
  intent: onIntent,
  transfer: (state, { to, reason }, input) => onTransfer(state, to, reason, input),
  shutdown: (state, _event, input) => onShutdown(state, input),
  rebuild: (state) => onRebuild(state),
  observed: thenTendMysqld((state, { received, health }, { now }) => {
    const seen: State = { ...state, health, observedAt: now };
    // A pending vote or candidacy must keep the set that was read for it.
    return unchanged(
      state.ballot === undefined && state.role.role !== "candidate"
        ? compareAgain({ ...seen, received })
        : seen,
    );
  }),
  mysqldExited: thenTendMysqld((state, _event, input) => onMysqldExited(state, input)),
  mysqldReady: thenTendMysqld((state, { received, serverUuid }) =>
    chain(onMysqldReady(state, received, serverUuid), continueBallot),
  ),
  receiverStopped: ifCurrentTerm((state, { received }, input) =>
    chain(
      decide(receiverStopped(state, received), input),
      (current) => askVotes(current, input),
      reportNotAcknowledging,
    ),
  ),
  receivedRead: ifCurrentTerm((state, { received }, input) =>
    chain(
      answerPreVotes({ ...state, received }, input),
      (current) => askPreVotes(current, input),
      reportMarker,
    ),
  ),
  fenced: thenTendMysqld((state, { killed }, input) =>
    chain(onFenced(state, killed, input), continueBallot, (current) => standAgain(current, input)),
  ),
  closedAhead: ifCurrentTerm((state, _event, input) => onClosedAhead(state, input)),
  drained: ifCurrentTerm((state, _event, input) => onPromoted(state, "drained", input)),
  armed: ifCurrentTerm((state, _event, input) => onPromoted(state, "armed", input)),
  barrierAcked: ifCurrentTerm((state, _event, input) => onPromoted(state, "barrierAcked", input)),
  opened: ifCurrentTerm((state, _event, input) => onPromoted(state, "opened", input)),
  stalled: ifCurrentTerm((state, _event, input) => onStalled(state, input)),
  blocked: ifCurrentTerm((state, { by }) =>
    state.role.role === "leader"
      ? [state, [{ do: "announce", event: { what: "WritesBlocked", by } }]]
      : unchanged(state),
  ),
  receiverLost: ifCurrentTerm(
    thenTendMysqld((state, { purged }, input) => onReceiverLost(state, purged, input)),
  ),
  quiesced: ifCurrentTerm((state, { executed }, input) => onQuiesced(state, executed, input)),
  followed: ifCurrentTerm(thenTendMysqld((state) => chain(onFollowed(state), reportReceiving))),
  diverged: ifCurrentTerm((state, { errant }, input) => onDiverged(state, errant, input)),
  rewound: thenTendMysqld(onRewound),
  discarded: onDiscarded,
  cloned: thenTendMysqld((state, { complete }) => onCloned(state, complete)),
  cloneAborted: thenTendMysqld(onCloneAborted),
  marked: (state, _, input) => onMarked(state, input),
  acksSet: ifCurrentTerm((state, { k }, input) =>
    chain(onAcksSet(state, k, input), (current) => advance(current, input)),
  ),
  excluded: ifCurrentTerm((state, { member }, input) =>
    chain(onExcluded(state, member, input), (current) => advance(current, input)),
  ),
  admitted: ifCurrentTerm((state, { member }) => onAdmitted(state, member)),
  recoveryPlanned: onRecoveryPlanned,
  recover: onRecover,
  failed: thenTendMysqld((state, { verb: name, term, reason, dataLost = false }, input) =>
    chain([state, [{ do: "announce", event: { what: "VerbFailed", verb: name, reason } }]], (current) =>
      dataLost ? onDataLost(current, input) : onFailed(current, { name, term, reason }, input),
    ),
  ),
};

const receivers: Receivers = {
  hello: onHello,
  bootstrap: onBootstrap,
  preVote: onPreVote,
  preVoteReply: onPreVoteReply,
  vote: onVote,
  voteReply: onVoteReply,
  heartbeat: onHeartbeat,
  heartbeatReply: onHeartbeatReply,
  keepAlive: onKeepAlive,
  keepAliveReply: onKeepAliveReply,
  timeoutNow: onTimeoutNow,
  markerRequest: (state, request) =>
    state.role.role === "leader" && state.role.phase === "open" && request.term === state.durable.term
      ? writeMarker(state, request)
      : unchanged(state),
  markerReply: onMarkerReply,
};

/** A `follow` that was requested in the meantime runs after the stop, so the member may acknowledge again. */
function receiverStopped(state: State, received: string): State {
  const { role } = state;
  const follows = role.role === "follower" && role.follow === "asked" && role.acknowledge === true;
  return { ...state, received, acknowledging: follows };
}

/** Chooses the next marker's GTID and starts writing it. */
function writeMarker(state: State, { from: to, asked }: MarkerRequest): Step {
  const { role, durable } = state;
  if (role.role !== "leader") return unchanged(state);
  const markers = role.markers + 1;
  const marker = markerOf(durable.clusterId, durable.term, markers);
  return [
    { ...state, role: { ...role, markers, marking: role.marking + 1 } },
    // The GTID is announced before the write, because the commit may be waiting for other members. Receiving
    // the marker proves that it was written.
    [
      verb(state, { verb: "mark", to, marker }),
      send(state, to, { type: "markerReply", term: durable.term, marker, asked }),
    ],
  ];
}

/** Messages from another cluster are ignored. */
function onMessage(state: State, message: Message, input: Input): Step {
  const own = state.durable.clusterId === "" ? state.intent?.clusterId : state.durable.clusterId;
  if (message.clusterId !== own || message.from === state.durable.memberId) return unchanged(state);
  const receive = receivers[message.type] as (state: State, message: Message, input: Input) => Step;
  return receive(state, message, input);
}

/** An agent starts as a follower: it fences a writable mysqld and never resumes leading. */
function onStarted(state: State, event: Extract<Event, { type: "started" }>, input: Input): Step {
  if (state.dataless) return unchanged(rearmElection({ ...state, startedAt: input.now }, input));
  const running = event.mysqld === "running";
  const writable = running && event.writable;
  const next: State = {
    ...state,
    startedAt: input.now,
    mysqld: running && writable ? "running" : "down",
    writable,
    acknowledging: running,
  };
  // After a power loss, a relaxed replica's data cannot be trusted (protocol.md, Power loss).
  const unsafe = event.unsafeData ? { abstain: true, cloning: true } : {};
  return chain(persist(rearmElection(next, input), unsafe), fence, (current) =>
    running && !writable ? attach(current) : tendMysqld(current, input),
  );
}

/** Also runs the steps that normally follow a reply, because a leader without other members receives none. */
const onHeartbeatTimer = (state: State, input: Input): Step =>
  chain(
    sendHeartbeats(state, input),
    (current) => changeMembership(current, input),
    (current) => advance(current, input),
    (current) => handOver(current, input),
  );

const onTurnTimer = (state: State, input: Input): Step =>
  state.role.role === "leader"
    ? onTurnLimit(state, state.role, input)
    : reportReceiving(afterPublishing(state));

/** `startMysqld` adopts a mysqld that is already running. */
const attach = (state: State): Step => [
  { ...state, mysqld: "starting" },
  [verb(state, { verb: "startMysqld" })],
];

function onTimer(state: State, input: Input): Step {
  return chain(
    due(state.deadlines.lease, input) ? onLeaseEnd(state, input) : unchanged(state),
    (current) =>
      due(current.deadlines.transfer, input) ? onTransferLimit(current, input) : unchanged(current),
    (current) => (due(current.deadlines.turn, input) ? onTurnTimer(current, input) : unchanged(current)),
    (current) =>
      due(current.deadlines.heartbeat, input) ? onHeartbeatTimer(current, input) : unchanged(current),
    (current) =>
      due(current.deadlines.election, input) ? onElectionTimeout(current, input) : unchanged(current),
    (current) => (due(current.deadlines.hello, input) ? onHelloTimer(current, input) : unchanged(current)),
    (current) =>
      due(current.deadlines.recover, input) ? onRecoverTimeout(current, input) : unchanged(current),
    (current) =>
      tendMysqld(
        due(current.deadlines.retry, input) ? deadline(current, { retry: undefined }) : current,
        input,
      ),
  );
}

function onMysqldExited(state: State, input: Input): Step {
  if (state.mysqld !== "running") return unchanged(state);
  const led = state.role.role === "leader";
  return chain(onMysqldDown(state, input), (current) =>
    led ? onLeadersMysqldDied(current, input) : unchanged(standDown(current, input)),
  );
}

interface Failure<Name = VerbName> {
  readonly name: Name;
  readonly term: number;
  readonly reason: string;
}

function onFailed(state: State, { name, term, reason }: Failure, input: Input): Step {
  switch (name) {
    case "startMysqld":
    case "rewind":
    case "clone":
      return onRecoveryFailed({ ...state, startError: reason }, name, input);
    case "fence": // Always retried. If it cannot succeed, the supervisor's watchdog kills mysqld.
      return fence({ ...state, fencing: false });
    default:
      return term === state.durable.term
        ? onTermVerbFailed(state, { name, term, reason }, input)
        : unchanged(state);
  }
}

function onTermVerbFailed(
  state: State,
  { name, reason }: Failure<Exclude<VerbName, "startMysqld" | "rewind" | "clone" | "fence">>,
  input: Input,
): Step {
  switch (name) {
    case "follow":
      return onRecoveryFailed(state, name, input);
    case "stopReceiver":
    case "readReceived":
      return unchanged(standDown({ ...state, ballot: undefined, preVotes: [] }, input));
    case "drain":
    case "arm":
    case "barrier":
    case "open":
      return onPromotionFailed(
        onPromotionFailure(state, reason, input),
        `promotion failed in the ${name} step: ${reason}`,
        input,
      );
    case "closeAhead": // The switchover proceeds without preparation.
      return unchanged(state);
    case "quiesce":
      return onPromotionFailed(state, "failed to close mysqld to clients gracefully", input);
    case "mark":
    case "setAcks":
    case "exclude":
    case "admit":
      return onMembershipFailed(state, name, input);
  }
}
