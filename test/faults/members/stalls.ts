/** Derives the incidents that stall the primary, cut it off, or remove it while replicas lag. Pure. */
import { createSeededRandom, type RandomNumberSource } from "../../kit/random";
import type { ClusterFaultName } from "./faults";
import type { BackgroundLoadName } from "./loads";
import type { FaultIncidentPlan, PlannedFault, SecondFault, SecondFaultTrigger } from "./planTypes";
import { drawBetween, drawSeed, pickRandomElement } from "./draw";

interface StallKind {
  readonly fault: ClusterFaultName;
  readonly durationRangeMs: readonly [min: number, max: number];
  readonly load?: BackgroundLoadName;
  /** Without a second fault, the fault lasts until another member is the primary. */
  readonly forcesFailover?: boolean;
  /** The events that the fault can cause, for a second fault to wait for. */
  readonly triggers: readonly SecondFaultTrigger[];
}

const defineLagKinds = (load: BackgroundLoadName): StallKind[] =>
  (["mysqld-sigkill", "node-lost"] as const).map((fault) => ({
    fault,
    durationRangeMs: [800, 3_000],
    load,
    triggers: ["election", "drain"],
  }));

/**
 * The durations lie on both sides of the three seconds for which a primary may be suspended, and beyond the 10 s
 * after which it counts as stalled. The number of kinds is odd, so that each gets a second fault in every
 * other round.
 */
const STALL_KINDS: readonly StallKind[] = [
  { fault: "pod-frozen", durationRangeMs: [700, 3_500], triggers: ["at once"] },
  { fault: "all-isolated", durationRangeMs: [700, 5_000], triggers: ["at once"] },
  ...defineLagKinds("one-replica-lags"),
  { fault: "deaf", durationRangeMs: [700, 5_000], forcesFailover: true, triggers: ["at once", "election"] },
  { fault: "mute", durationRangeMs: [700, 5_000], forcesFailover: true, triggers: ["at once", "election"] },
  ...defineLagKinds("all-replicas-lag"),
  { fault: "mysql-port-blocked", durationRangeMs: [11_000, 16_000], triggers: ["at once"] },
];

/** These faults coincide with a suspension or a hand-over, and involve the processes that carry it out. */
const SECOND_FAULTS: readonly ClusterFaultName[] = [
  "mysqld-sigkill",
  "agent-sigkill",
  "agent-sigstop",
  "supervisor-sigstop",
  "pod-killed",
  "pod-deleted",
  "pod-frozen",
  "node-lost",
  "all-isolated",
  "pair-cut",
  "transfer",
];

/**
 * Replaces the faults of an incident. Consecutive values of `position` cycle through the kinds, and odd
 * values add a second fault.
 */
export function planStallIncident(
  { number, seed, first }: FaultIncidentPlan,
  position: number,
): FaultIncidentPlan {
  const random = createSeededRandom(first.seed);
  const kind = STALL_KINDS[position % STALL_KINDS.length];
  if (!kind) throw new Error(`invalid position ${position}`);
  const { fault, load = "none", forcesFailover } = kind;
  const stall: PlannedFault = {
    ...first,
    fault,
    targetRole: "leader",
    durationMs: drawBetween(...kind.durationRangeMs, random),
  };
  return position % 2 === 0
    ? { number, seed, load, first: { ...stall, forcesFailover } }
    : { number, seed, load, first: stall, second: drawSecondFault(kind, stall, random) };
}

function drawSecondFault(
  { triggers }: StallKind,
  first: PlannedFault,
  random: RandomNumberSource,
): SecondFault {
  const trigger = pickRandomElement(triggers, random);
  return {
    fault: pickRandomElement(SECOND_FAULTS, random),
    targetRole: random() < 0.5 ? "leader" : "follower",
    trigger,
    delayMs: drawBetween(0, trigger === "at once" ? first.durationMs : 1_500, random),
    durationMs: drawBetween(300, 3_000, random),
    seed: drawSeed(random),
  };
}
