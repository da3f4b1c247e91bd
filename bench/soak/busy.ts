/**
 * Holds CPU utilisation at a target by running the simulation on the capacity that the cluster and clients
 * leave.
 */
import { cpus } from "node:os";
import { runMany, type Outcome } from "../../test/sim/processes";
import { recorded } from "../../test/sim/recorded";
import { note } from "../../testkit/command/terminal";
import { busyShare, readTicks } from "../ticks";

/** Two workers per core make the measured processes queue for CPU, as they would on a shared node. */
const PER_CORE = 2;
const LOOK_MS = 2_000;

/**
 * Returns each worker's next duty cycle, from 0 to 1. Together, the workers close half the gap to the target.
 */
export function nextDuty(duty: number, busy: number, wanted: number): number {
  return Math.min(1, Math.max(0, duty + (wanted - busy) / (2 * PER_CORE)));
}

export class Busy {
  /** The CPU utilisation of each sample, from 0 to 1. */
  readonly shares: number[] = [];
  private readonly timer: NodeJS.Timeout;
  private ticks = readTicks();
  private readonly duty = { share: 0 };
  private readonly stop = { at: Infinity };
  private readonly work: Promise<Outcome>;

  /**
   * `targetUtilisation` ranges from 0 to 1. With `ledger`, the simulated schedules are added to the recorded
   * totals; otherwise their seeds come from the clock.
   */
  constructor(wanted: number, ledger: boolean) {
    const { duty, stop } = this;
    const workers = cpus().length * PER_CORE;
    const run = (from: number): Promise<Outcome> =>
      runMany({ from, count: Infinity, workers, stop, duty, say: note });
    this.work = ledger ? recorded(run) : run(Math.floor(Date.now() / 1000) % 1_000_000_000);
    this.work.catch(() => undefined); // `end` rethrows the error.
    this.timer = setInterval(() => this.look(wanted), LOOK_MS);
  }

  /**
   * Waits for the running schedules and returns the simulation's outcome. Throws if the simulation aborted.
   */
  async end(): Promise<Outcome> {
    clearInterval(this.timer);
    this.stop.at = 0;
    this.duty.share = 1;
    return this.work;
  }

  private look(wanted: number): void {
    const ticks = readTicks();
    const busy = busyShare(this.ticks, ticks);
    this.ticks = ticks;
    this.shares.push(busy);
    this.duty.share = nextDuty(this.duty.share, busy, wanted);
  }
}
