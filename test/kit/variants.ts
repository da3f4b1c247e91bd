/**
 * Shortens repetitive tests in `npm test` and `make test`, which set `QUICK_TESTS=1`. Every other command,
 * including `make test-long` and a plain `npx vitest`, runs all seeds, rounds and variants.
 */

const isQuickRun = (): boolean => process.env["QUICK_TESTS"] === "1";

/** Returns the number of seeds or rounds, or another size, for this kind of run. */
export const chooseTestSize = ({ quick, full }: { readonly quick: number; readonly full: number }): number =>
  isQuickRun() ? quick : full;

/** Returns all variants, or in a quick run the first one and every `every`th after it. */
export const sampleVariants = <T>(variants: readonly T[], every: number): readonly T[] =>
  isQuickRun() ? variants.filter((_variant, index) => index % every === 0) : variants;
