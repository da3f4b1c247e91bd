/**
 * Promotion, in this order (protocol.md, Promotion): drain → arm (semi-sync on, only now: mysql.md,
 * Semi-sync) → k followers receive, or the one that is needed is about to → barrier, acknowledged by k →
 * lease → open. Each phase starts when the one before has ended. Followers re-point from the first heartbeat
 * on, during the drain (protocol.md, Re-pointing).
 *
 * The slice is written before the leader opens, at the latest when the drain is over, so that the API server
 * and the nodes' proxies work in parallel. Until then mysqld itself refuses clients (offline_mode), and no
 * other member serves (I7).
 */
import { sendHeartbeats } from "./sendHeartbeats";
import { changeMembership } from "./membership";
import { stillAcknowledging } from "./stopAcknowledging";
import { onStop, retire } from "./transfer";
import { containsText, countMissing } from "./logComparison";
import { chain, deadline, isWitness, otherVoters, unchanged, verb } from "./state";
import { isToBeSilent } from "./zones";
import type { Action, Input, Leader, LeaderPhase, MemberId, Peer, State, Step } from "./types";

/** A verb of the promotion has ended well. */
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
      (now) => changeMembership(now, input),
      (now) => advance(now, input),
      // Those that wait for semi-sync to be on hear it at once only where they are needed.
      (now) =>
        now.role.role === "leader" && now.role.phase === "barrier"
          ? unchanged(now)
          : sendHeartbeats(now, input),
    );
  if (ended === "barrierAcked") return chain(enter(state, "leasing"), (now) => advance(now, input));
  return opened(state, input);
}

/** From here on mysqld may be writable: it is fenced before this member does anything else. */
function arm(state: State): Step {
  const k = state.durable.config?.k ?? 0;
  return chain(enter(state, "arming"), (now) => [
    { ...now, writable: true },
    [verb(now, { verb: "arm", k }), { do: "publish", term: now.durable.term }],
  ]);
}

/** What waits for followers or for the lease, looked at after every answer. */
export function advance(state: State, input: Input): Step {
  const { role } = state;
  if (role.role !== "leader") return unchanged(state);
  const k = state.durable.config?.k ?? 0;
  if (role.acks !== k) return unchanged(state); // A change is under way (membership.ts).
  const areThere = receivers(state, role) >= k || (k === 1 && oneComes(state, role));
  if (role.phase === "gathering" && areThere && stillAcknowledging(state).length === 0) {
    const { clusterId } = state.durable;
    return chain(enter(state, "barrier"), (now) => [now, [verb(now, { verb: "barrier", clusterId })]]);
  }
  // I5, I7: open only with the barrier acknowledged and the lease held; the watchdog is in force before.
  if (role.phase === "leasing" && role.leaseUntil > input.now) {
    const actions = (now: State): Action[] => [
      { do: "watchdog", armed: true },
      { do: "lease", until: role.leaseUntil },
      verb(now, { verb: "open" }),
    ];
    return chain(enter(state, "opening"), (now) => [deadline(now, { lease: role.leaseUntil }), actions(now)]);
  }
  return unchanged(state);
}

/** Data voters whose receiver is connected to this leader: only they can acknowledge (I6). */
function receivers(state: State, role: Leader): number {
  const { term } = state.durable;
  return replicas(state, role).filter(({ receiving }) => receiving === term).length;
}

/** Other data voters that may acknowledge and have answered in this term. */
function replicas(state: State, role: Leader): Peer[] {
  const witnesses = state.durable.config?.witnesses ?? [];
  const able = (id: MemberId): boolean => !witnesses.includes(id) && !isToBeSilent(role, id);
  return otherVoters(state).flatMap((id) => (able(id) ? (role.peers[id] ?? []) : []));
}

/** The most transactions that a follower may lack and still be replayed, not cloned. */
const LACKS_MAX = 1_000;

/**
 * A replica is about to follow this leader and will acknowledge the barrier, which can be written meanwhile.
 * Not one that might have to be cloned: a waiting commit blocks its donor (mysql.md, Clone), and neither
 * would end.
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
    (now) => [
      now,
      [
        { do: "publish", term }, // Again, in case the API server was away the first time.
        {
          do: "announce",
          event: { what, term, reason: term === 1 ? "the first of this cluster" : role.reason },
        },
      ],
    ],
    // The cluster was told to stop before this leader was open.
    (now) => (now.intent?.stopped === true ? onStop(now, input) : sendHeartbeats(now, input)),
  );
}

function enter(state: State, phase: LeaderPhase): Step {
  return state.role.role === "leader"
    ? unchanged({ ...state, role: { ...state.role, phase } })
    : unchanged(state);
}

/** A verb of the promotion failed: a half-finished promotion lets no client in, and another member tries. */
export function onPromotionFailed(state: State, reason: string, input: Input): Step {
  return state.role.role === "leader" && !isWitness(state)
    ? retire(state, { cause: "stalled", reason }, input)
    : unchanged(state);
}
