import { expect, test } from "vitest";
import { describeJobProgress } from "./progress";

test.each([
  [0, 0, "Cloning: copying."],
  [2 ** 20, 0, "Cloning: copying, 1Mi so far."],
  [2 ** 20, 2 ** 22, "Cloning: copying, 1Mi of 4Mi, 25%."],
])("describes %d of %d bytes", (bytes, totalBytes, text) => {
  const progress = { phase: "copying", bytes, totalBytes, bytesPerSecond: 0 } as const;
  expect(describeJobProgress({ kind: "running", pod: "job", progress }, "Cloning")).toBe(text);
});
