import { expect, test } from "vitest";
import { updateApplierProgress } from "./applierProgress";

const last = { executed: "u:1-7", work: 50_000, at: 100 };

test.each([
  { name: "advances when a transaction commits", look: { executed: "u:1-8", work: 50_000 }, moves: true },
  { name: "advances during a long transaction", look: { executed: "u:1-7", work: 51_000 }, moves: true },
  {
    name: "does not advance on an idle server's activity",
    look: { executed: "u:1-7", work: 50_090 },
    moves: false,
  },
])("applier progress $name", ({ look, moves }) => {
  expect(updateApplierProgress(last, { ...look, at: 300 }).at).toBe(moves ? 300 : 100);
});

test("small amounts of applier activity add up to progress", () => {
  let progress = updateApplierProgress(undefined, last);
  for (let look = 1; look <= 10; look += 1)
    progress = updateApplierProgress(progress, { ...last, work: last.work + 100 * look, at: 100 + look });
  expect(progress.at).toBe(110);
});
