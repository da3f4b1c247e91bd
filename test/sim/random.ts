import { createSeededRandom, type RandomNumberSource } from "../kit/random";

/** The same seed reproduces a simulation event for event. */
export class SeededRandom {
  readonly next: RandomNumberSource;

  constructor(seed: number) {
    this.next = createSeededRandom(Math.imul(seed ^ 0x9e3779b9, 0x85ebca6b) ^ seed);
  }

  between(low: number, high: number): number {
    return low + this.next() * (high - low);
  }

  /** Returns an integer in [0, n). */
  int(n: number): number {
    return Math.floor(this.next() * n);
  }

  chance(probability: number): boolean {
    return this.next() < probability;
  }

  pick<T>(list: readonly T[]): T {
    const found = list[this.int(list.length)];
    if (found === undefined) throw new Error("pick from an empty list");
    return found;
  }

  uuid(): string {
    const hex = (digits: number): string =>
      Math.floor(this.next() * 16 ** digits)
        .toString(16)
        .padStart(digits, "0");
    return `${hex(8)}-${hex(4)}-${hex(4)}-${hex(4)}-${hex(6)}${hex(6)}`;
  }
}
