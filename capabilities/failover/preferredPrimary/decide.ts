/**
 * Decides when to switch back to the preferred primary (`overrides[].weight`). All voters must have been
 * healthy for a while, and the wait is longer if the preferred instance recently failed as the primary.
 */
import type { FailoverRecord } from "../../../api/wire/memberStatus";

/** Long enough for a crash loop to become visible. */
const STABILITY_PERIOD_MS = 600_000;
/** Applies after the preferred instance failed as the primary, which limits failbacks to one per hour. */
const FAILBACK_COOLDOWN_MS = 3_600_000;
/** An instance with weight 0 is the primary only as a last resort. */
const ZERO_WEIGHT_DELAY_MS = 60_000;

export interface WeightedVoter {
  readonly name: string;
  readonly weight: number;
  readonly healthProblem: string | undefined;
  /** When the pod last became Ready, in Unix ms. Undefined if it is not Ready. */
  readonly readySinceMs: number | undefined;
}

export interface PreferredPrimaryInput {
  /** The voters, excluding the witness. */
  readonly voters: readonly WeightedVoter[];
  /** The writable primary. */
  readonly leader: string | undefined;
  /** The failover or switchover that elected the primary. */
  readonly lastFailover: Pick<FailoverRecord, "at" | "from" | "reason"> | undefined;
  /** A `waitsFor` phrase for other work on the cluster. */
  readonly blockingActivity: string | undefined;
  readonly nowMs: number;
}

export type PreferredPrimaryStep =
  | { readonly action: "nothing" }
  | {
      readonly action: "wait";
      readonly target: string;
      readonly waitsFor: string;
      readonly requeueAfterMs?: number;
    }
  | { readonly action: "switchover"; readonly target: string };

/** Returns undefined if the current primary has the highest weight, so that a tie causes no switchover. */
export function findPreferredPrimary(
  voters: readonly WeightedVoter[],
  leader: string,
): WeightedVoter | undefined {
  const maxWeight = Math.max(...voters.map(({ weight }) => weight));
  const heaviest = voters.filter(({ weight }) => weight === maxWeight);
  return heaviest.some(({ name }) => name === leader) ? undefined : heaviest[0];
}

export function decidePreferredPrimaryStep(input: PreferredPrimaryInput): PreferredPrimaryStep {
  const { voters, leader, lastFailover, blockingActivity, nowMs } = input;
  const currentPrimary = voters.find(({ name }) => name === leader);
  const preferred = currentPrimary && findPreferredPrimary(voters, currentPrimary.name);
  if (!currentPrimary || !preferred) return { action: "nothing" };
  const target = preferred.name;
  if (blockingActivity !== undefined) return { action: "wait", target, waitsFor: blockingActivity };
  const unhealthy = voters.find(
    ({ healthProblem, readySinceMs }) => healthProblem !== undefined || readySinceMs === undefined,
  );
  if (unhealthy)
    return {
      action: "wait",
      target,
      waitsFor: `${unhealthy.name} to become healthy (${unhealthy.healthProblem ?? "pod is not ready"})`,
    };
  const isLost =
    lastFailover?.from === target && lastFailover.reason !== "transfer" && lastFailover.reason !== "restart";
  const delayMs = isLost
    ? FAILBACK_COOLDOWN_MS
    : currentPrimary.weight === 0
      ? ZERO_WEIGHT_DELAY_MS
      : STABILITY_PERIOD_MS;
  const readyMs = voters.map(
    ({ readySinceMs = nowMs }) => readySinceMs + Math.min(delayMs, STABILITY_PERIOD_MS),
  );
  const dueMs = Math.max(...readyMs, lastFailover === undefined ? 0 : Date.parse(lastFailover.at) + delayMs);
  if (nowMs >= dueMs) return { action: "switchover", target };
  const waitsFor = `all instances to stay healthy until ${new Date(dueMs).toISOString().slice(0, 19)}Z`;
  return { action: "wait", target, waitsFor, requeueAfterMs: dueMs - nowMs };
}
