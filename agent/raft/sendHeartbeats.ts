/** Heartbeats to all members, and the lease that their answers give. */
import { instanceOfMember } from "../../api/kinds/names";
import { electionQuorum } from "../../api/plan/quorum";
import { isAlive } from "./eligibleMembers";
import { hasUuids, knownUuids, uuidsAt } from "./serverUuids";
import { chain, envelope, isClosedToClients, otherVoters, recipients, unchanged, votersOf } from "./state";
import type { Action, Heartbeat, Input, Leader, MemberId, State, Step } from "./types";
import { longestWaitMs, promisedLease } from "./votePromise";
import { silenceAt } from "./zones";

/** Rounds whose sending time is kept: an answer to an older one proves nothing useful. */
const ROUNDS_KEPT = 64;

/** What mysqld held longer ago is out of date. */
const FRESH_MS = 1_000;

/**
 * Writers wait while a hand-over waits for its successor to hold everything, so the next round comes soon.
 */
const ASK_MS = 50;

/** One round of heartbeats; sets the time of the next. */
export function sendHeartbeats(state: State, input: Input): Step {
  const { role } = state;
  if (role.role !== "leader") return unchanged(state);
  const round = role.round + 1;
  const rounds = [...role.rounds.slice(1 - ROUNDS_KEPT), { round, sentAt: input.now }];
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
  return chain([next, [...sends, ...calls]], (now) => renewLease(now, input));
}

const heartbeatIntervalMs = ({ executed }: Leader, { tuning }: State): number =>
  executed === undefined ? tuning.heartbeatMs : Math.min(tuning.heartbeatMs, ASK_MS);

/**
 * Wanted members whose ids are not known: new ones, or ones that were away when they left the configuration.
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
 * Counts the members that answer and could vote; a new leader has an election timeout to hear them. A pod
 * that ends says so seconds before it falls silent: only then do the others promise more time early enough.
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
 * Addresses of this member and of those that answered lately: another pod may have the address of one that is
 * gone.
 */
function addressesOf(state: State, { peers }: Leader, now: number): Record<MemberId, string> {
  const { durable, health } = state;
  const heard = Object.values(peers).filter(({ id }) => isAlive(state, id, now));
  const all = [{ id: durable.memberId, health }, ...heard];
  return Object.fromEntries(
    all.flatMap((one) => (one.health?.address ? [[one.id, one.health.address]] : [])),
  );
}

/** A healthy follower carries a clone's load better than the leader. */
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
 * The lease ends when a majority of the voters may be free to vote for another, less the time a fence takes
 * (I7).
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
  return [next, state.writable ? [{ do: "lease", until: leaseUntil }] : []];
}

/**
 * Until it opens, a leader may wait for a majority as long as any member waits: it is closed, and hinders no
 * candidate. While pods end and start, its first heartbeat may take half a second to reach the others' disks;
 * giving up then would cost writers seconds.
 */
export const leaseEnd = (role: Leader, leaseUntil: number, { tuning }: State): number =>
  isClosedToClients(role) ? Math.max(leaseUntil, role.electedAt + longestWaitMs(tuning)) : leaseUntil;
