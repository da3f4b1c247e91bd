/**
 * The primary is the last pod to leave a drained node. The node's other pods are replaced in the first
 * seconds, and each of them delays kube-proxy and uses CPU where the new primary will run (adr/0006).
 */
import type { Log } from "../log";
import type { ClockPort } from "../ports";

/** The default for `spec.failover.drainDelay`. */
const DEFAULT_MS = 15_000;
/** This much of the grace period is always reserved for stopping mysqld. */
const STOP_MS = 60_000;
/**
 * The grace period is polled because a second deletion can cut it to a second or two without another signal.
 */
const LOOK_MS = 500;

export interface DrainPorts {
  /** Returns the grace period of an evicted pod: 0 if it is not being evicted, or undefined if unknown. */
  readonly graceMs: () => Promise<number | undefined>;
  readonly askedMs: () => number | undefined;
  /** Checks that this member is the open primary and that another member could take over. */
  readonly isWorthIt: () => boolean;
  /** Starts the member's shutdown. */
  readonly end: () => void;
  readonly clock: Pick<ClockPort, "now" | "after">;
  readonly log: Log;
}

/** Delays the member's shutdown after the notice that its pod is terminating. */
export class DrainDelay {
  /** The total delay, or undefined if the shutdown is not being delayed. */
  ms: number | undefined;
  private isWaiting = false;

  constructor(private readonly ports: DrainPorts) {}

  async begin(): Promise<void> {
    if (this.isWaiting) return;
    this.isWaiting = true;
    if (this.ports.askedMs() !== 0 && this.ports.isWorthIt()) await this.serveOn();
    this.end();
  }

  follow(): void {
    if (this.isWaiting && !this.ports.isWorthIt()) this.end();
  }

  private async serveOn(): Promise<void> {
    const { graceMs, askedMs, clock, log } = this.ports;
    const began = clock.now();
    let grace = (await graceMs()) ?? 0;
    while (this.isWaiting) {
      const ms = Math.min(askedMs() ?? DEFAULT_MS, grace - STOP_MS);
      const leftMs = began + ms - clock.now();
      if (leftMs <= 0) return;
      if (this.ms === undefined)
        log.info(
          { ms },
          "the pod is being evicted; delaying the switchover until the node's other pods have moved",
        );
      this.ms = ms;
      await new Promise<void>((done) => clock.after(Math.min(leftMs, LOOK_MS), done));
      if (leftMs > LOOK_MS) grace = (await graceMs()) ?? grace;
    }
  }

  private end(): void {
    if (!this.isWaiting) return;
    this.isWaiting = false;
    this.ms = undefined;
    this.ports.end();
  }
}
