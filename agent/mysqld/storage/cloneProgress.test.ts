import { expect, test } from "vitest";
import {
  buildCloneStatus,
  describeCloneProgress,
  updateCloneProgress,
  type CloneProgress,
  type CloneSample,
} from "./cloneProgress";

const FIRST = {
  sampledAt: 0,
  stage: "DROP DATA",
  copiedBytes: 0,
  totalBytes: 0,
  fileOperations: 7,
  writtenBytes: 0,
};
const replay = (samples: readonly CloneSample[]): CloneProgress =>
  samples.reduce<CloneProgress>(updateCloneProgress, { lastProgress: FIRST });

test.each([
  ["a new stage", { stage: "FILE COPY" }, true],
  ["received data", { copiedBytes: 1 }, true],
  ["a file operation", { fileOperations: 8 }, true],
  ["a MiB of writes", { writtenBytes: 2 ** 20 }, true],
  ["the few writes of an idle server", { writtenBytes: 4_096 }, false],
  ["a sample that could not be read", {}, false],
])("decides whether %s is progress", (_, change, isProgress) => {
  expect(replay([{ ...change, sampledAt: 5 }]).lastProgress.sampledAt).toBe(isProgress ? 5 : 0);
});

test("estimates the remaining time without the time spent dropping tables", () => {
  const describe = (...samples: CloneSample[]): string =>
    describeCloneProgress(buildCloneStatus(replay(samples)));
  const begun = { sampledAt: 900_000, stage: "FILE COPY", copiedBytes: 10, totalBytes: 100 };
  expect(describe()).toBe("; dropping the old data");
  expect(describe(begun)).toBe("; 10% copied");
  expect(describe(begun, { sampledAt: 960_000, copiedBytes: 20 })).toBe("; 20% copied, about 8 min left");
});
