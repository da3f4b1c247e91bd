import { expect, onTestFinished, test, vi } from "vitest";
import { chooseTestSize, sampleVariants } from "./variants";

test.each([
  { setting: undefined, size: 50, variants: [1, 2, 3, 4, 5] },
  { setting: "", size: 50, variants: [1, 2, 3, 4, 5] },
  { setting: "1", size: 5, variants: [1, 4] },
])("QUICK_TESTS=$setting runs $size seeds and the variants $variants", ({ setting, size, variants }) => {
  vi.stubEnv("QUICK_TESTS", setting);
  onTestFinished(() => void vi.unstubAllEnvs());
  expect(chooseTestSize({ quick: 5, full: 50 })).toBe(size);
  expect(sampleVariants([1, 2, 3, 4, 5], 3)).toEqual(variants);
});
