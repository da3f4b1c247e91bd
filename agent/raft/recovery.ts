/**
 * Manages mysqld on a member that is not the leader: starting, recovering a previous primary, cloning,
 * following, and ending abstention (protocol.md, The previous primary). Only `reconcileFollowerMysqld`
 * decides what mysqld does next. It is called whenever one of its inputs changes, and does nothing if no step
 * is due.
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
 * The new primary gets this long to open first, because crash recovery competes for CPU and disk. The wait is
 * short because the primary may need this member's acknowledgement to open.
 */
const OPENING_MS = 500;
/** A marker request without a reply is repeated after this time. */
const MARKER_RETRY_MS = 1_000;
/** A marker that was announced but has not arrived after this time is assumed not to have been written. */
const MARKER_LOST_MS = 10_000;
/**
 * How many times (about 6 s in total) a newly cloned member with extra transactions waits for a newer leader.
 * Its donor may have been following that leader, and nothing else has written to this member.
 */
const LEADER_LATE = 5;
/** The minimum time between two automatic rebuilds. */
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
  // The storage engine has already committed the tail, so there is nothing to truncate.
  if (state.durable.lossy === true) return startWithTail(state);
  // Only an elected leader proves which transactions must be removed. A higher term or a candidate does not.
  if (heard !== undefined)
    return heard.open || input.now - heardAt >= OPENING_MS
      ? giveMysqldTo(state, "rewinding", verb(state, { verb: "rewind", electedSet: heard.electedSet }))
      : unchanged(state); // Retried on the next heartbeat or election timeout.
  if (isVoter(state) && votersOf(state).length === 1) return startWithTail(state);
  return unchanged(deadline(state, { recover: state.deadlines.recover ?? recoverAt(state, input) }));
}

/**
 * After a failed clone, it is unknown whether mysqld is running. Once it has been started or adopted, its
 * receiver can be stopped for a vote.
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
  // An abstaining member's vote depends on the leaders it received from, so it must not follow one that may
  // never open.
  if (!heard.receivable && state.durable.abstain) return unchanged(state);
  return follow(state, { ...role, acknowledge, via }, heard);
}

function follow(state: State, role: Follower, heard: Heartbeat): Step {
  const { acknowledge = false, via } = role;
  const { receivedTerm } = state.durable;
  // Stopping first lets a removed member report that it no longer acknowledges, without waiting to be
  // readmitted.
  const silence = state.acknowledging && !acknowledge ? [verb(state, { verb: "stopReceiver" })] : [];
  return chain(
    // Persist this before receiving anything in the term, because an abstaining member votes by it.
    // Transactions of the next term may arrive from a switchover target before its first heartbeat does.
    persist(state, { receivedTerm: Math.max(receivedTerm, via === undefined ? heard.term : heard.term + 1) }),
    (current) => [
      {
        ...current,
        role: { ...role, follow: "asked", isConnected: undefined, receivedBefore: receivedTerm },
        acknowledging: acknowledge || current.acknowledging,
      },
      [...silence, verb(current, toFollow(state, role, heard))],
    ],
  );
}

const toFollow = (
  { durable, replays }: State,
  { acknowledge = false, via, isConnected }: Follower,
  heard: Heartbeat,
): Verb => ({
  verb: "follow",
  ...elected(heard),
  acknowledge,
  ...(replays === true ? { replay: true } : {}),
  ...(durable.tail && dataVoters(heard.config).length - 2 >= heard.config.k ? { unhurried: true } : {}),
  ...(via === undefined ? {} : { via }),
  ...(isConnected === true && acknowledge && via === undefined ? { isConnected } : {}),
});

/**
 * The policy for rebuilding a diverged member (I9). The member may have commits that few others have, so its
 * vote must not be needed, and another replica must be following to act as donor. The rate limit prevents
 * endless clones while someone keeps writing to the member.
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
  // During a rewind or clone, mysqld may be used only once that action has finished.
  const mysqld = state.mysqld === "starting" ? "running" : state.mysqld;
  const ready: State = { ...state, mysqld, received, serverUuid, dataLost: false, startError: undefined };
  return persist(ready, { serverUuids: uuids });
}

/** Callers use the mysqld phase to distinguish a crash from an exit that an action caused. */
export function onMysqldDown(state: State, input: Input): Step {
  const role = state.role.role === "follower" ? { ...state.role, follow: "no" as const } : state.role;
  const next: State = {
    ...state,
    acknowledging: false,
    mysqld: "down",
    writable: false,
    joined: false,
    // Clear this until the next poll, because the leader publishes every member that reports that it serves
    // reads.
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
    (current) => (killed && current.mysqld === "running" ? onMysqldDown(current, input) : unchanged(current)),
    askSuccessor,
    exitWhenDone,
  );
}

// -------------------------------------------------------------- results of mysqld actions

export function onFollowed(state: State): Step {
  // The result is obsolete if a clone has started, because that produces a new server with no running
  // receiver.
  if (state.role.role !== "follower" || state.role.follow !== "asked" || state.mysqld !== "running")
    return unchanged(state);
  const { term } = state.durable;
  const role: Follower = { ...state.role, follow: "done" };
  // The member's GTIDs were compared with an elected leader's set, so no tail remains.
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
    (current) => [current, news],
  );
}

/**
 * Transactions that the leader has purged can only be obtained by a clone. A receiver that stopped for
 * another reason is restarted after a delay.
 */
export function onReceiverLost(state: State, purged: boolean, input: Input): Step {
  if (state.role.role !== "follower" || state.role.follow === "no" || state.mysqld !== "running")
    return unchanged(state);
  if (purged) return clone(state);
  return onRecoveryFailed(state, "follow", input);
}

export function onDiverged(state: State, errant: string, input: Input): Step {
  if (state.mysqld !== "running") return unchanged(state); // Superseded, as in `onFollowSucceeded`.
  if (state.copied === true && state.failures < LEADER_LATE) return onRecoveryFailed(state, "follow", input);
  const { role, durable } = state;
  // The member re-pointed to a switchover target that is now the leader, so the heartbeat is out of date.
  if (lastTermOf(errant, durable.clusterId) > durable.term) return onRecoveryFailed(state, "follow", input);
  const next: State = {
    ...state,
    role: role.role === "follower" ? { ...role, follow: "no" } : role,
    // This is persisted with the next write. Until then the stored value is too high, which only restricts
    // the vote.
    durable: { ...durable, receivedTerm: beforeFollow(state) },
    acknowledging: false,
  };
  return explained(durable, errant) ? clone(next) : quarantine(next, errant, input);
}

/** Returns `receivedTerm` as it was before a `follow` that received nothing. */
const beforeFollow = ({ role, durable }: State): Term =>
  role.role === "follower" && role.follow === "asked"
    ? (role.receivedBefore ?? durable.receivedTerm)
    : durable.receivedTerm;

/**
 * Detects that someone wrote to this replica: it has GTIDs from its own server that the leader was not
 * elected with and cannot have written since. Following again runs the full comparison and closes the member
 * (I9). Otherwise only the next failover would notice, and clients would read the wrong data until then.
 */
export function compareAgain(state: State): State {
  const { role, received, serverUuid } = state;
  if (role.role !== "follower" || role.follow !== "done" || role.heard === undefined) return state;
  return containsOfServer(role.heard.electedSet, received, serverUuid)
    ? state
    : { ...state, role: { ...role, follow: "no" } };
}

/**
 * I9: the member serves no clients until a policy or an administrator rebuilds it. It cannot become leader
 * either, even if it is already a candidate.
 */
function quarantine(state: State, errant: string, input: Input): Step {
  const all = unionText(state.durable.quarantined, errant);
  return chain(persist(standDown(state, input), { quarantined: all }), (current) => [
    current,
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
  // The storage engine has committed unacknowledged transactions. The member's own are explained only by an
  // earlier start with the tail (mysql.md, Rewinding). Those it applied from others are judged as on any
  // follower.
  if (result === "committed") {
    const known = explained({ ...running.durable, tail: running.durable.uncut }, errant);
    return known ? clone(running) : quarantine(running, errant, input);
  }
  return chain(persist(running, NO_TAIL), (current) => [
    current,
    errant === "" ? [] : announce({ what: "Rewound", gtids: errant, kept }),
  ]);
}

/** The action is retried later, when `reconcileFollowerMysqld` finds that it is still needed. */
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
  if (state.mysqld !== phases[failed]) return unchanged(state); // Superseded by another action.
  const failures = state.failures + 1;
  const next = deadline({ ...state, failures }, { retry: input.now + retryDelayMs(failures) });
  if (failed !== "follow") return unchanged({ ...next, mysqld: "down" });
  return unchanged(next.role.role === "follower" ? { ...next, role: { ...next.role, follow: "no" } } : next);
}

/**
 * The transactions that this member acknowledged are gone, although state.json remains. With an empty set it
 * would vote for every candidate, so it abstains and is cloned, as after a power loss (protocol.md, Power
 * loss). A sole data voter would wait forever for a donor, so it waits for its data to be put back instead.
 */
export function onDataLost(state: State, input: Input): Step {
  if (state.mysqld !== "starting" && state.mysqld !== "rewinding") return unchanged(state); // Superseded.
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
 * Only the reply to the latest request counts. An earlier request may have been made for data that has since
 * been replaced.
 */
export function onMarkerReply(state: State, { term, marker, asked }: MarkerReply, input: Input): Step {
  if (state.role.role !== "follower" || term !== state.durable.term || state.role.markerAskedAt === undefined)
    return unchanged(state);
  if (asked !== state.role.markerAskedAt) return unchanged(state);
  return tendMysqld({ ...state, role: { ...state.role, marker } }, input);
}
