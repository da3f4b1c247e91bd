/** Keeps the machine busy up to a share: the simulation uses what the cluster and its clients leave free. */
import { cpus } from "node:os";
import { runMany, type Outcome } from "../../test/sim/processes";
import { recorded } from "../../test/sim/recorded";
import { note } from "../../testkit/command/terminal";
import { busyShare, readTicks } from "../ticks";

/** Two for each core: what is measured has to queue, as beside real neighbours. */
const PER_CORE = 2;
const LOOK_MS = 2_000;

/** What each process takes next, 0 to 1: half of what is missing, spread over them. Pure. */
export function nextDuty(duty: number, busy: number, wanted: number): number {
  return Math.min(1, Math.max(0, duty + (wanted - busy) / (2 * PER_CORE)));
}

export class Busy {
  /** Share of the cores' time at work, one for each look. */
  readonly shares: number[] = [];
  private readonly timer: NodeJS.Timeout;
  private ticks = readTicks();
  private readonly duty = { share: 0 };
  private readonly stop = { at: Infinity };
  private readonly work: Promise<Outcome>;

  /**
   * `wanted`: 0 to 1. `ledger`: the schedules count among the recorded ones; else their seeds are by the
   * clock.
   */
  constructor(wanted: number, ledger: boolean) {
    const { duty, stop } = this;
    const workers = cpus().length * PER_CORE;
    const run = (from: number): Promise<Outcome> =>
      runMany({ from, count: Infinity, workers, stop, duty, say: note });
    this.work = ledger ? recorded(run) : run(Math.floor(Date.now() / 1000) % 1_000_000_000);
    this.work.catch(() => undefined); // `end` throws it.
    this.timer = setInterval(() => this.look(wanted), LOOK_MS);
  }

  /** @returns what the schedules came to, when those under way are done. @throws what ended them before */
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
