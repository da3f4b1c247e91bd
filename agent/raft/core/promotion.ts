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
import { reconcileMembership } from "./membership";
import { listUnconfirmedRemovals } from "./stopAcknowledging";
import { onClusterStopping, stepDownAndTransferLeadership } from "./transfer";
import { containsGtidText, countMissingGtids } from "./logComparison";
import {
  chainSteps,
  withDeadlines,
  isWitness,
  listOtherVoters,
  withoutActions,
  startMysqldAction,
} from "./state";
import { mustNotAcknowledge } from "./zones";
import type {
  RaftAction,
  RaftStepInput,
  LeaderRole,
  LeaderPhase,
  MemberId,
  PeerProgress,
  RaftState,
  RaftStepResult,
} from "./types";

/** A winner with less lag finishes draining before the node proxies route clients to it. */
const MAX_LAG_FOR_EARLY_PUBLISH_MS = 500;

/**
 * Until now, mysqld served readers, and would have given the primary's clients stale rows (I7). A long drain is not
 * published, because rejected logins would use the CPU that the applier needs.
 */
export function onClosedForDrain(state: RaftState): RaftStepResult {
  const { role, health, durable } = state;
  const isDraining = role.role === "leader" && role.phase === "draining";
  return isDraining && health.lagMs <= MAX_LAG_FOR_EARLY_PUBLISH_MS
    ? [state, [{ do: "publish", term: durable.term }]]
    : withoutActions(state);
}

export function onPromotionStepDone(
  state: RaftState,
  result: "drained" | "armed" | "barrierAcked" | "opened",
  input: RaftStepInput,
): RaftStepResult {
  const expected = {
    drained: "draining",
    armed: "arming",
    barrierAcked: "barrier",
    opened: "opening",
  } as const;
  if (state.role.role !== "leader" || state.role.phase !== expected[result]) return withoutActions(state);
  if (result === "drained") return arm(state);
  if (result === "armed")
    return chainSteps(
      enterPhase(
        { ...state, role: { ...state.role, requiredAcks: state.durable.config?.k ?? 0 } },
        "gathering",
      ),
      (current) => reconcileMembership(current, input),
      (current) => advancePromotion(current, input),
      // Followers that wait for semi-sync are notified immediately only if the barrier needs them.
      (current) =>
        current.role.role === "leader" && current.role.phase === "barrier"
          ? withoutActions(current)
          : sendHeartbeats(current, input),
    );
  if (result === "barrierAcked")
    return chainSteps(enterPhase(state, "leasing"), (current) => advancePromotion(current, input));
  return onOpened(state, input);
}

/** From this point mysqld may be writable, so it must be fenced before this member takes any other role. */
function arm(state: RaftState): RaftStepResult {
  const requiredAcks = state.durable.config?.k ?? 0;
  return chainSteps(enterPhase(state, "arming"), (current) => [
    { ...current, writable: true },
    [
      startMysqldAction(current, { name: "arm", requiredAcks }),
      { do: "publish", term: current.durable.term },
    ],
  ]);
}

/**
 * Continues a promotion that is waiting for followers or for the lease. Called after every heartbeat reply.
 */
export function advancePromotion(state: RaftState, input: RaftStepInput): RaftStepResult {
  const { role } = state;
  if (role.role !== "leader") return withoutActions(state);
  const k = state.durable.config?.k ?? 0;
  if (role.requiredAcks !== k) return withoutActions(state); // A change is in progress (membership.ts).
  const hasEnoughFollowers =
    countReceivingVoters(state, role) >= k || (k === 1 && isFollowerImminent(state, role));
  if (role.phase === "gathering" && hasEnoughFollowers && listUnconfirmedRemovals(state).length === 0) {
    const { clusterId } = state.durable;
    return chainSteps(enterPhase(state, "barrier"), (current) => [
      current,
      [startMysqldAction(current, { name: "barrier", clusterId })],
    ]);
  }
  // I5, I7: open only with the barrier acknowledged and the lease held, and arm the watchdog first.
  if (role.phase === "leasing" && role.leaseUntil > input.now) {
    const actions = (current: RaftState): RaftAction[] => [
      { do: "watchdog", armed: true },
      buildLeaseAction(state, role.leaseUntil),
      startMysqldAction(current, { name: "open" }),
    ];
    return chainSteps(enterPhase(state, "opening"), (current) => [
      withDeadlines(current, { lease: role.leaseUntil }),
      actions(current),
    ]);
  }
  return withoutActions(state);
}

/** Counts the data voters whose receiver is connected to this leader. Only they can acknowledge (I6). */
function countReceivingVoters(state: RaftState, role: LeaderRole): number {
  const { term } = state.durable;
  return listAcknowledgingPeers(state, role).filter(({ receivingTerm }) => receivingTerm === term).length;
}

/** Lists the other data voters that may acknowledge and have responded in this term. */
function listAcknowledgingPeers(state: RaftState, role: LeaderRole): PeerProgress[] {
  const witnesses = state.durable.config?.witnesses ?? [];
  const mayAcknowledge = (id: MemberId): boolean => !witnesses.includes(id) && !mustNotAcknowledge(role, id);
  return listOtherVoters(state).flatMap((id) => (mayAcknowledge(id) ? (role.peers[id] ?? []) : []));
}

/** A follower that is missing at most this many transactions replays them instead of being cloned. */
const MAX_MISSING_TRANSACTIONS = 1_000;

/**
 * Checks whether a replica is about to follow and will acknowledge the barrier, which can be written in the
 * meantime. A replica that may need a clone does not count: a waiting commit blocks the donor (mysql.md,
 * Clone), so neither would finish.
 */
function isFollowerImminent(state: RaftState, role: LeaderRole): boolean {
  return listAcknowledgingPeers(state, role).some(
    ({ abstain, received }) =>
      !abstain &&
      received !== "" &&
      containsGtidText(role.electedSet, received) &&
      countMissingGtids(role.electedSet, received) <= MAX_MISSING_TRANSACTIONS,
  );
}

function onOpened(state: RaftState, input: RaftStepInput): RaftStepResult {
  const { term } = state.durable;
  const role = state.role as LeaderRole;
  const type = term === 1 ? "PrimaryElected" : role.cause === "transfer" ? "SwitchedOver" : "FailedOver";
  return chainSteps(
    enterPhase({ ...state, failures: 0, promotionFailures: undefined }, "open"),
    (current) => [
      current,
      [
        { do: "publish", term }, // Repeated in case the API server was unavailable.
        {
          do: "announce",
          event: { type, term, reason: term === 1 ? "first election in this cluster" : role.reason },
        },
      ],
    ],
    // The request to stop the cluster may have arrived before this leader opened.
    (current) =>
      current.intent?.stopped === true ? onClusterStopping(current, input) : sendHeartbeats(current, input),
  );
}

function enterPhase(state: RaftState, phase: LeaderPhase): RaftStepResult {
  return withoutActions(state.role.role === "leader" ? { ...state, role: { ...state.role, phase } } : state);
}

/** A half-finished promotion must accept no clients, so the leader steps down and another member tries. */
export function onPromotionFailed(state: RaftState, reason: string, input: RaftStepInput): RaftStepResult {
  return state.role.role === "leader" && !isWitness(state)
    ? stepDownAndTransferLeadership(state, { cause: "stalled", reason }, input)
    : withoutActions(state);
}
