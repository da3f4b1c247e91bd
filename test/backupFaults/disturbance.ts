/** Injects the faults of one incident at their planned times, and always undoes them afterwards. */
import { random } from "../../testkit/random";
import { faultOf, type Scene } from "./faults";
import type { IncidentPlan, PlannedFault } from "./plan";

const isEarly = ({ fault }: PlannedFault): boolean => faultOf(fault).isEarly === true;

export class Disturbance {
  private readonly over = new AbortController();
  private readonly begun: Promise<void>[] = [];

  /** `usualMs` is the duration of the task without faults. */
  constructor(
    private readonly scene: Omit<Scene, "random">,
    private readonly plan: Pick<IncidentPlan, "faults">,
    private readonly usualMs: number,
  ) {}

  /** Injects the faults that must be in effect before the task starts. */
  async early(): Promise<void> {
    for (const planned of this.plan.faults.filter(isEarly))
      await new Promise<void>((inEffect, failed) => {
        const fault = this.befall(planned, inEffect);
        fault.catch(failed);
        this.begun.push(fault);
      });
  }

  /** Injects the remaining faults while `work` runs. Throws if a fault cannot be injected or undone. */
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
    if (this.over.signal.aborted) return; // The task has already finished.
    const undo = await faultOf(fault).inject({ ...this.scene, random: random(seed) });
    inEffect();
    await this.pause(stays ? undefined : lastsMs);
    await undo();
  }

  /** Waits for `ms`, or until the task finishes. */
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
