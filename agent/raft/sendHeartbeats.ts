/** Sends heartbeats to all members, and renews the lease from their replies. */
import { instanceOfMember } from "../../api/kinds/names";
import { electionQuorum } from "../../api/plan/quorum";
import { isAlive } from "./eligibleMembers";
import { hasUuids, knownUuids, uuidsAt } from "./serverUuids";
import {
  chain,
  envelope,
  isClosedToClients,
  isVoter,
  otherVoters,
  recipients,
  unchanged,
  votersOf,
} from "./state";
import type { Action, Heartbeat, Input, Leader, MemberId, State, Step } from "./types";
import { longestWaitMs, promisedLease } from "./votePromise";
import { silenceAt } from "./zones";

/** The number of rounds whose send time is kept. A reply to an older round proves nothing useful. */
const ROUNDS_KEPT = 64;

/** An older observation of mysqld's GTID set is out of date. */
const FRESH_MS = 1_000;

/**
 * Writers are blocked while a switchover waits for its target to catch up, so heartbeats are sent more often.
 */
const ASK_MS = 50;

/** Sends one round of heartbeats and schedules the next. */
export function sendHeartbeats(state: State, input: Input): Step {
  const { role } = state;
  if (role.role !== "leader") return unchanged(state);
  const { round, rounds } = startRound(role, input.now);
  const silence = silenceAt(state, role, { round, now: input.now });
  const next: State = {
    ...state,
    role: { ...role, round, rounds, silence, uuids: uuidsAt(state, role, round) },
    deadlines: { ...state.deadlines, heartbeat: input.now + heartbeatIntervalMs(role, state) },
  };
  const body = heartbeat(next, round, input.now);
  const message = envelope(next, body);
  const brief = envelope(next, { ...body, knownUuids: [] });
  const known = recipients(next);
  const sends = known.map((to): Action => ({
    do: "send",
    to,
    message: hasUuids(next, to) ? brief : message,
  }));
  const calls = membersWithoutId(next, known).map((to): Action => ({ do: "sendByName", to, message }));
  return chain([next, [...sends, ...calls]], (current) => renewLease(current, input));
}

/** Numbers the next round of heartbeats or keep-alive messages and records its start time. */
export function startRound({ round, rounds }: Leader, now: number): Pick<Leader, "round" | "rounds"> {
  return { round: round + 1, rounds: [...rounds.slice(1 - ROUNDS_KEPT), { round: round + 1, sentAt: now }] };
}

const heartbeatIntervalMs = ({ executed }: Leader, { tuning }: State): number =>
  executed === undefined ? tuning.heartbeatMs : Math.min(tuning.heartbeatMs, ASK_MS);

/**
 * Lists the instances in the intent whose member IDs are unknown, because they are new or were unavailable
 * when they left the configuration.
 */
function membersWithoutId({ intent, durable }: State, known: readonly MemberId[]): readonly string[] {
  if (intent?.clusterId !== durable.clusterId) return [];
  const names = [durable.memberId, ...known].map(instanceOfMember);
  return intent.members.map(({ name }) => name).filter((name) => !names.includes(name));
}

function heartbeat(state: State, round: number, now: number): Omit<Heartbeat, "clusterId" | "from"> {
  const { durable, serverUuid } = state;
  const role = state.role as Leader;
  if (durable.config === undefined) throw new Error("bug: a leader without a configuration");
  return {
    type: "heartbeat",
    term: durable.term,
    round,
    config: durable.config,
    electedSet: role.electedSet,
    marker: role.executed ?? role.change?.marker,
    serverUuid,
    receivable: !["draining", "arming"].includes(role.phase),
    open: role.phase === "open",
    knownUuids: knownUuids(state),
    donor: donorOf(state, role, now),
    addresses: addressesOf(state, role, now),
    needed: isNeeded(state, role, now),
    silent: role.silence?.members.length ? role.silence.members : undefined,
    held: now - (state.observedAt ?? -Infinity) < FRESH_MS ? state.received : undefined,
    turn: role.turn,
  };
}

/**
 * Checks whether too few other voters could elect a replacement. A new leader assumes for one election
 * timeout that voters which have not replied are available. A terminating pod reports that it cannot vote
 * seconds before it stops responding, which lets the others extend their promises in time.
 */
function isNeeded(state: State, { electedAt, peers }: Leader, now: number): boolean {
  const isFresh = now - electedAt < state.tuning.electionMinMs;
  const there = otherVoters(state).filter((id) => {
    const peer = peers[id];
    return peer === undefined ? isFresh : peer.canVote && isAlive(state, id, now);
  });
  return there.length < electionQuorum(votersOf(state).length);
}

/**
 * Returns the addresses of this member and of those that responded recently. The address of an unresponsive
 * member may now belong to another pod.
 */
function addressesOf(state: State, { peers }: Leader, now: number): Record<MemberId, string> {
  const { durable, health } = state;
  const heard = Object.values(peers).filter(({ id }) => isAlive(state, id, now));
  const all = [{ id: durable.memberId, health }, ...heard];
  return Object.fromEntries(
    all.flatMap((one) => (one.health?.address ? [[one.id, one.health.address]] : [])),
  );
}

/** A healthy follower can bear the load of a clone better than the leader. */
function donorOf(state: State, { peers }: Leader, now: number): MemberId {
  const { durable } = state;
  const fit = Object.values(peers).filter(
    (peer) =>
      isAlive(state, peer.id, now) &&
      peer.receiving === durable.term &&
      !peer.abstain &&
      peer.health?.serving &&
      durable.config?.voters.includes(peer.id),
  );
  return fit.sort((a, b) => (a.health?.lagMs ?? 0) - (b.health?.lagMs ?? 0))[0]?.id ?? durable.memberId;
}

/**
 * The lease expires when a majority of voters may be free to vote for another member, minus the time for
 * fencing (I7).
 */
export function renewLease(state: State, input: Input): Step {
  const { role } = state;
  if (role.role !== "leader") return unchanged(state);
  const leaseUntil = Math.max(role.leaseUntil, promisedLease(state, role, input.now));
  if (leaseUntil === role.leaseUntil) return unchanged(state);
  const next: State = {
    ...state,
    role: { ...role, leaseUntil },
    deadlines: { ...state.deadlines, lease: leaseEnd(role, leaseUntil, state) },
  };
  return [next, state.writable ? [buildLeaseAction(state, leaseUntil)] : []];
}

/** No other member can be elected in place of the only voter, so its lease need not expire (I7). */
export const isSoleVoter = (state: State): boolean => isVoter(state) && otherVoters(state).length === 0;

export const buildLeaseAction = (state: State, leaseUntil: number): Action => ({
  do: "lease",
  until: isSoleVoter(state) ? Infinity : leaseUntil,
});

/**
 * Until it opens, a leader may wait for a majority for as long as the maximum promise, because it is closed
 * and blocks no candidate. While pods are restarting, the others may need half a second to persist its first
 * heartbeat, and giving up then would block writes for seconds.
 */
export const leaseEnd = (role: Leader, leaseUntil: number, { tuning }: State): number =>
  isClosedToClients(role) ? Math.max(leaseUntil, role.electedAt + longestWaitMs(tuning)) : leaseUntil;
