import { expect, test } from "vitest";
import { createCpuStarvationDetector } from "./cpuStarvation";

test.each([
  { description: "short waits", waitsMs: [10, 200, 10], starved: false },
  { description: "a long wait before the first sample", waitsMs: [5_000, 10], starved: false },
  { description: "a recent second with long waits", waitsMs: [10, 400, 10, 10], starved: true },
  { description: "ten calm seconds", waitsMs: [10, 400, ...Array(10).fill(10)], starved: false },
])("CPU starvation is $starved after $description", ({ waitsMs, starved }) => {
  let queuedMs = 0;
  const isStarved = createCpuStarvationDetector(() => queuedMs);
  const results = waitsMs.map((waitMs, second) => {
    queuedMs += waitMs;
    return isStarved(second * 1_000);
  });
  expect(results.at(-1)).toBe(starved);
});
