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
    (current) => persist(current, learned(current, heartbeat)),
    (current) => heard(current, heartbeat, input),
    // This runs before the reply, so that both changes are persisted in one write.
    (current) => tendMysqld(current, input),
    (current) => closeWhenDue(current, heartbeat),
    (current) => [current, [reply(current, heartbeat), ...readForMarker(current, heartbeat)]],
    (current) => storePromise(current, input),
  );
}

/**
 * A member without a cluster joins the one that its intent names, either as a learner or as a voter whose
 * `bootstrap` message was lost.
 */
function sameCluster({ durable, intent }: State, { clusterId, config }: Heartbeat): boolean {
  if (durable.clusterId !== "") return true; // `step` has already dropped other clusters' messages.
  return intent?.clusterId === clusterId && config.term > 0;
}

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
  // An out-of-order heartbeat must not repeat a re-pointing that the leader has since cancelled.
  const latest = known.heard !== undefined && known.heard.round > heartbeat.round ? known.heard : heartbeat;
  const listening: Follower = { ...known, heard: latest, heardAt: known.heardAt ?? now };
  // A learner that loses contact with its leader sends `hello` to find the next one.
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

/** The leader is waiting for a marker that this member may have received by now. */
function readForMarker(state: State, { marker }: Heartbeat): Action[] {
  const { role, received, mysqld } = state;
  const follows = role.role === "follower" && role.follow === "done" && mysqld === "running";
  if (!follows || marker === undefined || containsText(received, marker)) return [];
  return [verb(state, { verb: "readReceived" })];
}

/** The received set was read because of a marker, so the reply must not wait for the next heartbeat. */
export function reportMarker(state: State): Step {
  const { role, received } = state;
  const marker = role.role === "follower" ? role.heard?.marker : undefined;
  return marker !== undefined && containsText(received, marker) ? reportReceiving(state) : unchanged(state);
}

/** Notifies the leader once a member that is not a data voter has stopped acknowledging. */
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

/**
 * Replies to the last heartbeat again without waiting for the next. For example, the leader's barrier waits
 * to learn that the receiver is running.
 */
export function reportReceiving(state: State): Step {
  const { role } = state;
  return role.role === "follower" && role.heard !== undefined
    ? [state, [reply(state, role.heard)]]
    : unchanged(state);
}
