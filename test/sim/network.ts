/** The network between members. Messages in a blocked direction are lost, and the sender does not notice. */
import type { SeededRandom } from "./random";

export class SimulatedNetwork {
  private readonly blockedLinks = new Set<string>();
  lossRate = 0;
  duplicationRate = 0;
  /** The fraction of messages that are delayed by up to three seconds. */
  lateMessageRate = 0;
  /** The maximum normal delay. One message in a hundred takes ten times as long. */
  maxDelayMs = 4;
  /** The one-way delay that distance adds to every message. */
  baseLatencyMs = 0;

  constructor(private readonly random: SeededRandom) {}

  block(from: string, to: string): void {
    this.blockedLinks.add(`${from}>${to}`);
  }

  /** Blocks every direction between these members. */
  cutOff(names: readonly string[]): void {
    for (const from of names) for (const to of names) if (from !== to) this.block(from, to);
  }

  heal(): void {
    this.blockedLinks.clear();
  }

  canReach(from: string, to: string): boolean {
    return this.blockedLinks.size === 0 || !this.blockedLinks.has(`${from}>${to}`);
  }

  drawDelayMs(): number {
    const usual = this.random.between(0.2, this.maxDelayMs);
    return this.baseLatencyMs + (this.random.chance(0.01) ? usual * 10 : usual);
  }

  /** Returns the delay of each copy of a message that will arrive, or none if the message is lost. */
  drawDeliveryDelays(from: string, to: string): number[] {
    if (!this.canReach(from, to) || this.random.chance(this.lossRate)) return [];
    const delays = [
      this.random.chance(this.lateMessageRate) ? this.random.between(200, 3_000) : this.drawDelayMs(),
    ];
    if (this.random.chance(this.duplicationRate))
      delays.push(this.drawDelayMs() + this.random.between(0, 300));
    return delays;
  }
}
