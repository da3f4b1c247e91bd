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
  readonly shares: number[] = [];
  private readonly timer: NodeJS.Timeout;
  private ticks = readCpuTicks();
  private readonly duty = { share: 0 };
  private readonly stop = { at: Infinity };
  private readonly work: Promise<SimulationRunResult>;

  /**
   * `targetUtilisation` ranges from 0 to 1. With `ledger`, the simulated schedules are added to the recorded
   * totals; otherwise their seeds come from the clock.
   */
  constructor(targetUtilisation: number, ledger: boolean) {
    const { duty, stop } = this;
    const workers = cpus().length * WORKERS_PER_CORE;
    const run = (from: number): Promise<SimulationRunResult> =>
      runSchedulesInParallel({
        from,
        count: Infinity,
        workers,
        stop,
        duty,
        reportFailure: printProgressLine,
      });
    this.work = ledger ? runAndRecordSimulation(run) : run(Math.floor(Date.now() / 1000) % 1_000_000_000);
    this.work.catch(() => undefined); // `end` rethrows the error.
    this.timer = setInterval(() => this.adjustDutyCycle(targetUtilisation), SAMPLE_MS);
  }

  /**
   * Waits for the running schedules and returns the simulation's outcome. Throws if the simulation aborted.
   */
  async end(): Promise<SimulationRunResult> {
    clearInterval(this.timer);
    this.stop.at = 0;
    this.duty.share = 1;
    return this.work;
  }

  private adjustDutyCycle(targetUtilisation: number): void {
    const ticks = readCpuTicks();
    const utilisation = computeCpuUtilisation(this.ticks, ticks);
    this.ticks = ticks;
    this.shares.push(utilisation);
    this.duty.share = computeNextDutyCycle(this.duty.share, utilisation, targetUtilisation);
  }
}
