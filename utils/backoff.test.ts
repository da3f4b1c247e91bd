import { expect, it } from "vitest";
import { computeBackoffMs } from "./backoff";

it("doubles the retry delay until it reaches the limit", () => {
  const delays = [0, 1, 2, 3, 5_000].map((retries) =>
    computeBackoffMs({ initialMs: 100, maxMs: 500 }, retries),
  );
  expect(delays).toEqual([100, 200, 400, 500, 500]);
});

it("keeps an initial retry delay of zero at zero after any number of retries", () => {
  expect(computeBackoffMs({ initialMs: 0, maxMs: 500 }, 5_000)).toBe(0);
});
