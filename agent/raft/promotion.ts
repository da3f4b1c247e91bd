/**
 * Promotion runs these phases strictly in sequence (protocol.md, Promotion):
 *
 * 1. Drain the relay log.
 * 2. Arm: enable semi-sync, which must not happen earlier (mysql.md, Semi-sync).
 * 3. Wait until k followers are receiving, or the only one that is needed is about to.
 * 4. Write the barrier and wait for k acknowledgements.
 * 5. Acquire the lease.
 * 6. Open mysqld.
 *
 * Followers re-point on the first heartbeat, during the drain (protocol.md, Re-pointing).
 *
 * The EndpointSlice is written before the leader opens, at the latest after the drain, so that the API server
 * and the node proxies work in parallel. Until it opens, mysqld rejects clients (offline_mode) and no other
 * member serves them (I7).
 */
import { buildLeaseAction, sendHeartbeats } from "./sendHeartbeats";
import { changeMembership } from "./membership";
import { stillAcknowledging } from "./stopAcknowledging";
import { onStop, retire } from "./transfer";
import { containsText, countMissing } from "./logComparison";
import { chain, deadline, isWitness, otherVoters, unchanged, verb } from "./state";
import { isToBeSilent } from "./zones";
import type { Action, Input, Leader, LeaderPhase, MemberId, Peer, State, Step } from "./types";

export function onPromoted(
  state: State,
  ended: "drained" | "armed" | "barrierAcked" | "opened",
  input: Input,
): Step {
  const expected = {
    drained: "draining",
    armed: "arming",
    barrierAcked: "barrier",
    opened: "opening",
  } as const;
  if (state.role.role !== "leader" || state.role.phase !== expected[ended]) return unchanged(state);
  if (ended === "drained") return arm(state);
  if (ended === "armed")
    return chain(
      enter({ ...state, role: { ...state.role, acks: state.durable.config?.k ?? 0 } }, "gathering"),
      (current) => changeMembership(current, input),
      (current) => advance(current, input),
      // Followers that wait for semi-sync are notified immediately only if the barrier needs them.
      (current) =>
        current.role.role === "leader" && current.role.phase === "barrier"
          ? unchanged(current)
          : sendHeartbeats(current, input),
    );
  if (ended === "barrierAcked") return chain(enter(state, "leasing"), (current) => advance(current, input));
  return opened(state, input);
}

/** From this point mysqld may be writable, so it must be fenced before this member takes any other role. */
function arm(state: State): Step {
  const k = state.durable.config?.k ?? 0;
  return chain(enter(state, "arming"), (current) => [
    { ...current, writable: true },
    [verb(current, { verb: "arm", k }), { do: "publish", term: current.durable.term }],
  ]);
}

/**
 * Continues a promotion that is waiting for followers or for the lease. Called after every heartbeat reply.
 */
export function advance(state: State, input: Input): Step {
  const { role } = state;
  if (role.role !== "leader") return unchanged(state);
  const k = state.durable.config?.k ?? 0;
  if (role.acks !== k) return unchanged(state); // A change is in progress (membership.ts).
  const areThere = receivers(state, role) >= k || (k === 1 && oneComes(state, role));
  if (role.phase === "gathering" && areThere && stillAcknowledging(state).length === 0) {
    const { clusterId } = state.durable;
    return chain(enter(state, "barrier"), (current) => [
      current,
      [verb(current, { verb: "barrier", clusterId })],
    ]);
  }
  // I5, I7: open only with the barrier acknowledged and the lease held, and arm the watchdog first.
  if (role.phase === "leasing" && role.leaseUntil > input.now) {
    const actions = (current: State): Action[] => [
      { do: "watchdog", armed: true },
      buildLeaseAction(state, role.leaseUntil),
      verb(current, { verb: "open" }),
    ];
    return chain(enter(state, "opening"), (current) => [
      deadline(current, { lease: role.leaseUntil }),
      actions(current),
    ]);
  }
  return unchanged(state);
}

/** Counts the data voters whose receiver is connected to this leader. Only they can acknowledge (I6). */
function receivers(state: State, role: Leader): number {
  const { term } = state.durable;
  return replicas(state, role).filter(({ receiving }) => receiving === term).length;
}

/** Lists the other data voters that may acknowledge and have responded in this term. */
function replicas(state: State, role: Leader): Peer[] {
  const witnesses = state.durable.config?.witnesses ?? [];
  const able = (id: MemberId): boolean => !witnesses.includes(id) && !isToBeSilent(role, id);
  return otherVoters(state).flatMap((id) => (able(id) ? (role.peers[id] ?? []) : []));
}

/** A follower that is missing at most this many transactions replays them instead of being cloned. */
const LACKS_MAX = 1_000;

/**
 * Checks whether a replica is about to follow and will acknowledge the barrier, which can be written in the
 * meantime. A replica that may need a clone does not count: a waiting commit blocks the donor (mysql.md,
 * Clone), so neither would finish.
 */
function oneComes(state: State, role: Leader): boolean {
  return replicas(state, role).some(
    ({ abstain, received }) =>
      !abstain &&
      received !== "" &&
      containsText(role.electedSet, received) &&
      countMissing(role.electedSet, received) <= LACKS_MAX,
  );
}

function opened(state: State, input: Input): Step {
  const { term } = state.durable;
  const role = state.role as Leader;
  const what = term === 1 ? "PrimaryElected" : role.cause === "transfer" ? "SwitchedOver" : "FailedOver";
  return chain(
    enter({ ...state, failures: 0, promotionFailures: undefined }, "open"),
    (current) => [
      current,
      [
        { do: "publish", term }, // Repeated in case the API server was unavailable.
        {
          do: "announce",
          event: { what, term, reason: term === 1 ? "first election in this cluster" : role.reason },
        },
      ],
    ],
    // The request to stop the cluster may have arrived before this leader opened.
    (current) => (current.intent?.stopped === true ? onStop(current, input) : sendHeartbeats(current, input)),
  );
}

function enter(state: State, phase: LeaderPhase): Step {
  return state.role.role === "leader"
    ? unchanged({ ...state, role: { ...state.role, phase } })
    : unchanged(state);
}

/** A half-finished promotion must accept no clients, so the leader steps down and another member tries. */
export function onPromotionFailed(state: State, reason: string, input: Input): Step {
  return state.role.role === "leader" && !isWitness(state)
    ? retire(state, { cause: "stalled", reason }, input)
    : unchanged(state);
}
