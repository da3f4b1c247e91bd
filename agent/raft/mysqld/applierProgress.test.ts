import { expect, test } from "vitest";
import { updateApplierProgress } from "./applierProgress";

const last = { executed: "u:1-7", innodbActivity: 50_000, sampledAt: 100 };

test.each([
  {
    name: "advances when a transaction commits",
    look: { executed: "u:1-8", innodbActivity: 50_000 },
    moves: true,
  },
  {
    name: "advances during a long transaction",
    look: { executed: "u:1-7", innodbActivity: 51_000 },
    moves: true,
  },
  {
    name: "does not advance on an idle server's activity",
    look: { executed: "u:1-7", innodbActivity: 50_090 },
    moves: false,
  },
])("applier progress $name", ({ look, moves }) => {
  expect(updateApplierProgress(last, { ...look, sampledAt: 300 }).sampledAt).toBe(moves ? 300 : 100);
});

test("small amounts of applier activity add up to progress", () => {
  let progress = updateApplierProgress(undefined, last);
  for (let look = 1; look <= 10; look += 1)
    progress = updateApplierProgress(progress, {
      ...last,
      innodbActivity: last.innodbActivity + 100 * look,
      sampledAt: 100 + look,
    });
  expect(progress.sampledAt).toBe(110);
});
