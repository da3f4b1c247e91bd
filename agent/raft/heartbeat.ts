/** The follower's side of a heartbeat. */
import { removedVotersAfter } from "./stopAcknowledging";
import { configNewer, containsText } from "./logComparison";
import { promiseMs, heartbeatHistoryOf, storePromise } from "./votePromise";
import { tendMysqld } from "./recovery";
import { chain, follower, isDataVoter, isVoter, sortedUnion, persist, send, unchanged, verb } from "./state";
import { electionAt } from "./term";
import { closeWhenDue, enterTermOf } from "./turnAhead";
import type { Action, Durable, Follower, Heartbeat, Input, State, Step } from "./types";
import { canVote } from "./vote";

export function onHeartbeat(state: State, heartbeat: Heartbeat, input: Input): Step {
  if (!sameCluster(state, heartbeat)) return unchanged(state);
  if (heartbeat.term < state.durable.term) return [state, [reply(state, heartbeat)]];
  return chain(
    enterTermOf(state, heartbeat, input),
    (now) => persist(now, learned(now, heartbeat)),
    (now) => heard(now, heartbeat, input),
    // Before the answer, so that one write brings both to the disk.
    (now) => tendMysqld(now, input),
    (now) => closeWhenDue(now, heartbeat),
    (now) => [now, [reply(now, heartbeat), ...readForMarker(now, heartbeat)]],
    (now) => storePromise(now, input),
  );
}

/**
 * A member of no cluster joins the one its intent names: as a learner, or as the voter a lost `bootstrap`
 * made it.
 */
function sameCluster({ durable, intent }: State, { clusterId, config }: Heartbeat): boolean {
  if (durable.clusterId !== "") return true; // Others were refused by `step`.
  return intent?.clusterId === clusterId && config.term > 0;
}

/** What a heartbeat changes permanently. */
function learned({ durable }: State, heartbeat: Heartbeat): Partial<Durable> {
  const { addresses, clusterId, config, knownUuids } = heartbeat;
  const newer = configNewer(config, durable.config);
  return {
    clusterId,
    ...(newer ? { config, left: removedVotersAfter(durable, config, addresses) } : {}),
    knownUuids: sortedUnion(durable.knownUuids, knownUuids),
  };
}

function heard(state: State, heartbeat: Heartbeat, input: Input): Step {
  const { role } = state;
  if (role.role === "leader") throw new Error(`bug: two leaders in term ${heartbeat.term}`);
  const { now } = input;
  const known: Follower =
    role.role === "follower" && role.leader === heartbeat.from ? role : follower(heartbeat.from);
  // One that was overtaken must not make a member turn again that was called back.
  const latest = known.heard !== undefined && known.heard.round > heartbeat.round ? known.heard : heartbeat;
  const listening: Follower = { ...known, heard: latest, heardAt: known.heardAt ?? now };
  // A learner that no longer hears a leader says hello to the next one.
  const hello = isVoter(state) ? undefined : now + 2 * state.tuning.electionMaxMs;
  const felt: State = {
    ...state,
    heartbeats: heartbeatHistoryOf(state, heartbeat, now),
    role: listening,
  };
  const next: State = {
    ...felt,
    role: { ...listening, answeredAt: now, patienceMs: promiseMs(felt, heartbeat.from, now) },
    ballot: undefined,
    cause: undefined,
    promotionFailures: heartbeat.open ? undefined : state.promotionFailures,
    preVotes: [],
  };
  return unchanged({
    ...next,
    deadlines: { ...state.deadlines, hello, recover: undefined, election: electionAt(next, input) },
  });
}

/** The leader waits for a marker that this member may hold by now. */
function readForMarker(state: State, { marker }: Heartbeat): Action[] {
  const { role, received, mysqld } = state;
  const follows = role.role === "follower" && role.follow === "done" && mysqld === "running";
  if (!follows || marker === undefined || containsText(received, marker)) return [];
  return [verb(state, { verb: "readReceived" })];
}

/** The set was read because of a marker: the answer cannot wait for the next heartbeat. */
export function reportMarker(state: State): Step {
  const { role, received } = state;
  const marker = role.role === "follower" ? role.heard?.marker : undefined;
  return marker !== undefined && containsText(received, marker) ? reportReceiving(state) : unchanged(state);
}

/** This member has left the configuration and no longer acknowledges. */
export const reportNotAcknowledging = (state: State): Step =>
  isDataVoter(state) || state.acknowledging ? unchanged(state) : reportReceiving(state);

function reply(state: State, { from, round }: Heartbeat) {
  const { durable, role, received, health, acknowledging } = state;
  const follows = role.role === "follower" && role.follow === "done";
  return send(state, from, {
    type: "heartbeatReply",
    term: durable.term,
    round,
    receiving: follows ? durable.term : 0,
    via: follows ? (role.ahead === "ready" ? durable.memberId : role.via) : undefined,
    received,
    health,
    abstain: durable.abstain || state.ended,
    serverUuids: durable.serverUuids,
    configTerm: durable.config?.term ?? 0,
    configVersion: durable.config?.version ?? 0,
    acknowledging,
    dataless: state.dataless,
    patienceMs: role.role === "follower" ? role.patienceMs : 0,
    canVote: canVote(state),
  });
}

/** Answers the leader at once when the receiver runs: its barrier waits for that. */
export function reportReceiving(state: State): Step {
  const { role } = state;
  return role.role === "follower" && role.heard !== undefined
    ? [state, [reply(state, role.heard)]]
    : unchanged(state);
}
