/** Injects the faults of one incident at their planned times, and always undoes them afterwards. */
import { createSeededRandom } from "../../kit/random";
import { getBackupFault, type BackupFaultContext } from "./faults";
import type { BackupIncidentPlan, PlannedBackupFault } from "./plan";

const isEarly = ({ fault }: PlannedBackupFault): boolean => getBackupFault(fault).startsBeforeTask === true;

export class FaultInjector {
  private readonly taskFinished = new AbortController();
  private readonly injections: Promise<void>[] = [];

  /** `usualDurationMs` is the duration of the task without faults. */
  constructor(
    private readonly context: Omit<BackupFaultContext, "random">,
    private readonly plan: Pick<BackupIncidentPlan, "faults">,
    private readonly usualDurationMs: number,
  ) {}

  /** Injects the faults that must be in effect before the task starts. */
  async injectEarlyFaults(): Promise<void> {
    for (const planned of this.plan.faults.filter(isEarly))
      await new Promise<void>((inEffect, failed) => {
        const fault = this.injectAndUndo(planned, inEffect);
        fault.catch(failed);
        this.injections.push(fault);
      });
  }

  /** Injects the remaining faults while `work` runs. Throws if a fault cannot be injected or undone. */
  async injectDuring<T>(work: Promise<T>): Promise<T> {
    for (const planned of this.plan.faults.filter((each) => !isEarly(each)))
      this.injections.push(this.injectAndUndo(planned, () => undefined));
    const ends = Promise.allSettled(this.injections);
    try {
      return await work;
    } finally {
      this.taskFinished.abort();
      const failed = (await ends).find((end) => end.status === "rejected");
      // oxlint-disable-next-line no-unsafe-finally -- A fault that could not be injected invalidates the result.
      if (failed) throw failed.reason;
    }
  }

  private async injectAndUndo(
    { fault, startFraction, durationMs, isPersistent, seed }: PlannedBackupFault,
    inEffect: () => void,
  ): Promise<void> {
    await this.pause(startFraction * this.usualDurationMs);
    if (this.taskFinished.signal.aborted) return; // The task has already finished.
    const undo = await getBackupFault(fault).inject({ ...this.context, random: createSeededRandom(seed) });
    inEffect();
    await this.pause(isPersistent ? undefined : durationMs);
    await undo();
  }

  /** Waits for `ms`, or until the task finishes. */
  private pause(ms: number | undefined): Promise<void> {
    const { signal } = this.taskFinished;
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
