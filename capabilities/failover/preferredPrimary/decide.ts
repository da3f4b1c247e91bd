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
  /** The instance's health problem, if any. */
  readonly lacks: string | undefined;
  /** When the pod last became Ready, in Unix ms. Undefined if it is not Ready. */
  readonly readySinceMs: number | undefined;
}

export interface PreferredPrimaryInput {
  /** The voters, excluding the witness. */
  readonly voters: readonly WeightedVoter[];
  /** The writable primary. */
  readonly leader: string | undefined;
  /** The failover or switchover that elected the primary. */
  readonly last: Pick<FailoverRecord, "at" | "from" | "reason"> | undefined;
  /** A `waitsFor` phrase for other work on the cluster. */
  readonly busy: string | undefined;
  readonly nowMs: number;
}

export type PreferredPrimaryStep =
  | { readonly do: "nothing" }
  | { readonly do: "wait"; readonly to: string; readonly waitsFor: string; readonly againMs?: number }
  | { readonly do: "handOver"; readonly to: string };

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
  const { voters, leader, last, busy, nowMs } = input;
  const leading = voters.find(({ name }) => name === leader);
  const preferred = leading && findPreferredPrimary(voters, leading.name);
  if (!leading || !preferred) return { do: "nothing" };
  const to = preferred.name;
  if (busy !== undefined) return { do: "wait", to, waitsFor: busy };
  const unhealthy = voters.find(
    ({ lacks, readySinceMs }) => lacks !== undefined || readySinceMs === undefined,
  );
  if (unhealthy)
    return {
      do: "wait",
      to,
      waitsFor: `${unhealthy.name} to become healthy (${unhealthy.lacks ?? "pod is not ready"})`,
    };
  const isLost = last?.from === to && last.reason !== "transfer" && last.reason !== "restart";
  const delayMs = isLost
    ? FAILBACK_COOLDOWN_MS
    : leading.weight === 0
      ? ZERO_WEIGHT_DELAY_MS
      : STABILITY_PERIOD_MS;
  const readyMs = voters.map(
    ({ readySinceMs = nowMs }) => readySinceMs + Math.min(delayMs, STABILITY_PERIOD_MS),
  );
  const dueMs = Math.max(...readyMs, last === undefined ? 0 : Date.parse(last.at) + delayMs);
  if (nowMs >= dueMs) return { do: "handOver", to };
  const waitsFor = `all instances to stay healthy until ${new Date(dueMs).toISOString().slice(0, 19)}Z`;
  return { do: "wait", to, waitsFor, againMs: dueMs - nowMs };
}
