/**
 * Holds CPU utilisation at a target by running the simulation on the capacity that the cluster and clients
 * leave.
 */
import { cpus } from "node:os";
import { runSchedulesInParallel, type SimulationRunResult } from "../../sim/workerPool";
import { runAndRecordSimulation } from "../../sim/ledgerFile";
import { printProgressLine } from "../../kit/command/terminal";
import { computeCpuUtilisation, readCpuTicks } from "../cpuTicks";

/** Two workers per core make the measured processes queue for CPU, as they would on a shared node. */
const WORKERS_PER_CORE = 2;
const SAMPLE_MS = 2_000;

/**
 * Returns each worker's next duty cycle, from 0 to 1. Together, the workers close half the gap to the target.
 */
export function computeNextDutyCycle(duty: number, utilisation: number, targetUtilisation: number): number {
  return Math.min(1, Math.max(0, duty + (targetUtilisation - utilisation) / (2 * WORKERS_PER_CORE)));
}

export class BackgroundCpuLoad {
  /** The CPU utilisation of each sample, from 0 to 1. */
  readonly utilisationSamples: number[] = [];
  private readonly timer: NodeJS.Timeout;
  private lastCpuTicks = readCpuTicks();
  private readonly dutyCycle = { share: 0 };
  private readonly deadline = { at: Infinity };
  private readonly simulation: Promise<SimulationRunResult>;

  /**
   * `targetUtilisation` ranges from 0 to 1. With `ledger`, the simulated schedules are added to the recorded
   * totals; otherwise their seeds come from the clock.
   */
  constructor(targetUtilisation: number, ledger: boolean) {
    const { dutyCycle, deadline } = this;
    const workers = cpus().length * WORKERS_PER_CORE;
    const run = (from: number): Promise<SimulationRunResult> =>
      runSchedulesInParallel({
        from,
        count: Infinity,
        workers,
        deadline,
        dutyCycle,
        reportFailure: printProgressLine,
      });
    this.simulation = ledger
      ? runAndRecordSimulation(run)
      : run(Math.floor(Date.now() / 1000) % 1_000_000_000);
    this.simulation.catch(() => undefined); // `end` rethrows the error.
    this.timer = setInterval(() => this.adjustDutyCycle(targetUtilisation), SAMPLE_MS);
  }

  /**
   * Waits for the running schedules and returns the simulation's outcome. Throws if the simulation aborted.
   */
  async end(): Promise<SimulationRunResult> {
    clearInterval(this.timer);
    this.deadline.at = 0;
    this.dutyCycle.share = 1;
    return this.simulation;
  }

  private adjustDutyCycle(targetUtilisation: number): void {
    const ticks = readCpuTicks();
    const utilisation = computeCpuUtilisation(this.lastCpuTicks, ticks);
    this.lastCpuTicks = ticks;
    this.utilisationSamples.push(utilisation);
    this.dutyCycle.share = computeNextDutyCycle(this.dutyCycle.share, utilisation, targetUtilisation);
  }
}
