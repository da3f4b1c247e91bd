/**
 * The primary of a drained node goes last. The other pods of that node end and start anew in the first
 * seconds: each of them holds up kube-proxy, and takes CPU where the successor runs (adr/0006).
 */
import type { Log } from "../log";
import type { ClockPort } from "../ports";

/** Where `spec.failover.drainDelay` says nothing. */
const DEFAULT_MS = 15_000;
/** So much of the grace period is always left for mysqld to stop. */
const STOP_MS = 60_000;
/** A second deletion can leave the pod a second or two, and brings no second signal. */
const LOOK_MS = 500;

export interface DrainPorts {
  /** `PublishTarget.drainGraceMs`. */
  readonly graceMs: () => Promise<number | undefined>;
  readonly askedMs: () => number | undefined;
  /** It is open, and another member could take over. */
  readonly isWorthIt: () => boolean;
  /** Begins the member's end. */
  readonly end: () => void;
  readonly clock: Pick<ClockPort, "now" | "after">;
  readonly log: Log;
}

/** Stands between the notice that the pod ends and the member's end. */
export class DrainDelay {
  /** For how long in all it serves on; undefined = it does not. */
  ms: number | undefined;
  private isWaiting = false;

  constructor(private readonly ports: DrainPorts) {}

  /** The pod will end. */
  async begin(): Promise<void> {
    if (this.isWaiting) return;
    this.isWaiting = true;
    if (this.ports.askedMs() !== 0 && this.ports.isWorthIt()) await this.serveOn();
    this.end();
  }

  /** The member's state has changed. */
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
        log.info({ ms }, "the pod is evicted: serves on until the others have moved");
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
