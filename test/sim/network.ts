/** The network between members. Messages in a blocked direction are lost, and the sender does not notice. */
import type { SeededRandom } from "./random";

export class SimulatedNetwork {
  private readonly blocked = new Set<string>();
  loss = 0;
  duplication = 0;
  /** The fraction of messages that are delayed by up to three seconds. */
  lateness = 0;
  /** The maximum normal delay. One message in a hundred takes ten times as long. */
  delayMs = 4;
  /** The one-way delay that distance adds to every message. */
  distanceMs = 0;

  constructor(private readonly random: SeededRandom) {}

  block(from: string, to: string): void {
    this.blocked.add(`${from}>${to}`);
  }

  /** Blocks every direction between these members. */
  cutOff(names: readonly string[]): void {
    for (const from of names) for (const to of names) if (from !== to) this.block(from, to);
  }

  heal(): void {
    this.blocked.clear();
  }

  canReach(from: string, to: string): boolean {
    return this.blocked.size === 0 || !this.blocked.has(`${from}>${to}`);
  }

  delay(): number {
    const usual = this.random.between(0.2, this.delayMs);
    return this.distanceMs + (this.random.odds(0.01) ? usual * 10 : usual);
  }

  /** Returns the delay of each copy of a message that will arrive, or none if the message is lost. */
  drawDeliveryDelays(from: string, to: string): number[] {
    if (!this.canReach(from, to) || this.random.odds(this.loss)) return [];
    const delays = [this.random.odds(this.lateness) ? this.random.between(200, 3_000) : this.delay()];
    if (this.random.odds(this.duplication)) delays.push(this.delay() + this.random.between(0, 300));
    return delays;
  }
}
