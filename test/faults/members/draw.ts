/** Seeded random choices for the plans of incidents. */
import type { RandomNumberSource } from "../../kit/random";

export function pickRandomElement<T>(from: readonly T[], random: RandomNumberSource): T {
  const found = from[Math.floor(random() * from.length)];
  if (found === undefined) throw new Error("nothing to choose from");
  return found;
}

export const drawBetween = (min: number, max: number, random: RandomNumberSource): number =>
  Math.round(min + random() * (max - min));

export const drawSeed = (random: RandomNumberSource): number => Math.floor(random() * 2 ** 31);
