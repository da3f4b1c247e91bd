/**
 * The primary is the last pod to leave a drained node. The node's other pods are replaced in the first
 * seconds, and each of them delays kube-proxy and uses CPU where the new primary will run (adr/0006).
 */
import type { AgentLogger } from "../log";
import type { ClockPort } from "../ports";

/** The default for `spec.failover.drainDelay`. */
const DEFAULT_DELAY_MS = 15_000;
/** This much of the grace period is always reserved for stopping mysqld. */
const MYSQLD_STOP_RESERVE_MS = 60_000;
/**
 * The grace period is polled because a second deletion can cut it to a second or two without another signal.
 */
const POLL_INTERVAL_MS = 500;

export interface DrainDelayDependencies {
  /** Returns the grace period of an evicted pod: 0 if it is not being evicted, or undefined if unknown. */
  readonly graceMs: () => Promise<number | undefined>;
  readonly getConfiguredDelayMs: () => number | undefined;
  /** Checks that this member is the open primary and that another member could take over. */
  readonly canSwitchOver: () => boolean;
  /** Prepares the clients for the switchover. Never rejects. */
  readonly drainClients?: () => Promise<void>;
  /** Starts the member's shutdown. */
  readonly shutDown: () => void;
  readonly clock: Pick<ClockPort, "now" | "after">;
  readonly log: AgentLogger;
}

/** Delays the member's shutdown after the notice that its pod is terminating. */
export class NodeDrainDelay {
  /** The total delay, or undefined if the shutdown is not being delayed. */
  ms: number | undefined;
  private isWaiting = false;

  constructor(private readonly ports: DrainDelayDependencies) {}

  async onPodTerminating(): Promise<void> {
    if (this.isWaiting) return;
    this.isWaiting = true;
    const mayWait = this.ports.getConfiguredDelayMs() !== 0 && this.ports.canSwitchOver();
    if (mayWait && (await this.waitForDelay())) await this.ports.drainClients?.();
    this.shutDown();
  }

  onStateChange(): void {
    if (this.isWaiting && !this.ports.canSwitchOver()) this.shutDown();
  }

  /** Returns false if the grace period is unknown or the shutdown has already started. */
  private async waitForDelay(): Promise<boolean> {
    const { graceMs, getConfiguredDelayMs: askedMs, clock, log } = this.ports;
    const began = clock.now();
    let grace = await graceMs();
    while (this.isWaiting && grace !== undefined) {
      const ms = Math.min(askedMs() ?? DEFAULT_DELAY_MS, grace - MYSQLD_STOP_RESERVE_MS);
      const leftMs = began + ms - clock.now();
      if (leftMs <= 0) return true;
      if (this.ms === undefined)
        log.info(
          { ms },
          "the pod is being evicted; delaying the switchover until the node's other pods have moved",
        );
      this.ms = ms;
      await new Promise<void>((done) => clock.after(Math.min(leftMs, POLL_INTERVAL_MS), done));
      if (leftMs > POLL_INTERVAL_MS) grace = (await graceMs()) ?? grace;
    }
    return false;
  }

  private shutDown(): void {
    if (!this.isWaiting) return;
    this.isWaiting = false;
    this.ms = undefined;
    this.ports.shutDown();
  }
}
