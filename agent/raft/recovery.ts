/**
 * The life of mysqld under a member that does not lead: start, the return of a previous primary, clone,
 * follow, and the end of abstention (protocol.md, The previous primary). `tendMysqld` alone decides what
 * mysqld should do next. It is called whenever something it looks at has changed, and does nothing when
 * nothing is due.
 */
import { clone, elected, resumeClone } from "./cloning";
import { containsOfServer, containsText, explained, lastTermOf, unionText } from "./logComparison";
import {
  giveMysqldTo,
  chain,
  dataVoters,
  deadline,
  follower,
  isVoter,
  persist,
  same,
  send,
  unchanged,
  announce,
  verb,
  votersOf,
} from "./state";
import { standDown } from "./term";
import { retryDelayMs } from "./timing";
import { askSuccessor, exitWhenDone } from "./transfer";
import { NO_TAIL, recoverAt, startWithTail } from "./startWithTail";
import { viaOf } from "./turnAhead";
import { acknowledges } from "./zones";
import type { Event, Follower, Heartbeat, Input, MarkerReply, State, Step, Term, Verb } from "./types";

/**
 * The new primary opens first, since crash recovery may take CPU and disk from its promotion. Not longer,
 * since it may need this member's acknowledgement to open.
 */
const OPENING_MS = 500;
/** Asks again for a marker that did not come. */
const MARKER_RETRY_MS = 1_000;
/** After so long a marker that was named has not been written. */
const MARKER_LOST_MS = 10_000;
/**
 * How often, in some 6 s, a member that was just cloned waits for a newer leader that holds more than the one
 * it knows: its donor had followed the newer one, and nobody else has written here.
 */
const LEADER_LATE = 5;
/** Between two rebuilds by policy. */
const REBUILD_PAUSE_MS = 3_600_000;

export function tendMysqld(state: State, input: Input): Step {
  if (state.dataless) return unchanged(state);
  if (state.shuttingDown || state.fencing || waiting(state, input) || state.role.role === "leader")
    return unchanged(state);
  if (state.mysqld === "down") return tendDown(state, input);
  return state.mysqld === "running" && state.role.role === "follower"
    ? tendRunning(state, state.role, input)
    : unchanged(state);
}

const waiting = ({ deadlines }: State, { now }: Input): boolean =>
  deadlines.retry !== undefined && deadlines.retry > now;

function tendDown(state: State, input: Input): Step {
  const { heard, heardAt = -Infinity } = state.role.role === "follower" ? state.role : follower();
  if (state.durable.cloning) return heard === undefined ? awaitDonor(state) : resumeClone(state);
  if (!state.durable.tail) return giveMysqldTo(state, "starting", verb(state, { verb: "startMysqld" }));
  // In the engine already: there is nothing to cut off.
  if (state.durable.lossy === true) return startWithTail(state);
  // Only an elected leader proves what must go; a higher term or a candidate proves nothing.
  if (heard !== undefined)
    return heard.open || input.now - heardAt >= OPENING_MS
      ? giveMysqldTo(state, "rewinding", verb(state, { verb: "rewind", electedSet: heard.electedSet }))
      : unchanged(state); // Heartbeats come, or the election timeout.
  if (isVoter(state) && votersOf(state).length === 1) return startWithTail(state);
  return unchanged(deadline(state, { recover: state.deadlines.recover ?? recoverAt(state, input) }));
}

/**
 * After a failed clone it is not known what runs; once mysqld is started or attached to, its receiver can be
 * stopped for a vote.
 */
const awaitDonor = (state: State): Step =>
  state.failures > 0
    ? giveMysqldTo(state, "starting", verb(state, { verb: "startMysqld" }))
    : unchanged(state);

function tendRunning(state: State, role: Follower, input: Input): Step {
  const { heard } = role;
  if (heard === undefined) return unchanged(state);
  const { quarantined, cloning } = state.durable;
  if (cloning) return resumeClone(state);
  if (quarantined !== "")
    return rebuildsItself(state, heard, input)
      ? clone({ ...state, rebuiltAt: input.now }, { onlyIfKept: true })
      : unchanged(state);
  const acknowledge = acknowledges(state, heard);
  const via = viaOf(state, heard);
  const asWanted = role.follow === "done" && role.acknowledge === acknowledge && role.via === via;
  if (asWanted) return state.durable.abstain ? askForMarker(state, role, input) : unchanged(state);
  if (role.follow === "asked" || state.ballot !== undefined) return unchanged(state);
  // An abstainer's vote depends on the leaders it received from, so not from one that may never open.
  if (!heard.receivable && state.durable.abstain) return unchanged(state);
  return follow(state, { ...role, acknowledge, via }, heard);
}

function follow(state: State, role: Follower, heard: Heartbeat): Step {
  const { acknowledge = false, via } = role;
  const { receivedTerm } = state.durable;
  // A member that left reports that it no longer acknowledges, without waiting to be let in again.
  const silence = state.acknowledging && !acknowledge ? [verb(state, { verb: "stopReceiver" })] : [];
  return chain(
    // Before a byte of this term is received: an abstainer will vote by it. From a successor the next term
    // may come before its first heartbeat does.
    persist(state, { receivedTerm: Math.max(receivedTerm, via === undefined ? heard.term : heard.term + 1) }),
    (now) => [
      {
        ...now,
        role: { ...role, follow: "asked", isConnected: undefined, receivedBefore: receivedTerm },
        acknowledging: acknowledge || now.acknowledging,
      },
      [...silence, verb(now, toFollow(state, role, heard))],
    ],
  );
}

const toFollow = (
  { durable, replays }: State,
  { acknowledge = false, via, isConnected }: Follower,
  heard: Heartbeat,
): Verb => ({
  ...{ verb: "follow", ...elected(heard), acknowledge },
  ...(replays === true ? { replay: true } : {}),
  ...(durable.tail && dataVoters(heard.config).length - 2 >= heard.config.k ? { unhurried: true } : {}),
  ...(via === undefined ? {} : { via }),
  ...(isConnected === true && acknowledge && via === undefined ? { isConnected } : {}),
});

/**
 * The policy for diverged data (I9). It may hold commits that few others have: they must not need its vote,
 * and another replica must follow, as the donor. While someone keeps writing there, the data is not copied
 * again and again.
 */
const rebuildsItself = (
  { intent, rebuiltAt = -Infinity }: State,
  { open, needed, donor, from }: Heartbeat,
  { now }: Input,
): boolean =>
  intent?.rebuildDiverged === true &&
  open &&
  !needed &&
  donor !== from &&
  now - rebuiltAt >= REBUILD_PAUSE_MS;

// -------------------------------------------------------------- mysqld's own events

export function onMysqldReady(state: State, received: string, serverUuid: string): Step {
  const uuids = [
    ...new Set([...state.durable.serverUuids.filter((uuid) => uuid !== serverUuid), serverUuid]),
  ];
  // During a rewind or clone its own end says when mysqld may be used.
  const mysqld = state.mysqld === "starting" ? "running" : state.mysqld;
  const ready: State = { ...state, mysqld, received, serverUuid, dataLost: false, startError: undefined };
  return persist(ready, { serverUuids: uuids });
}

/** The phase tells an expected end (verbs that stop mysqld) from a crash. */
export function onMysqldDown(state: State, input: Input): Step {
  const role = state.role.role === "follower" ? { ...state.role, follow: "no" as const } : state.role;
  const next: State = {
    ...state,
    acknowledging: false,
    mysqld: "down",
    writable: false,
    joined: false,
    // Until mysqld is looked at again: the leader publishes every member that reports itself ready for reads.
    health: { ...state.health, serving: false },
    role,
    ballot: undefined,
    preVotes: [],
    leaderless: [],
  };
  const armed: State = deadline(next, next.durable.tail ? { recover: recoverAt(next, input) } : {});
  return [armed, state.writable ? [{ do: "watchdog", armed: false }] : []];
}

export function onFenced(state: State, killed: boolean, input: Input): Step {
  const unlocked: State = { ...state, fencing: false, writable: false };
  const freed: Step = [unlocked, [{ do: "watchdog", armed: false }]];
  return chain(
    freed,
    (now) => (killed && now.mysqld === "running" ? onMysqldDown(now, input) : unchanged(now)),
    askSuccessor,
    exitWhenDone,
  );
}

// -------------------------------------------------------------- ends of verbs

export function onFollowed(state: State): Step {
  // Overtaken: a clone that began meanwhile ends with another server, whose receiver is not running.
  if (state.role.role !== "follower" || state.role.follow !== "asked" || state.mysqld !== "running")
    return unchanged(state);
  const { term } = state.durable;
  const role: Follower = { ...state.role, follow: "done" };
  // It was compared with an elected leader's set: no tail is left.
  const news = state.joined ? [] : announce({ what: "MemberJoined", member: state.durable.memberId, term });
  return chain(
    persist(
      {
        ...state,
        role,
        joined: true,
        copied: false,
        failures: 0,
        replays: false,
        acknowledging: role.acknowledge === true,
      },
      NO_TAIL,
    ),
    (now) => [now, news],
  );
}

/**
 * What the leader has purged can only be cloned; a receiver that ended by itself is started again, after a
 * pause.
 */
export function onReceiverLost(state: State, purged: boolean, input: Input): Step {
  if (state.role.role !== "follower" || state.role.follow === "no" || state.mysqld !== "running")
    return unchanged(state);
  if (purged) return clone(state);
  return onRecoveryFailed(state, "follow", input);
}

export function onDiverged(state: State, errant: string, input: Input): Step {
  if (state.mysqld !== "running") return unchanged(state); // Overtaken, as above.
  if (state.copied === true && state.failures < LEADER_LATE) return onRecoveryFailed(state, "follow", input);
  const { role, durable } = state;
  // It has turned to the successor, which leads by now: it is the heartbeat that is out of date.
  if (lastTermOf(errant, durable.clusterId) > durable.term) return onRecoveryFailed(state, "follow", input);
  const next: State = {
    ...state,
    role: role.role === "follower" ? { ...role, follow: "no" } : role,
    // On disk with the next write; until then the stored value is too high, which only restricts its vote.
    durable: { ...durable, receivedTerm: beforeFollow(state) },
    acknowledging: false,
  };
  return explained(durable, errant) ? clone(next) : quarantine(next, errant, input);
}

/** `receivedTerm` as it was before the `follow` that has ended without a byte received. */
const beforeFollow = ({ role, durable }: State): Term =>
  role.role === "follower" && role.follow === "asked"
    ? (role.receivedBefore ?? durable.receivedTerm)
    : durable.receivedTerm;

/**
 * Someone wrote on this replica: it has transactions of its own server that its leader was not elected with,
 * and that the leader has not written since. Re-pointing compares in full, and closes the member (I9).
 * Otherwise only the next failover would notice, and clients would read the difference until then.
 */
export function compareAgain(state: State): State {
  const { role, received, serverUuid } = state;
  if (role.role !== "follower" || role.follow !== "done" || role.heard === undefined) return state;
  return containsOfServer(role.heard.electedSet, received, serverUuid)
    ? state
    : { ...state, role: { ...role, follow: "no" } };
}

/**
 * I9: it serves no client until a policy or a person decides, and cannot become leader either, even if it is
 * a candidate.
 */
function quarantine(state: State, errant: string, input: Input): Step {
  const all = unionText(state.durable.quarantined, errant);
  return chain(persist(standDown(state, input), { quarantined: all }), (now) => [
    now,
    announce({ what: "Diverged", gtids: errant }),
  ]);
}

export function onRewound(
  state: State,
  { result, errant, kept = "" }: Extract<Event, { type: "rewound" }>,
  input: Input,
): Step {
  if (state.mysqld !== "rewinding") return unchanged(state);
  if (result === "impossible") return clone({ ...state, mysqld: "down" });
  const running: State = { ...state, mysqld: "running", acknowledging: false };
  // The engine had committed own GTIDs that no replica acknowledged: only an uncut start explains that
  // (mysql.md, Rewinding). What it had received from others and applied is explained as on any follower.
  if (result === "committed") {
    const known = explained({ ...running.durable, tail: running.durable.uncut }, errant);
    return known ? clone(running) : quarantine(running, errant, input);
  }
  return chain(persist(running, NO_TAIL), (now) => [
    now,
    errant === "" ? [] : announce({ what: "Rewound", gtids: errant, kept }),
  ]);
}

/** The verb is tried again later: `tendMysqld` finds that its goal is still not reached. */
export function onRecoveryFailed(
  state: State,
  failed: "startMysqld" | "follow" | "rewind" | "clone",
  input: Input,
): Step {
  const phases = {
    startMysqld: "starting",
    rewind: "rewinding",
    clone: "cloning",
    follow: "running",
  } as const;
  if (state.mysqld !== phases[failed]) return unchanged(state); // Overtaken by another verb on mysqld.
  const failures = state.failures + 1;
  const next = deadline({ ...state, failures }, { retry: input.now + retryDelayMs(failures) });
  if (failed !== "follow") return unchanged({ ...next, mysqld: "down" });
  return unchanged(next.role.role === "follower" ? { ...next, role: { ...next.role, follow: "no" } } : next);
}

/**
 * What this member acknowledged is gone, though its record is not. With an empty set it would grant every
 * candidate its vote. So it abstains, and is cloned, as after a power cut (protocol.md, Power loss). The only
 * member with data would wait for a clone forever, so it waits for its data instead.
 */
export function onDataLost(state: State, input: Input): Step {
  if (state.mysqld !== "starting" && state.mysqld !== "rewinding") return unchanged(state); // Overtaken.
  const { config, memberId } = state.durable;
  const down: State = { ...state, mysqld: "down", ballot: undefined };
  if (config === undefined || !same(dataVoters(config), [memberId]))
    return persist(down, { abstain: true, cloning: true });
  const failures = state.failures + 1;
  return unchanged(
    deadline({ ...down, failures, dataLost: true }, { retry: input.now + retryDelayMs(failures) }),
  );
}

// -------------------------------------------------------------- abstention

function askForMarker(state: State, role: Follower, { now }: Input): Step {
  if (role.marker !== undefined && containsText(state.received, role.marker))
    return persist(state, { abstain: false });
  if (role.leader === undefined) return unchanged(state);
  const patienceMs = role.marker === undefined ? MARKER_RETRY_MS : MARKER_LOST_MS;
  if (role.markerAskedAt !== undefined && now - role.markerAskedAt < patienceMs) return unchanged(state);
  const next: State = { ...state, role: { ...role, markerAskedAt: now } };
  return [next, [send(next, role.leader, { type: "markerRequest", term: next.durable.term, asked: now })]];
}

/**
 * Only the answer to the last request counts: an earlier one may have been asked for data that is gone since.
 */
export function onMarkerReply(state: State, { term, marker, asked }: MarkerReply, input: Input): Step {
  if (state.role.role !== "follower" || term !== state.durable.term || state.role.markerAskedAt === undefined)
    return unchanged(state);
  if (asked !== state.role.markerAskedAt) return unchanged(state);
  return tendMysqld({ ...state, role: { ...state.role, marker } }, input);
}
