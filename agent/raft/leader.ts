/** The leader: winning an election, handling heartbeat replies, and lease expiry. */
import { instanceOfMember } from "../../api/kinds/names";
import { changeMembership } from "./membership";
import { fullK } from "./eligibleMembers";
import { advance } from "./promotion";
import { computePromisedLease } from "./votePromise";
import { isSoleVoter, sendHeartbeats, leaseEnd, renewLease } from "./sendHeartbeats";
import { isLossy } from "./lossy";
import { learnUuids } from "./serverUuids";
import { chain, deadline, observe, persist, unchanged, verb, votersOf } from "./state";
import { enterTerm } from "./term";
import { handOver, quiesceWhenTurned, retire } from "./transfer";
import type {
  Action,
  Candidate,
  ElectionCause,
  HeartbeatReply,
  Input,
  Leader,
  MemberId,
  Peer,
  State,
  Step,
  Tuning,
} from "./types";

/** A winner with less lag finishes draining before the node proxies route clients to it. */
const PROMPT_MS = 500;

const REASONS: Readonly<Record<ElectionCause, string>> = {
  "leader-silent": "the previous primary stopped responding",
  "mysqld-died": "mysqld exited on the previous primary",
  stalled: "the previous primary could not make progress",
  transfer: "planned switchover",
};

/**
 * A majority has voted for this member. It drains its relay log and immediately sends heartbeats
 * (protocol.md, Promotion).
 */
export function becomeLeader(state: State, { standing, cause, since }: Candidate, input: Input): Step {
  const { term, config } = state.durable;
  const role: Leader = {
    role: "leader",
    phase: "draining",
    electedSet: standing?.received ?? "",
    electedAt: input.now,
    electionStartedAt: since,
    round: 0,
    rounds: [],
    leaseUntil: -Infinity,
    peers: {},
    markers: 0,
    marking: 0,
    excluding: [],
    everExcluded: [],
    excluded: [],
    admitting: [],
    failures: 0,
    givenUp: 0,
    reason: REASONS[cause],
    cause,
  };
  const stamped = config === undefined ? undefined : { ...config, term, k: fullK(config) };
  return chain(
    [state, [verb(state, { verb: "drain" })]], // The drain creates no new transactions.
    // The tail starts here: until this member follows another leader, its writes may exist on no other
    // member.
    (current) =>
      persist(current, { ledTerm: term, tail: true, lossy: isLossy(current) || undefined, config: stamped }),
    (current) => [
      {
        ...deadline(current, {
          election: undefined,
          recover: undefined,
          lease: leaseEnd(role, -Infinity, current),
        }),
        role,
        preVotes: [],
        ballot: undefined,
      },
      [],
    ],
    (current) => sendHeartbeats(current, input),
    (current) => [current, publishSoon(current)],
  );
}

/**
 * The API server and the node proxies take about as long as the promotion, so they work in parallel with it.
 * This is skipped before a long drain, when rejected logins would use the CPU that the applier needs.
 */
const publishSoon = ({ health, durable: { term } }: State): Action[] =>
  health.lagMs <= PROMPT_MS ? [{ do: "publish", term }] : [];

export function onHeartbeatReply(state: State, reply: HeartbeatReply, input: Input): Step {
  const { role, durable } = state;
  if (reply.term > durable.term) return onHigherTerm(state, reply, input);
  if (role.role !== "leader" || reply.term < durable.term) return unchanged(state);
  // A later reply has already arrived.
  if (reply.round < (role.peers[reply.from]?.round ?? 0)) return unchanged(state);
  const peers = { ...role.peers, [reply.from]: peerOf(role, reply, state.tuning) };
  const heard: State = { ...state, role: { ...role, peers } };
  // A non-voter may be replying to a heartbeat that was addressed to its instance's previous volume.
  const next = votersOf(state).includes(reply.from) ? heard : observe(heard, reply.from, reply.dataless);
  return chain(
    learnUuids(next, reply.serverUuids),
    (current) => renewLease(current, input),
    (current) => changeMembership(current, input),
    (current) => advance(current, input),
    (current) => quiesceWhenTurned(current, input),
    (current) => handOver(current, input),
  );
}

/** Updates the leader's view of a member from its reply in this term. */
function peerOf(leader: Leader, reply: HeartbeatReply, tuning: Tuning): Peer {
  const { rounds, peers } = leader;
  const { from: id, round, receiving, term } = reply;
  const sentAt = rounds.find((one) => one.round === round)?.sentAt ?? -Infinity;
  const { answeredAt = -Infinity, followedAt = -Infinity, leaseUntil = -Infinity } = peers[id] ?? {};
  return {
    id,
    round,
    answeredAt: Math.max(sentAt, answeredAt),
    leaseUntil: Math.max(computePromisedLease(leader, reply, tuning), leaseUntil),
    receiving,
    via: reply.via,
    received: reply.received,
    abstain: reply.abstain,
    canVote: reply.canVote,
    health: reply.health,
    configTerm: reply.configTerm,
    configVersion: reply.configVersion,
    acknowledging: reply.acknowledging,
    followedAt: receiving === term ? Math.max(sentAt, followedAt) : followedAt,
  };
}

/**
 * A higher term counts only if it comes from a voter or from a member in the intent, which could not follow a
 * leader with a lower term. An unknown member must not depose a leader.
 */
function onHigherTerm(state: State, reply: HeartbeatReply, input: Input): Step {
  const known = votersOf(state).includes(reply.from) || isWanted(state, reply.from);
  return state.role.role === "leader" && known ? enterTerm(state, reply.term, input) : unchanged(state);
}

const isWanted = ({ observers, intent }: State, id: MemberId): boolean =>
  observers.some((one) => one.id === id) &&
  (intent?.members.some(({ name }) => name === instanceOfMember(id)) ?? false);

/**
 * When the lease expires, the leader steps down, stops sending heartbeats and never leads in this term again.
 */
export function onLeaseEnd(state: State, input: Input): Step {
  const { role } = state;
  if (role.role !== "leader") return unchanged(deadline(state, { lease: undefined }));
  const end = leaseEnd(role, role.leaseUntil, state);
  if (input.now < end) return unchanged(deadline(state, { lease: end }));
  if (isSoleVoter(state)) return renewLease(state, input);
  return retire(
    state,
    { cause: "stalled", reason: "a majority of voters did not respond to heartbeats in time" },
    input,
  );
}
