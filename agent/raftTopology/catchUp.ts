/**
 * Writers are slowed for a voter that is behind (adr/0038). To apply a transaction costs about as much as to
 * write it, so beside a primary at full load it would hardly gain. Pure.
 */
import { instanceOfMember } from "../../api/kinds/names";
import { countGtid, parseGtidSet } from "../../api/mysql/gtid";
import { isAlive } from "../raft/eligibleMembers";
import { isLossy } from "../raft/lossy";
import { otherVoters } from "../raft/state";
import type { MemberId, State } from "../raft/types";
import { paceAfter, type Pace } from "./pace";

/** Half of the lag with which a member that has come back is ready. */
const BEHIND_MS = 500;
/** Unless asked, writers yield for so long after a voter has come back. */
const BACK_MS = 30_000;

export interface Slowed {
  /** That each commit waits. */
  readonly delayMs: number;
  readonly instances: readonly string[];
}

export interface CatchUp {
  /** Since when each voter receives from this leader. */
  readonly since: Readonly<Record<MemberId, number>>;
  readonly pace?: Pace;
  /** Undefined: commits wait for nobody's sake. */
  readonly slowed?: Slowed;
}

export const NO_CATCH_UP: CatchUp = { since: {} };

/**
 * `askedMs`: `spec.failover.catchUpDelay`. Not for a voter whose applier stands still: it would not help.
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
  // Who chooses `topology: async` wants commits that wait for no replica.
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
