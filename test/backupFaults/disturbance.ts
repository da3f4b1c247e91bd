/** The faults of one incident, each at its time. Whatever comes, all are over at the end. */
import { random } from "../../testkit/random";
import { faultOf, type Scene } from "./faults";
import type { IncidentPlan, PlannedFault } from "./plan";

const isEarly = ({ fault }: PlannedFault): boolean => faultOf(fault).isEarly === true;

export class Disturbance {
  private readonly over = new AbortController();
  private readonly begun: Promise<void>[] = [];

  /** `usualMs`: what the work takes without a fault. */
  constructor(
    private readonly scene: Omit<Scene, "random">,
    private readonly plan: Pick<IncidentPlan, "faults">,
    private readonly usualMs: number,
  ) {}

  /** Those that are there before the work begins. */
  async early(): Promise<void> {
    for (const planned of this.plan.faults.filter(isEarly))
      await new Promise<void>((inEffect, failed) => {
        const fault = this.befall(planned, inEffect);
        fault.catch(failed);
        this.begun.push(fault);
      });
  }

  /** The others begin with the work. @throws what a fault could not do */
  async beside<T>(work: Promise<T>): Promise<T> {
    for (const planned of this.plan.faults.filter((each) => !isEarly(each)))
      this.begun.push(this.befall(planned, () => undefined));
    const ends = Promise.allSettled(this.begun);
    try {
      return await work;
    } finally {
      this.over.abort();
      const failed = (await ends).find((end) => end.status === "rejected");
      // oxlint-disable-next-line no-unsafe-finally -- A fault that could not be injected invalidates the result.
      if (failed) throw failed.reason;
    }
  }

  private async befall(
    { fault, at, lastsMs, stays, seed }: PlannedFault,
    inEffect: () => void,
  ): Promise<void> {
    await this.pause(at * this.usualMs);
    if (this.over.signal.aborted) return; // The work was quicker.
    const undo = await faultOf(fault).inject({ ...this.scene, random: random(seed) });
    inEffect();
    await this.pause(stays ? undefined : lastsMs);
    await undo();
  }

  /** So long, or until the work has ended. */
  private pause(ms: number | undefined): Promise<void> {
    const { signal } = this.over;
    return new Promise((resolve) => {
      if (signal.aborted) return resolve();
      const timer = ms === undefined ? undefined : setTimeout(resolve, ms);
      signal.addEventListener("abort", () => {
        clearTimeout(timer);
        resolve();
      });
    });
  }
}
