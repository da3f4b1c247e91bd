/**
 * Derives the election timing from the two settings that a user controls (protocol.md, Election).
 *
 * A follower becomes a candidate after a random period of 0.6 to 1.2 times the election timeout without a
 * heartbeat. The lease must expire, and fencing must finish, before the shortest such period: `leaseMs +
 * FENCE_BUDGET_MS < electionMinMs` (I7).
 */
import type { RaftTimingSettings } from "../../../api/wire/intent";
import { computeBackoffMs } from "../../../utils/backoff";
import type { ElectionTuning } from "./types";

/**
 * The time allowed for offline_mode and KILL, followed by SIGKILL. This takes 45 ms at 0.5 GB (mysql.md,
 * Failover time), and the rest is margin.
 */
export const FENCE_BUDGET_MS = 100;

/** The arguments come from `spec.failover`. */
export function computeElectionTuning(
  { heartbeatMs, electionTimeoutMs }: RaftTimingSettings,
  autoFailover: boolean,
): ElectionTuning {
  const electionMinMs = Math.round(electionTimeoutMs * 0.6);
  const electionMaxMs = Math.round(electionTimeoutMs * 1.2);
  return {
    heartbeatMs,
    electionMinMs,
    electionMaxMs,
    leaseMs: electionMinMs - FENCE_BUDGET_MS - 1,
    autoFailover,
  };
}

/** Maps `chance`, which is in [0, 1), to the range of election timeouts. */
export function pickElectionTimeoutMs(
  { electionMinMs, electionMaxMs }: ElectionTuning,
  chance: number,
): number {
  return electionMinMs + Math.floor(chance * (electionMaxMs - electionMinMs));
}

export function computeActionRetryDelayMs(failures: number): number {
  return computeBackoffMs({ initialMs: 200, maxMs: 10_000 }, failures);
}
