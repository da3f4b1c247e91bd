/**
 * Runs one schedule: elects a primary, injects faults, heals them and waits for the cluster to settle. A
 * failing schedule can be shrunk.
 */
import {
  generatePowerFaults,
  generateSimulatedFaults,
  healSimulatedFaults,
  injectSimulatedFault,
  type SimulatedFault,
} from "./faults";
import type { SimulatedClusterShape } from "./controller";
import type { SimulatedMember } from "./member";
import { SeededRandom } from "./random";
import { ClusterSimulation, type ClusterSimulationOptions } from "./simulation";

const FIRST_PRIMARY_MS = 20_000;
const SPAN_MS = 4_500;
/**
 * Seeds up to this one must keep their schedules, because regression tests name some of them. Higher
 * seeds also lose semi-sync and data directories, have long backlogs and short stalls, may have a second round
 * of faults, and check every lease after every step.
 */
export const LAST_BASIC_SEED = 413_750;
/** Three in four higher seeds have `durability: disk`, and can lose power everywhere together with volumes. */
export const LAST_PROCESS_SEED = 500_000;
/** protocol.md promises about a second. Exceeding this limit indicates a hang. */
const SETTLE_TIMEOUT_MS = 25_000;

export interface FaultScheduleResult {
  readonly seed: number;
  /** Undefined if the schedule passed. */
  readonly failure: string | undefined;
  readonly faults: readonly SimulatedFault[];
  readonly acknowledged: number;
  /** The number of acknowledged commits that an asynchronous cluster lost. */
  readonly lostCommits: number;
  readonly terms: number;
  /** The simulated time from healing until the cluster settled. */
  readonly settleMs: number;
  readonly checks: number;
  /** The numbers of configuration changes and quorum recoveries. */
  readonly changes: number;
  readonly recoveries: number;
}

type Options = Omit<ClusterSimulationOptions, "seed"> & { readonly faults?: readonly SimulatedFault[] };

/** Covers every kind of cluster, with three voters as the most common. */
const SHAPES: readonly (readonly [weight: number, SimulatedClusterShape])[] = [
  [44, { voters: 3 }],
  [8, { voters: 5 }],
  [8, { voters: 1 }],
  [10, { voters: 2 }],
  [18, { voters: 2, witness: true }],
  [8, { voters: 4 }],
  [4, { voters: 3, witness: true }],
];

function drawShape(random: SeededRandom): SimulatedClusterShape {
  let left = random.next() * SHAPES.reduce((sum, [weight]) => sum + weight, 0);
  const [, shape] = SHAPES.find(([weight]) => (left -= weight) < 0) ?? [0, { voters: 3 }];
  const learners = random.chance(0.2) ? 1 : 0;
  return { ...shape, learners, spares: random.chance(0.4) ? 1 + random.int(2) : 0 };
}

export function runFaultSchedule(seed: number, options: Options = {}): FaultScheduleResult {
  const random = new SeededRandom(seed ^ 0x5eed);
  const shape = options.shape ?? drawShape(random);
  const durability = seed > LAST_PROCESS_SEED && seed % 4 !== 0 ? "disk" : "process";
  const sim = new ClusterSimulation({ durability, ...options, seed, shape });
  sim.checksLeasesEachStep = seed > LAST_BASIC_SEED;
  const faults = options.faults ?? drawFaults(sim, seed, random);
  let settleMs = 0;
  let failure: string | undefined;
  try {
    settleMs = runFaults(sim, faults);
  } catch (error) {
    failure =
      error instanceof Error
        ? error.name === "Error"
          ? error.message
          : `${error.name}: ${error.message}`
        : String(error);
    if (error instanceof TypeError || error instanceof RangeError) failure += `\n${error.stack}`;
  }
  const { checker } = sim;
  return {
    seed,
    failure,
    faults,
    acknowledged: checker.acknowledgedCommits.length,
    lostCommits: checker.lostCommits,
    terms: checker.electionWins.length,
    settleMs,
    checks: checker.checkCount,
    changes: checker.configChanges,
    recoveries: checker.quorumRecoveries,
  };
}

function drawFaults(sim: ClusterSimulation, seed: number, random: SeededRandom): SimulatedFault[] {
  const [members, includesNewKinds] = [sim.memberNames.length, seed > LAST_BASIC_SEED];
  const faults = [
    ...generateSimulatedFaults(random, members, { spanMs: SPAN_MS, includesNewKinds }),
    ...(includesNewKinds ? drawSecondRound(new SeededRandom(seed ^ 0x2_5eed), members) : []),
  ];
  return sim.durability === "disk"
    ? [...faults, ...generatePowerFaults(random, faults, { members, lastStartMs: SPAN_MS + 500 })]
    : faults;
}

/**
 * A quarter of the schedules get a second round, because a healed cluster must be as resilient as a new one.
 */
function drawSecondRound(random: SeededRandom, members: number): SimulatedFault[] {
  return random.chance(0.25)
    ? generateSimulatedFaults(random, members, { spanMs: SPAN_MS, includesNewKinds: true }).map((fault) => ({
        ...fault,
        round: 1,
      }))
    : [];
}

/** Runs all rounds, and returns the longest settling time in simulated milliseconds. */
function runFaults(sim: ClusterSimulation, faults: readonly SimulatedFault[]): number {
  sim.runUntil(
    "the first primary accepts writes",
    FIRST_PRIMARY_MS,
    () => sim.writableLeader() !== undefined,
  );
  const rounds = 1 + Math.max(0, ...faults.map(({ round = 0 }) => round));
  const settleTimes = Array.from({ length: rounds }, (_, now) =>
    runRound(
      sim,
      faults.filter(({ round = 0 }) => round === now),
    ),
  );
  return Math.max(...settleTimes);
}

/** Runs one round of faults and waits for the cluster to settle. */
function runRound(sim: ClusterSimulation, faults: readonly SimulatedFault[]): number {
  sim.clients.isPaused = false;
  const start = sim.clock.now;
  for (const fault of faults) sim.clock.runAt(start + fault.startMs, () => injectSimulatedFault(sim, fault));
  sim.runTo(start + SPAN_MS + 600);
  healSimulatedFaults(sim);
  if (sim.lastCrashAt >= sim.clock.now) sim.runTo(sim.lastCrashAt + 1);
  return settleSimulation(sim);
}

/**
 * Checks liveness: after healing, a primary accepts writes, and all members replicate from it and have the
 * same data.
 */
export function settleSimulation(sim: ClusterSimulation): number {
  const from = sim.clock.now;
  const { okWrites } = sim.clients;
  const serves = (): boolean => sim.clients.okWrites > okWrites && sim.unsettledReason() === undefined;
  if (!sim.tryRunUntil(SETTLE_TIMEOUT_MS, serves))
    throw new Error(
      `liveness: ${sim.unsettledReason() ?? "no write is acknowledged"} ${SETTLE_TIMEOUT_MS} ms after healing`,
    );
  const restMs = sim.clock.now - from;
  sim.clients.isPaused = true;
  const equal = (): boolean => {
    const leader = sim.writableLeader();
    return (
      leader !== undefined &&
      dataMembers(sim).every(
        ({ mysqld }) =>
          mysqld.waitingCommits === 0 &&
          mysqld.received.text() === leader.mysqld.received.text() &&
          mysqld.volume.relayLog.length === 0,
      )
    );
  };
  sim.tryRunUntil(6_000, equal);
  const leader = sim.writableLeader();
  if (leader === undefined)
    throw new Error(`liveness: the primary was lost after the cluster had settled (${sim.describe()})`);
  sim.checker.checkSettledCluster(
    dataMembers(sim).map(({ name }) => name),
    leader.name,
  );
  return restMs;
}

/** Lists the desired members other than the witness. */
const dataMembers = (sim: ClusterSimulation): SimulatedMember[] =>
  sim.desiredMembers.filter(({ isWitness }) => !isWitness);

/** Removes the faults that are not needed to reproduce the failure, which is identified by its prefix. */
export function shrinkFailingSchedule(
  verdict: FaultScheduleResult,
  options: Options = {},
): FaultScheduleResult {
  const same = ({ failure }: FaultScheduleResult): boolean =>
    failure?.slice(0, 3) === verdict.failure?.slice(0, 3);
  let best = verdict;
  for (let at = best.faults.length - 1; at >= 0; at--) {
    const faults = best.faults.filter((_, index) => index !== at);
    const tried = runFaultSchedule(verdict.seed, { ...options, faults });
    if (same(tried)) best = tried;
  }
  return best;
}

/** Replays the schedule and returns the last lines of its trace. */
export function traceFaultSchedule(verdict: FaultScheduleResult, options: Options = {}, lines = 120): string {
  const trace: string[] = [];
  runFaultSchedule(verdict.seed, { ...options, faults: verdict.faults, log: (line) => trace.push(line) });
  return trace.slice(-lines).join("\n");
}
