/**
 * Throttles writes so that a lagging voter can catch up (adr/0038). Applying a transaction costs about as
 * much as writing it, so a replica would hardly gain on a primary under full load.
 */
import { instanceOfMember } from "../../api/kinds/names";
import { countGtid, parseGtidSet } from "../../api/mysql/gtid";
import { isAlive } from "../raft/eligibleMembers";
import { isLossy } from "../raft/lossy";
import { otherVoters } from "../raft/state";
import type { MemberId, State } from "../raft/types";
import { paceAfter, type Pace } from "./pace";

/** Half of the lag at which a rejoining member becomes ready. */
const BEHIND_MS = 500;
/** Without a configured delay, writes are throttled for at most this long after a voter rejoins. */
const BACK_MS = 30_000;

export interface Slowed {
  /** The delay that is added to each commit. */
  readonly delayMs: number;
  readonly instances: readonly string[];
}

export interface CatchUp {
  /** When each voter started receiving from this leader. */
  readonly since: Readonly<Record<MemberId, number>>;
  readonly pace?: Pace;
  /** Undefined if commits are not being delayed. */
  readonly slowed?: Slowed;
}

export const NO_CATCH_UP: CatchUp = { since: {} };

/**
 * `askedMs` is `spec.failover.catchUpDelay`. A voter whose applier has stopped is ignored, because throttling
 * would not help it.
 */
export function catchUpAfter(
  before: CatchUp,
  state: State,
  { now, askedMs }: { readonly now: number; readonly askedMs: number | undefined },
): CatchUp {
  const { role, durable } = state;
  if (role.role !== "leader" || role.phase !== "open") return NO_CATCH_UP;
  const there = otherVoters(state).filter(
    (id) => role.peers[id]?.receiving === durable.term && isAlive(state, id, now),
  );
  const since = Object.fromEntries(there.map((id) => [id, before.since[id] ?? now]));
  const behind = there.filter(
    (id) => role.peers[id]?.health?.serving === true && role.peers[id].health.lagMs > BEHIND_MS,
  );
  if (askedMs !== undefined) return { since, slowed: slowedFor(behind, askedMs) };
  // With `topology: async`, the user has chosen commits that never wait for a replica.
  const back = isLossy(state) ? [] : behind.filter((id) => now - (since[id] ?? now) < BACK_MS);
  if (back.length === 0 || state.observedAt === undefined) return { since };
  const pace = paceAfter(before.pace, {
    at: state.observedAt,
    commits: countGtid(parseGtidSet(state.received)),
  });
  return { since, pace, slowed: slowedFor(back, pace.delayMs) };
}

const slowedFor = (members: readonly MemberId[], delayMs: number): Slowed | undefined =>
  members.length === 0 || delayMs === 0 ? undefined : { delayMs, instances: members.map(instanceOfMember) };
