/** Opens and closes a follower's mysqld to readers after its `follow` action, as lateWriters.ts decides. */
import type { RaftTerm } from "../core/types";
import type { LateWriterGate, ReaderAdmission } from "../../mysqld/clients/lateWriters";

export interface FollowerReadersDependencies {
  readonly gate: Pick<LateWriterGate, "decide" | "poll">;
  /** The term whose leader the receiver is connected to. Undefined while an action is changing that. */
  readonly getFollowedTerm: () => RaftTerm | undefined;
  /** Whether mysqld accepted clients when it was last observed. */
  readonly isOpen: () => boolean;
  /** Runs work between the actions on the receiver, and logs its errors with `failureMessage`. */
  readonly runBetweenActions: (failureMessage: string, work: () => Promise<void>) => void;
  readonly open: () => Promise<unknown>;
  readonly close: () => Promise<unknown>;
}

export class FollowerReaders {
  /** True from the start of a `follow` action until any other action takes charge of mysqld. */
  private isActive = false;
  /** mysqld may be closed because of the gate, so this class must open it. */
  private mayBeClosed = false;
  private isBusy = false;

  constructor(private readonly dependencies: FollowerReadersDependencies) {}

  /** Call this when a `follow` action starts. The action admits readers itself if the gate allows it. */
  onFollow(): void {
    this.isActive = true;
    this.onFollowed();
  }

  onFollowed(): void {
    this.mayBeClosed ||= this.dependencies.gate.decide() !== "admit";
  }

  /** Leaves mysqld alone until the next `follow`. */
  pause(): void {
    this.isActive = false;
  }

  /** Call this several times a second. A failed step is repeated in the next call. Never rejects. */
  async poll(): Promise<void> {
    if (!this.isActive || this.isBusy) return;
    const { gate, isOpen, open, close } = this.dependencies;
    this.isBusy = true;
    const admission = await gate.poll();
    if (admission !== "admit") this.mayBeClosed = true;
    if (admission === "reject" && isOpen())
      await this.runIfStillDue("reject", "failed to turn on offline_mode for late writers", close);
    if (admission === "admit" && this.mayBeClosed)
      await this.runIfStillDue("admit", "failed to turn off offline_mode for readers", async () => {
        await open();
        this.mayBeClosed = false;
      });
    this.isBusy = false;
  }

  /** I9: only a member that is following has passed the divergence check. */
  private runIfStillDue(
    admission: ReaderAdmission,
    failureMessage: string,
    work: () => Promise<unknown>,
  ): Promise<void> {
    const { gate, getFollowedTerm, runBetweenActions } = this.dependencies;
    const isDue = (): boolean =>
      this.isActive && getFollowedTerm() !== undefined && gate.decide() === admission;
    if (!isDue()) return Promise.resolve();
    return new Promise((done) =>
      runBetweenActions(failureMessage, async () => {
        try {
          if (isDue()) await work();
        } finally {
          done();
        }
      }),
    );
  }
}
