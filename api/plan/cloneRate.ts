/**
 * Adapts the bandwidth limit of a clone to the cluster's headroom. Agents and backup Jobs both use this
 * controller (docs/adr/0110). Rates are in MiB/s. Pure.
 */
import type { MemberStatus } from "../wire/memberStatus";

export const CLONE_RATE_INTERVAL_MS = 1_000;

/** The effect of a new limit shows in MySQL's rate after two or three seconds (mysql.md, Clone). */
const SAMPLES_PER_STEP = 4;
/**
 * MySQL adds threads if a clone is below its limit after about five seconds. They would stay after a decrease and
 * lengthen the disk's queue, so the first increase comes later than that.
 */
const WARM_UP_SAMPLES = 8;
/** Large steps find the capacity with little time at saturation. */
const INCREASE_FACTOR = 3;
/** A clone that reaches less than this share of its limit is bound by the hardware. */
const REACHED_SHARE = 0.75;
const DECREASE_FACTOR = { whenSaturated: 0.8, whenSlower: 0.7 } as const;
/** A replica's disk delays its readers and its applier, but commits only through the acknowledgements. */
const REPLICA_FSYNC_WEIGHT = 0.5;
/** The tolerated latency, compared with that at the minimum limit. The margin covers the noise of few probes. */
const LATENCY_TOLERANCE = { factor: 1.25, marginMs: 5 } as const;
/** A commit or fsync that takes this long is acted on at once. */
const STALL_MS = { withClients: 250, whenIdle: 1_000 } as const;
const MAX_LAG_MS = 2_000;
/** The pause before the next increase. It grows after each failed attempt, because clients pay for those. */
const PAUSE_STEPS = { first: 3, factor: 3, factorAtCapacity: 40, max: 300 } as const;

export type MemberLoadReport = Pick<MemberStatus, "load" | "lagMs" | "writeProbe"> & {
  readonly role?: MemberStatus["role"];
};

export interface CloneRateSample {
  /** The rate during the last second. Absent without the Performance Schema. */
  readonly mibPerS: number | undefined;
  /** The reports of the donor and then, if it is another member, the primary. Undefined stands for no response. */
  readonly members: readonly (MemberLoadReport | undefined)[];
}

export interface CloneRateState {
  readonly minimum: number;
  /** 0 means unlimited. */
  readonly limit: number;
  /** The leader has not accepted writes since the clone started, and may be waiting for it. */
  readonly isUrgent: boolean;
  /** The number of samples in which data was arriving. */
  readonly copyingSamples: number;
  /** The measurements of the current step. */
  readonly samples: readonly { readonly mibPerS: number; readonly latencyMs: number }[];
  /** The latency at the minimum limit. */
  readonly baselineMs?: number;
  /** Whether the mean latency of the previous step was too high. */
  readonly hadSlowSecond?: boolean;
  readonly remainingPauseSteps: number;
  readonly nextPauseSteps: number;
}

export const createCloneRateState = (minimum: number, isUrgent = false): CloneRateState => ({
  minimum,
  limit: isUrgent ? 0 : minimum,
  isUrgent,
  copyingSamples: 0,
  samples: [],
  remainingPauseSteps: 0,
  nextPauseSteps: PAUSE_STEPS.first,
});

/** Call this before the clone starts, and then at each CLONE_RATE_INTERVAL_MS. */
export function updateCloneRate(state: CloneRateState, sample: CloneRateSample): CloneRateState {
  const isUrgent = state.isUrgent && sample.members.at(-1)?.role !== "primary";
  const next = { ...state, isUrgent, copyingSamples: state.copyingSamples + (sample.mibPerS ? 1 : 0) };
  return isUrgent ? next : applySample(next, sample);
}

function applySample(state: CloneRateState, { mibPerS, members }: CloneRateSample): CloneRateState {
  const { minimum, limit } = state;
  const [donor, primary] = [members[0]?.load, members.at(-1)?.load];
  if (!donor || !primary || members.some(isOverloaded)) return decreaseLimit(state, minimum);
  if (donor.isIdle && primary.isIdle) return { ...state, limit: 0, samples: [] };
  if (limit === 0 || donor.fsyncMs === undefined || mibPerS === undefined)
    return decreaseLimit(state, minimum);
  const weight = members.length > 1 ? REPLICA_FSYNC_WEIGHT : 1;
  const samples = [
    ...state.samples,
    { mibPerS, latencyMs: weight * donor.fsyncMs + (primary.ackWaitMs ?? 0) },
  ];
  const next = { ...state, samples: samples.slice(-SAMPLES_PER_STEP) };
  return isStepComplete(next) ? finishStep(next) : next;
}

const isStepComplete = ({ samples, copyingSamples }: CloneRateState): boolean =>
  samples.length === SAMPLES_PER_STEP && copyingSamples >= WARM_UP_SAMPLES;

const isOverloaded = ({ load, writeProbe, lagMs = 0 }: MemberLoadReport = {}): boolean =>
  Math.max(load?.fsyncMs ?? 0, writeProbe?.latencyMs ?? 0) >=
    STALL_MS[load?.isIdle ? "whenIdle" : "withClients"] || lagMs >= MAX_LAG_MS;

const computeMean = (values: readonly number[]): number =>
  values.reduce((sum, value) => sum + value, 0) / values.length;

/** One slow second is ordinary on a busy machine. It counts only if the next step has one too. */
function judgeLatency({ minimum, limit, samples, ...previous }: CloneRateState) {
  const latencies = samples.map((sample) => sample.latencyMs).sort((a, b) => a - b);
  const [mean, median] = [computeMean(latencies), computeMean(latencies.slice(1, -1))];
  const { factor, marginMs } = LATENCY_TOLERANCE;
  const baselineMs = limit === minimum ? Math.min(mean, factor * median) : (previous.baselineMs ?? 0);
  const toleratedMs = baselineMs * factor + marginMs;
  const hadSlowSecond = mean > toleratedMs;
  const isSlower = median > toleratedMs || (hadSlowSecond && previous.hadSlowSecond === true);
  return { baselineMs, hadSlowSecond, isSlower };
}

function finishStep(state: CloneRateState): CloneRateState {
  const { minimum, limit, samples, remainingPauseSteps } = state;
  const rate = Math.max(...samples.map(({ mibPerS }) => mibPerS));
  const { baselineMs, hadSlowSecond, isSlower } = judgeLatency(state);
  const isSaturated = rate < limit * REACHED_SHARE;
  if (limit > minimum && isSlower) {
    const factor = isSaturated ? DECREASE_FACTOR.whenSaturated : DECREASE_FACTOR.whenSlower;
    return decreaseLimit(
      state,
      Math.max(minimum, Math.floor(Math.min(rate, limit) * factor)),
      isSaturated ? PAUSE_STEPS.factorAtCapacity : 1,
    );
  }
  const next = {
    ...state,
    samples: [],
    baselineMs,
    hadSlowSecond,
    remainingPauseSteps: Math.max(0, remainingPauseSteps - 1),
    // Rare disturbances must not add up to long pauses in a clone that takes hours.
    nextPauseSteps: Math.max(PAUSE_STEPS.first, state.nextPauseSteps - (remainingPauseSteps === 0 ? 1 : 0)),
  };
  const keepsLimit = isSaturated || hadSlowSecond || next.remainingPauseSteps > 0;
  return keepsLimit ? next : { ...next, limit: limit * INCREASE_FACTOR };
}

function decreaseLimit(state: CloneRateState, limit: number, pauseFactor = 1): CloneRateState {
  const { remainingPauseSteps, nextPauseSteps } = state;
  const next = { ...state, limit, samples: [], hadSlowSecond: false };
  if (state.limit <= state.minimum) return next;
  // A brief disturbance must not hold the limit down for the long pause that follows finding the capacity.
  if (remainingPauseSteps > 0)
    return { ...next, remainingPauseSteps: Math.min(remainingPauseSteps, nextPauseSteps) };
  return {
    ...next,
    remainingPauseSteps: Math.min(PAUSE_STEPS.max, pauseFactor * nextPauseSteps),
    nextPauseSteps: Math.min(PAUSE_STEPS.max, PAUSE_STEPS.factor * nextPauseSteps),
  };
}
