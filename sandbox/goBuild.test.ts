import { expect, test } from "vitest";
import { formatCompileProgress } from "./goBuild";

test.each([
  [0, 0, "0 % compiled"],
  [0.049, 60_000, "4 % compiled"],
  [0.25, 60_000, "25 % compiled, about 3 min left"],
  [0.5, 300_000, "50 % compiled, about 5 min left"],
  [0.9, 300_000, "90 % compiled, about 40 s left"],
  [1, 300_000, "100 % compiled, about 0 s left"],
])('formats compile progress %d after %d ms as "%s"', (share, elapsedMs, text) => {
  expect(formatCompileProgress(share, elapsedMs)).toBe(text);
});
