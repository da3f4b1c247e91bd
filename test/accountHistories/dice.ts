/** Seeded choices. */
import { createSeededRandom, type RandomNumberSource } from "../kit/random";

export class Dice {
  private readonly next: RandomNumberSource;

  constructor(seed: number) {
    this.next = createSeededRandom(Math.imul(seed, 0x9e3779b1));
  }

  chance(probability: number): boolean {
    return this.next() < probability;
  }

  /** Returns undefined only for an empty list. */
  pick<T>(choices: readonly [T, ...T[]]): T;
  pick<T>(choices: readonly T[]): T | undefined;
  pick<T>(choices: readonly T[]): T | undefined {
    return choices[Math.floor(this.next() * choices.length)];
  }

  pickWeighted<T>(choices: readonly (readonly [weight: number, value: T])[]): T {
    return this.pick(choices.flatMap(([weight, value]) => Array.from({ length: weight }, () => value)))!;
  }

  shuffle<T>(items: readonly T[]): T[] {
    return items
      .map((item) => ({ item, rank: this.next() }))
      .sort((a, b) => a.rank - b.rank)
      .map(({ item }) => item);
  }
}
