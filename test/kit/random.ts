/** Reproducible random numbers. */

/** Returns the next number in [0, 1). */
export type RandomNumberSource = () => number;

/** Creates a mulberry32 generator. The same seed always produces the same sequence. */
export function createSeededRandom(seed: number): RandomNumberSource {
  let state = seed >>> 0;
  return () => {
    state = (state + 0x6d2b79f5) >>> 0;
    let mixed = Math.imul(state ^ (state >>> 15), state | 1);
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61);
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32;
  };
}
