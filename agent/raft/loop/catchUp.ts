/**
 * Throttles writes so that a lagging voter can catch up (adr/0038). Applying a transaction costs about as
 * much as writing it, so a replica would hardly gain on a primary under full load.
 */
import { getInstanceName } from "../../../api/kinds/names";
import { countGtids, parseGtidSet } from "../../../api/mysql/gtid";
import { isMemberResponsive } from "../core/eligibleMembers";
import { isAsyncCluster } from "../core/lossy";
import { listOtherVoters } from "../core/state";
import type { MemberId, RaftState } from "../core/types";
import { adjustCommitThrottle, type CommitThrottle } from "./commitThrottle";

/** Half of the lag at which a rejoining member becomes ready. */
const THROTTLE_ABOVE_LAG_MS = 500;
/** Without a configured delay, writes are throttled for at most this long after a voter rejoins. */
const MAX_AUTO_THROTTLE_MS = 30_000;

export interface ActiveWriteThrottle {
  readonly delayMs: number;
  readonly instances: readonly string[];
}

export interface CatchUpThrottleState {
  /** When each voter started receiving from this leader. */
  readonly receivingSince: Readonly<Record<MemberId, number>>;
  readonly commitThrottle?: CommitThrottle;
  /** Undefined if commits are not being delayed. */
  readonly activeThrottle?: ActiveWriteThrottle;
}

export const NO_CATCH_UP_THROTTLE: CatchUpThrottleState = { receivingSince: {} };

/**
 * `configuredDelayMs` is `spec.failover.catchUpDelay`. A voter whose applier has stopped is ignored, because
 * throttling would not help it.
 */
export function updateCatchUpThrottle(
  before: CatchUpThrottleState,
  state: RaftState,
  { now, configuredDelayMs }: { readonly now: number; readonly configuredDelayMs: number | undefined },
): CatchUpThrottleState {
  const { role, durable } = state;
  if (role.role !== "leader" || role.phase !== "open") return NO_CATCH_UP_THROTTLE;
  const following = listOtherVoters(state).filter(
    (id) => role.peers[id]?.receivingTerm === durable.term && isMemberResponsive(state, id, now),
  );
  const receivingSince = Object.fromEntries(following.map((id) => [id, before.receivingSince[id] ?? now]));
  const behind = following.filter(
    (id) => role.peers[id]?.health?.serving === true && role.peers[id].health.lagMs > THROTTLE_ABOVE_LAG_MS,
  );
  if (configuredDelayMs !== undefined)
    return { receivingSince, activeThrottle: buildThrottle(behind, configuredDelayMs) };
  // With `topology: async`, the user has chosen commits that never wait for a replica.
  const rejoined = isAsyncCluster(state)
    ? []
    : behind.filter((id) => now - (receivingSince[id] ?? now) < MAX_AUTO_THROTTLE_MS);
  if (rejoined.length === 0 || state.observedAt === undefined) return { receivingSince };
  const commitThrottle = adjustCommitThrottle(before.commitThrottle, {
    sampledAt: state.observedAt,
    commits: countGtids(parseGtidSet(state.received)),
  });
  return { receivingSince, commitThrottle, activeThrottle: buildThrottle(rejoined, commitThrottle.delayMs) };
}

const buildThrottle = (members: readonly MemberId[], delayMs: number): ActiveWriteThrottle | undefined =>
  members.length === 0 || delayMs === 0 ? undefined : { delayMs, instances: members.map(getInstanceName) };
